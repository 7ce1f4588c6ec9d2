package trireme

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

// errInterrupted ends the processing of a shard without failing the worker.
var errInterrupted = errors.New("the shard is no longer being read")

var recordPosition = regexp.MustCompile(`^\d{56}/\d{7}$`)

func isEnd(position string) bool { return strings.HasPrefix(position, "end") }

// Lease is a worker's ownership of one shard. Any goroutine can use it, also after the
// handler has returned.
type Lease struct {
	unpacker
	reader  *reader
	counter uint64
	// owned ends when the lease does, and reading when no more records must be handled.
	owned, reading context.Context
	disown         context.CancelCauseFunc
	stopReading    context.CancelFunc
	wake           chan struct{}
	endWait        func() // The worker no longer waits for the lease's goroutine.
	lagMs          atomic.Int64
	// How many of inFlight are processed. It spares each record the mutex.
	done  atomic.Int32
	fence fence

	// Guarded by reader.mu.
	batches                    []*pb.ConsumeBatch
	inFlight                   []Record
	settled                    int // So many of inFlight are in position.
	position, lastRecord, mark string
	outputs                    []*pb.Output
	activeAt                   int64  // When it became busy, or last made progress.
	lossReason                 string // Empty unless it was taken away.

	isBusy, isChoosing, isRevoked, isReleased, isStored bool
	hasChanged, hasAdvanced                             bool // Since the last report.
	awaitsCall                                          bool // The rest of this call's batches would leave a gap.
}

type leaseKey struct{}

// LeaseOf returns the lease of a context that a worker has given to its handler or to a
// callback, or nil for another context.
func LeaseOf(ctx context.Context) *Lease {
	l, _ := ctx.Value(leaseKey{}).(*Lease)
	return l
}

// Lag returns how far the current batch is behind the shard's newest record.
func (l *Lease) Lag() time.Duration { return time.Duration(l.lagMs.Load()) * time.Millisecond }

// Mark declares the record and all earlier ones of its shard processed, so the next
// checkpoint includes them. It returns [ErrLeaseLost] once the lease has ended.
func (l *Lease) Mark(record Record) error {
	l.reader.mu.Lock()
	defer l.reader.mu.Unlock()
	switch position := record.Position(); {
	case l.reader.target != "":
		return invalid("a relay stores its checkpoints only together with its outputs")
	case record.ShardID != l.shardID:
		return invalid("the record is of shard '%s', but the lease is on %s", record.ShardID, l.shardID)
	case l.isReleased:
		return l.lostError()
	case position > l.mark:
		l.mark, l.hasChanged, l.hasAdvanced = position, true, true
		if l.advance(position); isEnd(l.position) {
			signal(l.reader.wake)
		}
	}
	return nil
}

// Checkpoint is like [Lease.Mark], but also waits until the checkpoint is stored.
func (l *Lease) Checkpoint(ctx context.Context, record Record) error {
	if err := l.Mark(record); err != nil {
		return err
	}
	r := l.reader
	r.mu.Lock()
	defer r.mu.Unlock()
	number := r.number + 1
	r.wantsCommit = true
	signal(r.wake)
	if !r.await(ctx, func() bool { return l.owned.Err() != nil || r.committed >= max(number, r.restatedAt) }) {
		return ctx.Err()
	}
	if l.owned.Err() != nil && !l.isStored {
		return l.lostError()
	}
	return nil
}

func (l *Lease) lostError() *Error {
	return newError("LeaseLostException", "this worker no longer holds the lease on "+l.shardID)
}

// startLease, and the methods down to lose, need the reader's mutex.
func (r *reader) startLease(assigned *pb.ShardAssigned) {
	id := assigned.ShardId
	warn := func(message string, values ...any) { r.log.With("shard", id).Warn("trireme: "+message, values...) }
	l := &Lease{
		unpacker: unpacker{id, assigned.HashKeyRange, r.options.DecompressAll, warn},
		reader:   r, counter: assigned.LeaseCounter, position: assigned.Position, isChoosing: r.open.ChoosesPositions,
		wake: make(chan struct{}, 1), endWait: sync.OnceFunc(r.running.Done),
	}
	l.owned, l.disown = context.WithCancelCause(context.WithValue(context.WithoutCancel(r.alive), leaseKey{}, l))
	l.reading, l.stopReading = context.WithCancel(r.working)
	r.leases[id] = l
	r.running.Add(1)
	go l.run()
}

func (l *Lease) advance(to string) {
	if to > l.position && !l.isReleased {
		l.position, l.hasChanged, l.hasAdvanced, l.activeAt = to, true, true, l.reader.clock.nowMs()
	}
}

// settle brings the position up to date.
func (l *Lease) settle() {
	if done := int(l.done.Load()); done > l.settled && !l.isReleased {
		l.settled, l.lastRecord = done, l.inFlight[done-1].Position()
		l.advance(l.lastRecord)
	}
}

func (l *Lease) progress() *pb.ShardProgress {
	l.settle()
	progress := &pb.ShardProgress{ShardId: l.shardID, LeaseCounter: l.counter, Position: l.position, Release: l.isReleased}
	if l.reader.options.ManualCheckpoints {
		// The user cannot mark filtered records, dead letters or the shard's end.
		if progress.Checkpoint = l.mark; l.mark >= l.lastRecord {
			progress.Checkpoint = l.position
		}
	}
	return progress
}

func (l *Lease) revoke(timeout time.Duration) {
	if l.isRevoked { // A later call repeats it, but no longer knows the deadline.
		return
	}
	l.isRevoked = true
	l.stopReading()
	overdue := time.AfterFunc(timeout, func() {
		l.reader.mu.Lock()
		defer l.reader.mu.Unlock()
		if l.isBusy || l.reader.options.OnRelease != nil {
			l.lose("the hand-off has timed out")
		}
	})
	context.AfterFunc(l.owned, func() { overdue.Stop() })
}

func (l *Lease) release() {
	l.settle()
	l.isReleased, l.hasChanged, l.batches = true, true, nil
	l.stopReading()
	signal(l.reader.wake)
}

// lose ends the handler's context. Whatever the handler does afterward does not count.
func (l *Lease) lose(reason string) {
	r := l.reader
	if progress := l.progress(); !l.isReleased && r.hasGroup() &&
		!(isEnd(l.position) && (!r.options.ManualCheckpoints || isEnd(progress.Checkpoint))) {
		l.lossReason = reason
	}
	if l.isBusy && l.owned.Err() == nil {
		time.AfterFunc(max(r.clock.until(l.activeAt)+r.options.StallTimeout, time.Second), l.endWait)
		if l.lossReason != "" {
			l.warn("canceling the handler, because this worker has lost the lease", "reason", reason)
		}
	}
	l.release()
	l.disown(l.lostError())
	r.notify()
}

func (l *Lease) run() {
	r := l.reader
	defer l.endWait()
	defer r.options.Metrics.track(l)()
	r.mu.Lock()
	// The handler of a lost lease on the same shard may still be running.
	hasTurn := r.await(l.reading, func() bool { return r.turns[l.shardID] == nil })
	if hasTurn {
		r.turns[l.shardID] = l
	}
	r.mu.Unlock()
	if hasTurn && l.check(l.choosePosition()) {
		end, err := l.read()
		if l.check(err); l.check(l.prepareRelease()) && end != nil {
			l.pass(end)
		}
		<-l.reading.Done() // At the shard's end, the node ends the lease.
	}
	r.mu.Lock()
	l.release()
	l.isChoosing = false
	reason := l.lossReason
	r.mu.Unlock()
	if reason != "" {
		l.warn("this worker has lost the lease", "reason", reason)
		r.count(l, Event{Counters: Counters{LeasesLost: 1}})
		if r.options.OnLeaseLost != nil {
			r.options.OnLeaseLost(l.shardID)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if hasTurn {
		delete(r.turns, l.shardID)
		r.notify()
	}
}

// check stops the worker after an error, unless the lease has ended.
func (l *Lease) check(err error) bool {
	if err != nil && err != errInterrupted && l.owned.Err() == nil {
		l.reader.fail(fmt.Errorf("processing %s of %s: %w", l.shardID, l.reader.open.StreamName, err))
	}
	return err == nil
}

// busy runs the user's code once the lease is valid. ctx limits the wait for that.
func (l *Lease) busy(ctx context.Context, records []Record, work func() error) error {
	r := l.reader
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.await(ctx, l.renewFence) || ctx.Err() != nil {
		return errInterrupted
	}
	l.isBusy, l.inFlight, l.activeAt = true, records, r.clock.nowMs()
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		l.settle()
		l.done.Store(0)
		if l.isBusy, l.inFlight, l.settled = false, nil, 0; len(l.outputs) > 0 {
			signal(r.wake)
		}
	}()
	return work()
}

func (l *Lease) choosePosition() error {
	r := l.reader
	if r.options.ChoosePosition == nil {
		return nil
	}
	return l.busy(l.reading, nil, func() error {
		position, err := r.options.ChoosePosition(l.owned, l.shardID)
		if err == nil && position != "" && !recordPosition.MatchString(position) {
			err = invalid("ChoosePosition has returned %q, which is not the Position of a record", position)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if err == nil && position != "" && !l.isReleased {
			l.position = position
		}
		l.isChoosing, l.hasChanged = err != nil, true
		signal(r.wake)
		return err
	})
}

func (l *Lease) prepareRelease() error {
	r := l.reader
	if r.options.OnRelease == nil {
		return nil
	}
	// During an outage, a worker that is stopping must not wait for a renewal forever.
	ctx, cancel := context.WithTimeout(l.owned, r.options.LeaseDuration)
	defer cancel()
	err := l.busy(ctx, nil, func() error { return r.options.OnRelease(l.owned, l.shardID) })
	if err == errInterrupted {
		r.mu.Lock()
		defer r.mu.Unlock()
		l.lose("it was not renewed in time")
	}
	return err
}

// read returns the shard's last batch, if it gets that far, without passing its position.
func (l *Lease) read() (*pb.ConsumeBatch, error) {
	for l.reading.Err() == nil {
		batch, after := l.takeBatch()
		if batch == nil {
			select {
			case <-l.wake:
			case <-l.reading.Done():
			}
			continue
		}
		err := l.process(batch, after)
		if bad, isBad := errors.AsType[*expansionError](err); isBad {
			l.avoidBlocks(bad)
		} else if err != nil {
			return nil, err
		} else if isEnd(batch.Position) {
			return batch, nil
		} else {
			l.pass(batch)
		}
	}
	return nil, nil
}

func (l *Lease) takeBatch() (batch *pb.ConsumeBatch, after string) {
	l.reader.mu.Lock()
	defer l.reader.mu.Unlock()
	if len(l.batches) > 0 {
		batch, l.batches[0], l.batches = l.batches[0], nil, l.batches[1:]
	}
	return batch, l.position
}

func (l *Lease) pass(batch *pb.ConsumeBatch) {
	l.reader.mu.Lock()
	defer l.reader.mu.Unlock()
	if l.advance(batch.Position); batch.WantsProgress {
		signal(l.reader.wake)
	}
}

// avoidBlocks lets the node decompress, in a new call unless this one already does.
func (l *Lease) avoidBlocks(bad *expansionError) {
	l.warn("cannot decompress a block, so reading it again as single records", "error", bad.error)
	r := l.reader
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open.AcceptsBlocks {
		l.batches, l.awaitsCall, r.avoidsBlocks = nil, true, true
		r.endCall(nil)
	}
}
