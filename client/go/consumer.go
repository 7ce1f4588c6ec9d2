package trireme

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

// ConsumerOptions has the optional settings of a group's worker.
type ConsumerOptions struct {
	ReaderOptions
	// WorkerID must be unique in the group. The default is a random one.
	WorkerID string
	// LeaseDuration counts only for a new group. The default is 10 seconds.
	LeaseDuration time.Duration
	// CheckpointInterval is how often progress is stored. The default is 1 second.
	CheckpointInterval time.Duration
	// OnLeaseLost is called when a lease ends without a hand-off. It runs on the
	// shard's goroutine, after the handler has returned.
	OnLeaseLost func(shardID string)
}

// Consume works in a consumer group until ctx ends or something fails for good.
// It creates the group if necessary. The options may be nil.
//
// It calls handle for each shard's records in order, and for different shards
// concurrently. A record counts as processed once handle has returned nil. An
// error of handle stops the worker, and the record is delivered again to the
// shard's next owner. The handler's context ends when the lease is lost, with
// [ErrLeaseLost] as its cause, and then its error stops nothing else.
//
// When ctx ends, Consume waits for the running handlers, whose contexts do not end
// with it. It then checkpoints and leaves the group, and returns nil unless that
// checkpoint fails.
func (c *Client) Consume(ctx context.Context, stream, group string,
	handle func(context.Context, Record) error, options *ConsumerOptions,
) error {
	handleOne := func(ctx context.Context, records []Record) error { return handle(ctx, records[0]) }
	return c.consume(ctx, stream, group, 1, handleOne, options)
}

// ConsumeBatches is like [Client.Consume], but handle gets up to 1,000 records of
// one shard at a time.
func (c *Client) ConsumeBatches(ctx context.Context, stream, group string,
	handle func(context.Context, []Record) error, options *ConsumerOptions,
) error {
	return c.consume(ctx, stream, group, readBatchLength, handle, options)
}

func (c *Client) consume(ctx context.Context, stream, group string, batchLength int,
	handle func(context.Context, []Record) error, given *ConsumerOptions,
) error {
	options := *cmp.Or(given, &ConsumerOptions{})
	if options.WorkerID == "" {
		host, _ := os.Hostname() // The random part is enough.
		options.WorkerID = fmt.Sprintf("%s-%d-%s", host, os.Getpid(), rand.Text()[:16])
	}
	options.CheckpointInterval = cmp.Or(options.CheckpointInterval, time.Second)
	if options.CheckpointInterval < 0 {
		return invalid("CheckpointInterval is %v; it must be positive", options.CheckpointInterval)
	}
	options.LeaseDuration = cmp.Or(options.LeaseDuration, 10*time.Second)
	if options.LeaseDuration < time.Second || options.LeaseDuration > time.Hour {
		return invalid("LeaseDuration is %v; it must be 1s to 1h", options.LeaseDuration)
	}
	w := &worker{
		client:      c,
		options:     options,
		batchLength: batchLength,
		handle:      handle,
		beatNow:     make(chan struct{}, 1),
		leases:      map[string]*lease{},
		ending:      map[string]chan struct{}{},
		joinRequest: &pb.JoinConsumerGroupRequest{
			StreamName: stream,
			GroupName:  group,
			WorkerId:   options.WorkerID,
			Settings: &pb.ConsumerGroupSettings{
				LeaseDurationMs:  options.LeaseDuration.Milliseconds(),
				StartingPosition: options.Start.message(),
			},
		},
	}
	return w.run(ctx)
}
