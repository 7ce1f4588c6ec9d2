package trireme

import (
	"context"
	"io"

	pb "trireme.dev/examples/gen/trireme/v1"
)

// After is the position that follows a record or a continuation sequence number.
func After(sequenceNumber string) *pb.StartingPosition {
	return &pb.StartingPosition{Type: pb.ShardIteratorType_AFTER_SEQUENCE_NUMBER, SequenceNumber: sequenceNumber}
}

// Subscribe passes the events of a shard to handle, and resumes whenever a call
// ends or fails. It returns nil at the end of a closed shard. It also returns
// when ctx ends, when handle fails, and on an error that is not transient.
func (c *Connection) Subscribe(ctx context.Context, stream, shardID string, start *pb.StartingPosition, handle func(*pb.SubscribeToShardEvent) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for failures := 0; ; {
		node := c.current.Load()
		events, err := pb.NewRecordsClient(c.nodes[node]).SubscribeToShard(ctx,
			&pb.SubscribeToShardRequest{StreamName: stream, ShardId: shardID, StartingPosition: start})
		for err == nil {
			var event *pb.SubscribeToShardEvent
			if event, err = events.Recv(); err != nil {
				break
			}
			if err := handle(event); err != nil {
				return err
			}
			if event.ContinuationSequenceNumber == "" {
				return nil // This was the last event of a closed shard.
			}
			start, failures = After(event.ContinuationSequenceNumber), 0
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err == io.EOF {
			continue // The node ends each call after five minutes.
		}
		delay, transient := Transient(err)
		if !transient {
			return err
		}
		c.failOver(node, err)
		failures++
		if !Backoff(ctx, failures, delay) {
			return ctx.Err()
		}
	}
}
