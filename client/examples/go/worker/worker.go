package main

import (
	"context"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	pb "trireme.dev/examples/gen/trireme/v1"
	"trireme.dev/examples/trireme"
)

const leasesPerCall = 500

// A processFunc processes one record. It runs on a separate goroutine for each shard.
type processFunc func(shardID string, record *pb.Record) error

// A worker sends the heartbeats and checkpoints, and starts a reader for each lease.
type worker struct {
	connection  *trireme.Connection
	groups      pb.ConsumerGroupsClient
	joinRequest *pb.JoinConsumerGroupRequest
	process     processFunc
	failure     atomic.Pointer[error] // The first error of a reader.

	// Only the goroutine of run uses these fields.
	handle        *pb.WorkerHandle
	leaseDuration time.Duration
	readers       map[string]*shardReader
}

// run leaves the group and returns once stop is closed or a reader has failed.
func (w *worker) run(ctx context.Context, stop <-chan struct{}) error {
	defer w.cancelReaders()
	if err := w.join(ctx); err != nil {
		return err
	}
	interval := w.leaseDuration / 3
	if interval > time.Second {
		interval = time.Second
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for draining := false; ; {
		draining = draining || w.failure.Load() != nil
		if draining && w.cancelReaders() {
			return w.leave(ctx)
		}
		if err := w.tolerateOutage(ctx, w.checkpoint(ctx, w.leaseDuration/3)); err != nil {
			return err
		}
		if err := w.tolerateOutage(ctx, w.heartbeat(ctx, draining)); err != nil {
			return err
		}
		select {
		case <-stop:
			draining, stop = true, nil
		case <-ticker.C:
		}
	}
}

func (w *worker) tolerateOutage(ctx context.Context, err error) error {
	if trireme.Reason(err) == "WorkerExpiredException" {
		log.Print(err)
		w.cancelReaders()
		for _, r := range w.readers {
			<-r.done
		}
		return w.join(ctx)
	}
	if _, transient := trireme.Transient(err); transient {
		return nil
	}
	return err
}

// cancelReaders reports whether all readers have ended.
func (w *worker) cancelReaders() bool {
	allEnded := true
	for _, r := range w.readers {
		r.cancel()
		allEnded = allEnded && r.ended()
	}
	return allEnded
}

func (w *worker) join(ctx context.Context) error {
	joined, err := w.groups.JoinConsumerGroup(ctx, w.joinRequest)
	if err != nil {
		return err
	}
	// If the group is deleted from now on, do not create it again.
	w.joinRequest.ExistingOnly = true
	w.handle = joined.Worker
	w.leaseDuration = time.Duration(joined.Settings.LeaseDurationMs) * time.Millisecond
	w.readers = map[string]*shardReader{}
	return nil
}

func (w *worker) leave(ctx context.Context) error {
	if err := w.checkpoint(ctx, trireme.RetryLimit); err != nil {
		return err
	}
	_, err := w.groups.LeaveConsumerGroup(ctx, &pb.LeaveConsumerGroupRequest{Worker: w.handle})
	if failure := w.failure.Load(); failure != nil {
		return *failure
	}
	return err
}

// checkpoint saves the readers' progress, and then forgets those that had ended.
func (w *worker) checkpoint(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var ended []string
	var due []*pb.ShardCheckpoint
	for shardID, r := range w.readers {
		if r.ended() {
			ended = append(ended, shardID)
		}
		if position := r.processed.Load(); position != r.checkpointed {
			due = append(due, &pb.ShardCheckpoint{ShardId: shardID, LeaseCounter: r.lease.LeaseCounter, Checkpoint: position})
		}
	}
	for len(due) > 0 {
		batch := due
		if len(batch) > leasesPerCall {
			batch = batch[:leasesPerCall]
		}
		due = due[len(batch):]
		response, err := w.groups.Checkpoint(ctx, &pb.CheckpointRequest{Worker: w.handle, Checkpoints: batch})
		if err != nil {
			return err
		}
		for i, result := range response.Results {
			r := w.readers[batch[i].ShardId]
			if result.ErrorCode == "LeaseLostException" {
				r.cancel()
			} else if result.ErrorCode != "" {
				return fmt.Errorf("%s: %s", result.ErrorCode, result.ErrorMessage)
			}
			r.checkpointed = batch[i].Checkpoint
		}
	}
	for _, shardID := range ended {
		delete(w.readers, shardID)
	}
	return nil
}

func (w *worker) heartbeat(ctx context.Context, draining bool) error {
	callCtx, cancel := context.WithTimeout(ctx, w.leaseDuration/3)
	defer cancel()
	request := &pb.HeartbeatRequest{Worker: w.handle, Draining: draining}
	for _, r := range w.readers {
		request.Leases = append(request.Leases, r.lease)
	}
	// Leases count from before the request, however late the response is.
	validUntil := time.Now().Add(w.leaseDuration)
	response, err := w.groups.Heartbeat(callCtx, request)
	if err != nil {
		return err
	}
	leases := map[string]*pb.WorkerLease{}
	for _, lease := range response.Leases {
		leases[lease.ShardId] = lease
	}
	for shardID, r := range w.readers {
		switch lease := leases[shardID]; {
		case lease == nil || lease.LeaseCounter != r.lease.LeaseCounter:
			r.cancel() // The lease is lost.
		case lease.HandOff:
			r.cancel() // A later heartbeat releases it.
		default:
			r.validUntil.Store(&validUntil)
		}
		// A shard gets no second reader until its first one has ended.
		delete(leases, shardID)
	}
	var unwanted []*pb.LeaseRef
	for shardID, lease := range leases {
		if !lease.HandOff && !draining {
			w.readers[shardID] = startReader(ctx, w, lease, validUntil)
		} else if len(unwanted) < leasesPerCall {
			unwanted = append(unwanted, refTo(lease))
		}
	}
	if len(unwanted) > 0 {
		// A lease that is not released now is in the next heartbeat's response.
		_, err = w.groups.ReleaseLeases(callCtx, &pb.ReleaseLeasesRequest{Worker: w.handle, Leases: unwanted})
	}
	return err
}
