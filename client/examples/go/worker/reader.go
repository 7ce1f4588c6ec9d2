package main

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	pb "trireme.dev/examples/gen/trireme/v1"
	"trireme.dev/examples/trireme"
)

var errLeaseEnded = errors.New("the lease has ended")

// A shardReader processes one shard for as long as its lease is valid.
type shardReader struct {
	lease      *pb.LeaseRef
	cancel     context.CancelFunc
	done       chan struct{}
	validUntil atomic.Pointer[time.Time]
	processed  atomic.Pointer[pb.ShardPosition]
	// Only the worker's goroutine uses this field.
	checkpointed *pb.ShardPosition
}

func startingPosition(checkpoint *pb.ShardPosition) *pb.StartingPosition {
	switch checkpoint.Kind {
	case pb.ShardPosition_SEQUENCE_NUMBER:
		return trireme.After(checkpoint.SequenceNumber)
	case pb.ShardPosition_AT_TIMESTAMP:
		return &pb.StartingPosition{Type: pb.ShardIteratorType_AT_TIMESTAMP, Timestamp: checkpoint.Timestamp}
	case pb.ShardPosition_LATEST:
		return &pb.StartingPosition{Type: pb.ShardIteratorType_LATEST}
	default:
		return &pb.StartingPosition{Type: pb.ShardIteratorType_TRIM_HORIZON}
	}
}

func at(sequenceNumber string) *pb.ShardPosition {
	return &pb.ShardPosition{Kind: pb.ShardPosition_SEQUENCE_NUMBER, SequenceNumber: sequenceNumber}
}

func refTo(lease *pb.WorkerLease) *pb.LeaseRef {
	return &pb.LeaseRef{ShardId: lease.ShardId, LeaseCounter: lease.LeaseCounter}
}

func startReader(ctx context.Context, w *worker, lease *pb.WorkerLease, validUntil time.Time) *shardReader {
	ctx, cancel := context.WithCancel(ctx)
	checkpoint := lease.Details.Checkpoint
	r := &shardReader{lease: refTo(lease), cancel: cancel, done: make(chan struct{}), checkpointed: checkpoint}
	r.validUntil.Store(&validUntil)
	r.processed.Store(checkpoint)
	go func() {
		defer close(r.done)
		defer cancel()
		err := w.connection.Subscribe(ctx, w.joinRequest.StreamName, lease.ShardId, startingPosition(checkpoint),
			func(event *pb.SubscribeToShardEvent) error { return r.handle(ctx, w.process, event) })
		if err != nil && err != errLeaseEnded && err != ctx.Err() {
			w.failure.CompareAndSwap(nil, &err)
		}
	}()
	return r
}

func (r *shardReader) handle(ctx context.Context, process processFunc, event *pb.SubscribeToShardEvent) error {
	for _, record := range event.Records {
		if ctx.Err() != nil || time.Now().After(*r.validUntil.Load()) {
			return errLeaseEnded
		}
		if err := process(r.lease.ShardId, record); err != nil {
			return err
		}
		r.processed.Store(at(record.SequenceNumber))
	}
	if event.ContinuationSequenceNumber == "" {
		r.processed.Store(&pb.ShardPosition{Kind: pb.ShardPosition_SHARD_END})
	} else if r.processed.Load().Kind == pb.ShardPosition_LATEST {
		// Without a checkpoint, the next owner would start later.
		r.processed.Store(at(event.ContinuationSequenceNumber))
	}
	return nil
}

func (r *shardReader) ended() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}
