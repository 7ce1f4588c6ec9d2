package trireme

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	pb "trireme.dev/trireme/triremev1"
)

// reader is the client of the Consume call, for a worker or a subscriber
// (docs/guides/grpc.md#consume-a-stream). One goroutine opens the calls and receives,
// one for each call sends the reports, and one for each lease runs the handler.
type reader struct {
	client    *Client
	options   ConsumerOptions
	handle    handler
	isBatched bool
	target    string // Of a relay.
	log       *slog.Logger
	// working ends when the reader begins to stop, and alive when it makes no more calls.
	working, alive context.Context
	stop, abort    context.CancelFunc
	opened, ended  chan struct{}
	wake           chan struct{}  // For the goroutine that sends the reports.
	running        sync.WaitGroup // The goroutines of the leases.

	// Of the goroutine that receives.
	lastFailure *Error
	patience    int // How often the time for which a call may be silent has doubled.

	mu            sync.Mutex
	changed       chan struct{} // It is closed and replaced to wake await.
	open          *pb.ConsumeOpen
	endCall       func(*Error)
	avoidsBlocks  bool
	leases        map[string]*Lease
	turns         map[string]*Lease // The one that may run a shard's handler. It may be lost.
	leaseDuration time.Duration
	clock         clock
	validUntil    int64
	lapse         *time.Timer
	failure       error
	reports
}

// clock is monotonic, but also counts the time for which the machine is suspended.
type clock struct {
	readAt  time.Time
	elapsed time.Duration
}

func (c *clock) nowMs() int64 {
	now := time.Now()
	c.elapsed += max(now.Sub(c.readAt), now.Round(0).Sub(c.readAt)-time.Millisecond)
	c.readAt = now
	return c.elapsed.Milliseconds()
}

func (c *clock) until(ms int64) time.Duration {
	return time.Duration(min(ms-c.nowMs(), 24*time.Hour.Milliseconds())) * time.Millisecond
}

// start returns once the first call is open, which ctx limits. The reader stops with life.
func (r *reader) start(ctx, life context.Context) error {
	if _, err := proto.Marshal(r.open); err != nil {
		return invalid("the names, filter and positions of a reader must be UTF-8: %v", err)
	}
	r.log = r.client.config.Logger.With("stream", r.open.StreamName)
	r.open.Instance, r.leaseDuration, r.clock.readAt = rand.Uint64(), r.options.LeaseDuration, time.Now()
	r.leases, r.turns, r.changed = map[string]*Lease{}, map[string]*Lease{}, make(chan struct{})
	r.opened, r.ended, r.wake = make(chan struct{}), make(chan struct{}), make(chan struct{}, 1)
	r.alive, r.abort = context.WithCancel(context.WithoutCancel(life))
	r.working, r.stop = context.WithCancel(life)
	r.lapse = time.AfterFunc(time.Hour, r.dropLapsed)
	go r.connect()
	ctx, cancel := r.client.withTimeout(ctx)
	defer cancel()
	select {
	case <-r.opened:
		return nil
	case <-r.ended:
	case <-ctx.Done():
	}
	r.abort()
	_ = r.finish() // The last failure says more.
	r.lastFailure.cause = ctx.Err()
	return r.lastFailure
}

// finish waits until the reader stops, and then leaves the group.
func (r *reader) finish() error {
	<-r.working.Done()
	signal(r.wake)
	r.mu.Lock()
	patience := r.leaseDuration // After that, the group has dropped the worker anyway.
	r.mu.Unlock()
	r.running.Wait()
	r.mu.Lock()
	r.isLeaving = true
	r.mu.Unlock()
	if signal(r.wake); !r.hasGroup() {
		patience = 0
	}
	defer time.AfterFunc(patience, r.abort).Stop()
	<-r.ended
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failure == nil && r.lastFailure != nil && r.open.State.GetWorker() != nil {
		if r.report(false); r.committed < max(r.changedAt, r.restatedAt) {
			return r.lastFailure
		}
		r.log.Warn("trireme: cannot leave the group", "worker", r.options.WorkerID, "error", r.lastFailure)
	}
	return r.failure
}

func (r *reader) hasGroup() bool { return r.options.WorkerID != "" }

func (r *reader) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failure == nil {
		r.failure = err
	}
	r.stop()
}

// await needs the mutex, and releases it while it waits.
func (r *reader) await(ctx context.Context, isReady func() bool) bool {
	for !isReady() {
		if ctx.Err() != nil {
			return false
		}
		changed := r.changed
		r.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		r.mu.Lock()
	}
	return true
}

func (r *reader) notify() {
	close(r.changed)
	r.changed = make(chan struct{})
}

// connect makes calls until the worker has left, a failure lasts, or alive ends.
func (r *reader) connect() {
	defer close(r.ended)
	defer r.abort()
	retries := r.client.newRetries("the reading of " + r.open.StreamName)
	for untried := slices.Clone(r.client.config.Endpoints); ; {
		failure, address := r.call(retries)
		if failure == nil || r.lastFailure == nil || r.alive.Err() == nil {
			r.lastFailure = failure
		}
		if failure == nil || r.alive.Err() != nil {
			break
		}
		hasOpened := r.open.State != nil
		if failure.Reason == "Unimplemented" {
			failure.Message = "the node at " + address + " lacks the Consume call, which this library " +
				"reads with; upgrade the cluster to release 0.5 or later"
			untried = slices.DeleteFunc(untried, func(one string) bool { return one == address })
			failure.canRetry = hasOpened || len(untried) > 0
			r.client.nodes.leave()
		}
		// A join gets ErrInUse until the deletion of the stream has ended.
		if !failure.isTransient() && !(hasOpened && failure.Is(ErrInUse)) {
			r.fail(failure)
			break
		}
		r.count(nil, Event{Counters: Counters{Retries: 1}})
		retries.pause(r.alive, failure)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stop()
	r.lapse.Stop()
	for _, l := range r.leases {
		l.lose("the worker has stopped")
	}
}

// call returns no failure once the worker has left.
func (r *reader) call(retries *retries) (failure *Error, address string) {
	// The node can unpack a record to 64 MiB, after the other records of its batch.
	call, failure := r.client.open(r.alive, forReading, &pb.Consumers_ServiceDesc.Streams[0],
		pb.Consumers_Consume_FullMethodName, grpc.MaxCallRecvMsgSize(2*decompressedBytesMax))
	if failure != nil {
		return failure, ""
	}
	var sending sync.WaitGroup
	defer sending.Wait()
	defer call.end(nil)
	request, limit := r.reopen(call)
	_ = call.SendMsg(request) // The first receive gets its error.
	var openedAt time.Time
	for {
		response, began := new(pb.ConsumeResponse), time.Now()
		if failure = call.receive(response, limit); failure != nil {
			if began.Sub(openedAt) > 2*limit {
				r.patience = 0
			} else if time.Since(began) >= limit { // One batch may take that long on a slow link.
				r.patience++
			}
			break
		}
		if opened := response.GetOpened(); opened != nil {
			resent := r.onOpened(opened)
			openedAt, limit, r.lastFailure = time.Now(), r.silenceMax(), nil
			sending.Go(func() { r.send(call, resent, time.Duration(opened.ProgressIntervalMs)*time.Millisecond) })
			continue
		}
		// If one shard fails in every call, the warnings must continue.
		if r.onResponse(response); began.Sub(openedAt) > warningDelay {
			retries.reset()
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leftAt > 0 && r.committed >= r.leftAt {
		return nil, ""
	}
	return failure, call.address
}

func (r *reader) silenceMax() time.Duration {
	return min(max(r.leaseDuration/3, time.Second), 12*time.Second) << r.patience
}

// reopen returns a call's first message, and how long to wait for its response.
func (r *reader) reopen(call *stream) (*pb.ConsumeRequest, time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open.AcceptsBlocks, r.open.Shards = !r.avoidsBlocks, nil
	r.endCall, r.avoidsBlocks, r.received = call.end, false, 0
	for _, l := range r.leases {
		if l.batches, l.awaitsCall = nil, false; l.isChoosing {
			r.forget(l, "") // To name it would start the reading, so it is assigned again.
		} else {
			r.open.Shards = append(r.open.Shards, l.progress())
		}
	}
	limit := r.silenceMax()
	if len(r.leases) == 0 || !r.hasGroup() {
		limit = max(limit, firstAttemptTimeout)
	}
	open := &pb.ConsumeRequest_Open{Open: proto.CloneOf(r.open)}
	return &pb.ConsumeRequest{ClockMs: r.clock.nowMs(), Request: open}, limit
}

func (r *reader) onOpened(opened *pb.ConsumeOpened) (resent []*pb.ConsumeRequest) {
	for _, id := range opened.SkippedShardIds {
		r.reportSkip(id)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open.State == nil {
		close(r.opened)
	}
	r.open.State, r.open.Positions = cmp.Or(opened.State, &pb.ConsumeState{}), opened.Positions
	r.leaseDuration = time.Duration(opened.Settings.GetLeaseDurationMs()) * time.Millisecond
	return r.restate()
}

func (r *reader) onResponse(response *pb.ConsumeResponse) {
	if stalled := response.GetStalled(); stalled != nil {
		r.log.Warn("trireme: the handler is stalled: "+stalled.Message, "shard", stalled.ShardId)
		r.count(nil, Event{ShardID: stalled.ShardId, Counters: Counters{Stalls: 1}})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch message := response.Response.(type) {
	case *pb.ConsumeResponse_Batch:
		batch := message.Batch
		if l := r.leases[batch.ShardId]; l != nil && !l.awaitsCall && l.reading.Err() == nil {
			l.batches = append(l.batches, batch)
			signal(l.wake)
		}
		if r.received = batch.Number; batch.WantsProgress {
			signal(r.wake)
		}
	case *pb.ConsumeResponse_Assigned:
		if r.working.Err() == nil {
			r.startLease(message.Assigned)
		}
	case *pb.ConsumeResponse_Revoked:
		if l := r.leases[message.Revoked.ShardId]; l != nil {
			l.revoke(r.clock.until(message.Revoked.DeadlineMs))
		}
	case *pb.ConsumeResponse_Lost:
		if l := r.leases[message.Lost.ShardId]; l != nil {
			r.forget(l, message.Lost.Reason)
		}
	case *pb.ConsumeResponse_Confirmed:
		if until := message.Confirmed.ValidUntilMs; until != nil {
			r.validUntil = *until
			r.lapse.Reset(r.clock.until(*until))
		}
		r.onCommitted(message.Confirmed.Committed)
		r.notify()
	case *pb.ConsumeResponse_End:
		r.stop()
	}
}

// forget gets no reason if the lease has ended regularly.
func (r *reader) forget(l *Lease, reason string) {
	l.isStored = reason == ""
	l.lose(reason)
	delete(r.leases, l.shardID)
	if !r.hasGroup() && isEnd(l.position) {
		if r.open.Positions == nil {
			r.open.Positions = map[string]string{}
		}
		r.open.Positions[l.shardID] = l.position
	}
}

// dropLapsed ends the contexts of handlers that outlast their leases.
func (r *reader) dropLapsed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.leases {
		if l.isBusy && r.clock.nowMs() >= r.validUntil {
			l.lose("it was not renewed in time")
		}
	}
}

func (r *reader) reportSkip(shardID string) {
	r.log.Warn("trireme: skipping records that have expired, were trimmed or were lost in a restore", "shard", shardID)
	r.count(nil, Event{ShardID: shardID, Counters: Counters{Gaps: 1}})
	if r.options.OnRecordsExpired != nil {
		r.options.OnRecordsExpired(shardID)
	}
}

// count gets the lease if the event has its lag.
func (r *reader) count(l *Lease, event Event) {
	if event.Stream = r.open.StreamName; l != nil {
		event.ShardID, event.Lag = l.shardID, l.Lag()
	}
	r.options.Metrics.add(event)
}
