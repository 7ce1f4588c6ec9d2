package trireme

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	pb "trireme.dev/trireme/triremev1"
)

var errHandOff = errors.New("the lease is being handed off")

// lease processes one shard on a goroutine of its own.
type lease struct {
	*shardReader
	worker   *worker
	identity *pb.WorkerHandle
	counter  uint64
	// owned ends when the lease is lost, and reading also when no more records
	// must be processed.
	owned, reading context.Context
	lose, revoke   context.CancelCauseFunc

	// Guarded by worker.mu.
	checkpointed position
	isFinished   bool // The whole shard is processed.

	// These change for each record, so the shards do not share their lock.
	mu         sync.Mutex
	processed  position
	isHandling bool
}

func newLease(w *worker, granted *pb.WorkerLease) *lease {
	reader := w.client.newShardReader(w.joinRequest.StreamName, granted.ShardId,
		granted.Details.HashKeyRange, &w.options.ReaderOptions)
	reader.start = TrimHorizon()
	switch stored := granted.Details.Checkpoint; stored.GetKind() {
	case pb.ShardPosition_SEQUENCE_NUMBER:
		reader.done = position{stored.SequenceNumber, stored.SubSequenceNumber}
	case pb.ShardPosition_AT_TIMESTAMP:
		reader.start = AtTime(stored.Timestamp.AsTime())
	case pb.ShardPosition_LATEST:
		reader.start = Latest()
	}
	l := &lease{
		shardReader:  reader,
		worker:       w,
		identity:     w.identity,
		counter:      granted.LeaseCounter,
		processed:    reader.done,
		checkpointed: reader.done,
	}
	reader.deliver, reader.pass = l.process, l.advance
	l.owned, l.lose = context.WithCancelCause(withHandlerID(w.alive))
	l.reading, l.revoke = context.WithCancelCause(l.owned)
	return l
}

func (l *lease) reference() *pb.LeaseRef {
	return &pb.LeaseRef{ShardId: l.shardID, LeaseCounter: l.counter}
}

func (l *lease) run() {
	w := l.worker
	defer context.AfterFunc(w.working, func() { l.revoke(context.Canceled) })()
	retries := w.client.newRetries("the subscription to " + l.shardID + " of " + l.stream)
	_, err := l.read(l.reading)
	// The heartbeats tell whether the shard or the stream is gone.
	for errors.Is(err, ErrNotFound) && w.working.Err() == nil && retries.pause(l.reading, err.(*Error)) {
		_, err = l.read(l.reading)
	}
	switch {
	case l.owned.Err() != nil:
		l.reportLoss()
	case err == nil:
		w.mu.Lock()
		l.isFinished = true
		w.mu.Unlock()
		w.tryCheckpoint([]*lease{l})
	case w.working.Err() != nil:
	case context.Cause(l.reading) == errHandOff:
		l.handOff()
	default:
		w.fail(err)
	}
}

func (l *lease) reportLoss() {
	l.warn("this worker has lost the lease")
	if onLost := l.worker.options.OnLeaseLost; onLost != nil {
		onLost(l.shardID)
	}
}

func (l *lease) process(list *recordList) error {
	if l.worker.batchLength == 1 { // The handler gets copies.
		defer list.recycle()
	}
	for batch := range slices.Chunk(list.records, l.worker.batchLength) {
		if err := l.beginHandling(); err != nil {
			return err
		}
		last := batch[len(batch)-1].position() // The handler may change its records.
		if err := l.worker.handle(l.owned, batch); err != nil {
			err = fmt.Errorf("processing %s of %s: %w", l.shardID, l.stream, err)
			if l.owned.Err() == nil {
				l.worker.fail(err)
			}
			return context.Canceled
		}
		_ = l.advance(last) // It cannot fail.
	}
	return nil
}

// beginHandling waits while the leases may have expired.
func (l *lease) beginHandling() error {
	w := l.worker
	for l.reading.Err() == nil && w.working.Err() == nil {
		term := w.term.Load()
		l.mu.Lock()
		isValid := term.isValid() && l.owned.Err() == nil
		l.isHandling = isValid
		l.mu.Unlock()
		if isValid {
			return nil
		}
		select {
		case <-term.renewed:
		case <-l.reading.Done():
		}
	}
	return context.Canceled
}

func (l *lease) advance(to position) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.processed, l.isHandling = to, false
	return nil
}

func (l *lease) progress() (processed position, isHandling bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.processed, l.isHandling
}

func (l *lease) handOff() {
	w := l.worker
	retries := w.client.newRetries("the hand-off of " + l.shardID + " of " + l.stream)
	request := &pb.ReleaseLeasesRequest{Worker: l.identity, Leases: []*pb.LeaseRef{l.reference()}}
	for {
		failure := w.checkpoint(l.owned, []*lease{l})
		if l.owned.Err() != nil {
			l.reportLoss()
			return
		}
		if failure == nil {
			failure = w.client.call(l.owned, true, pb.ConsumerGroups_ReleaseLeases_FullMethodName,
				request, &pb.ReleaseLeasesResponse{})
		}
		if failure == nil || l.owned.Err() != nil {
			w.drop(l)
			return
		}
		if !failure.isTransient() {
			w.fail(failure)
			return
		}
		if !retries.pause(w.working, failure) {
			return
		}
	}
}
