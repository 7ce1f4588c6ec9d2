package trireme

import (
	"slices"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

// reports is what a reader has told the node. The reader's mutex guards it.
type reports struct {
	received uint64 // The number of the call's last batch.
	// The numbers of the last report, and of the last that was committed, that had a
	// new position, that was the first of its call, and that left the group.
	number, committed, changedAt, restatedAt, leftAt uint64
	wantsCommit, isLeaving                           bool

	uncommitted               []sentOutputs
	unsentBytes, pendingBytes int // Of outputs. The pending ones are all that are not committed.
}

// sentOutputs is the part of a report that a new call must get again.
type sentOutputs struct {
	number uint64
	shards []*pb.ShardProgress
	bytes  int
}

func (r *reader) send(call *stream, resent []*pb.ConsumeRequest, interval time.Duration) {
	for _, request := range resent {
		_ = call.SendMsg(request) // The next one fails too.
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for isRegular := true; ; {
		r.mu.Lock()
		request := r.report(isRegular)
		r.mu.Unlock()
		if call.SendMsg(request) != nil || request.GetProgress().Leave {
			return
		}
		select {
		case <-r.wake:
			isRegular = false
		case <-ticker.C:
			isRegular = true
		case <-call.Context().Done():
			return
		}
	}
}

func (r *reader) numbered(progress *pb.ConsumeProgress) *pb.ConsumeRequest {
	r.number++
	progress.Number, progress.Received, progress.Draining = r.number, r.received, r.working.Err() != nil
	return &pb.ConsumeRequest{ClockMs: r.clock.nowMs(), Request: &pb.ConsumeRequest_Progress{Progress: progress}}
}

// restate returns the reports that a new call begins with. The next one names all shards.
func (r *reader) restate() (resent []*pb.ConsumeRequest) {
	for i, sent := range r.uncommitted {
		resent = append(resent, r.numbered(&pb.ConsumeProgress{Shards: sent.shards}))
		r.uncommitted[i].number = r.number
	}
	r.restatedAt, r.leftAt = r.number+1, 0
	return resent
}

// report has the shards that have changed. A regular one also has those that are busy.
func (r *reader) report(isRegular bool) *pb.ConsumeRequest {
	request := r.numbered(&pb.ConsumeProgress{Leave: r.isLeaving})
	progress, isFirst := request.GetProgress(), r.number == r.restatedAt
	progress.Commit, r.wantsCommit = r.wantsCommit || isFirst || r.unsentBytes > 0, false
	sent := sentOutputs{number: r.number, bytes: r.unsentBytes}
	for _, l := range r.leases {
		if l.settle(); l.isChoosing || !(l.hasChanged || isFirst || isRegular && l.isBusy) {
			continue
		}
		shard := l.progress()
		if l.isBusy {
			shard.StalledMs = new(max(0, request.ClockMs-l.activeAt))
		}
		if l.hasAdvanced {
			r.changedAt = r.number
		}
		if shard.Outputs = l.outputs; len(l.outputs) > 0 {
			sent.shards = append(sent.shards, shard)
		}
		progress.Shards, l.outputs, l.hasChanged, l.hasAdvanced = append(progress.Shards, shard), nil, false, false
	}
	if isRegular && r.hasGroup() {
		for id, l := range r.turns {
			// Without its counter, this says nothing about the lease.
			if l.isBusy && (r.leases[id] != l || l.isChoosing) {
				progress.Shards = append(progress.Shards,
					&pb.ShardProgress{ShardId: id, StalledMs: new(request.ClockMs - l.activeAt)})
			}
		}
	}
	if sent.bytes > 0 {
		r.uncommitted, r.unsentBytes = append(r.uncommitted, sent), 0
		r.notify()
	}
	if r.isLeaving {
		r.leftAt = r.number
	}
	return request
}

func (r *reader) onCommitted(number uint64) {
	r.committed = max(r.committed, number)
	r.uncommitted = slices.DeleteFunc(r.uncommitted, func(sent sentOutputs) bool {
		if sent.number <= number {
			r.pendingBytes -= sent.bytes
		}
		return sent.number <= number
	})
}
