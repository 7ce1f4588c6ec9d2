package trireme

import (
	"context"
	"errors"
	"slices"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

const checkpointsPerCall = 500

func (w *worker) checkpointRegularly() {
	for {
		select {
		case <-time.After(w.options.CheckpointInterval):
			w.tryCheckpoint(w.held())
		case <-w.alive.Done():
			return
		}
	}
}

func (w *worker) tryCheckpoint(leases []*lease) {
	switch failure := w.checkpoint(w.alive, leases); {
	case failure == nil || w.alive.Err() != nil:
	// The heartbeats tell whether the group is gone.
	case failure.isTransient() || errors.Is(failure, ErrNotFound):
		w.client.config.Logger.Warn("trireme: a checkpoint has failed",
			"worker", w.options.WorkerID, "error", failure)
	default:
		w.fail(failure)
	}
}

func (w *worker) checkpoint(ctx context.Context, leases []*lease) *Error {
	w.checkpointing.Lock()
	defer w.checkpointing.Unlock()
	for some := range slices.Chunk(leases, checkpointsPerCall) {
		due, request := w.dueCheckpoints(some)
		if len(due) == 0 {
			continue
		}
		var response pb.CheckpointResponse
		failure := w.client.call(ctx, true, pb.ConsumerGroups_Checkpoint_FullMethodName, request, &response)
		if failure == nil {
			failure = w.noteCheckpoints(due, request, &response)
		}
		if failure != nil {
			return failure
		}
	}
	return nil
}

func (w *worker) dueCheckpoints(leases []*lease) (due []*lease, request *pb.CheckpointRequest) {
	w.mu.Lock()
	defer w.mu.Unlock()
	request = &pb.CheckpointRequest{Worker: w.identity}
	for _, l := range leases {
		processed, _ := l.progress()
		if w.leases[l.shardID] != l || !l.isFinished && processed == l.checkpointed {
			continue
		}
		at := &pb.ShardPosition{Kind: pb.ShardPosition_SHARD_END}
		if !l.isFinished {
			at.Kind = pb.ShardPosition_SEQUENCE_NUMBER
			at.SequenceNumber, at.SubSequenceNumber = processed.number, processed.sub
		}
		due = append(due, l)
		request.Checkpoints = append(request.Checkpoints,
			&pb.ShardCheckpoint{ShardId: l.shardID, LeaseCounter: l.counter, Checkpoint: at})
	}
	return due, request
}

func (w *worker) noteCheckpoints(due []*lease, request *pb.CheckpointRequest, response *pb.CheckpointResponse) *Error {
	if len(response.Results) != len(due) {
		return unknown("a response has the wrong number of results")
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, l := range due {
		result, at := response.Results[i], request.Checkpoints[i].Checkpoint
		switch {
		case result.ErrorCode != "" && result.ErrorCode != "LeaseLostException":
			return newError(result.ErrorCode, result.ErrorMessage)
		case result.ErrorCode != "" || at.Kind == pb.ShardPosition_SHARD_END:
			w.dropLocked(l)
			signal(w.beatNow)
		default:
			l.checkpointed = position{at.SequenceNumber, at.SubSequenceNumber}
		}
	}
	return nil
}
