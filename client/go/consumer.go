package trireme

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"time"
)

// handler is what all kinds of handlers become. Only a relay's returns outputs.
type handler func(context.Context, []Record) ([]Message, error)

// Consume works in a consumer group until ctx ends, something fails for good, or it
// reaches the end that the options set. It creates the group if necessary. The
// options may be nil.
//
// It calls handle for each shard's records in order, and for different shards
// concurrently. A record counts as processed once handle has returned nil. By default,
// an error of handle stops the worker, and the record is delivered again to the
// shard's next owner. The handler's context ends when the lease is lost, with
// [ErrLeaseLost] as its cause, and then its error stops nothing else.
//
// When ctx ends, Consume waits for the running handlers, whose contexts do not end
// with it, but not beyond their StallTimeout. It then checkpoints and leaves the group,
// and returns nil unless that checkpoint fails.
func (c *Client) Consume(ctx context.Context, stream, group string,
	handle func(context.Context, Record) error, options *ConsumerOptions,
) error {
	r := &reader{handle: func(ctx context.Context, one []Record) ([]Message, error) { return nil, handle(ctx, one[0]) }}
	return c.work(ctx, r, stream, group, options)
}

// ConsumeBatches is like [Client.Consume], but handle gets up to 1,000 records of
// one shard at a time. With a DeadLetterStream, the records of a batch that has failed
// its last attempt are handled again one by one.
func (c *Client) ConsumeBatches(ctx context.Context, stream, group string,
	handle func(context.Context, []Record) error, options *ConsumerOptions,
) error {
	r := &reader{isBatched: true}
	r.handle = func(ctx context.Context, records []Record) ([]Message, error) { return nil, handle(ctx, records) }
	return c.work(ctx, r, stream, group, options)
}

// Relay is like [Client.Consume], but writes the messages that handle returns to the
// stream target, exactly once. A message without a key gets its record's key. A record
// can be handled again after a failure, and must then give the same number of messages,
// with the same keys. A relay takes neither ManualCheckpoints nor ChoosePosition.
func (c *Client) Relay(ctx context.Context, stream, group, target string,
	handle func(context.Context, Record) ([]Message, error), options *ConsumerOptions,
) error {
	if target == "" {
		return invalid("a relay needs the name of a target stream")
	}
	r := &reader{target: target}
	r.handle = func(ctx context.Context, one []Record) ([]Message, error) { return handle(ctx, one[0]) }
	return c.work(ctx, r, stream, group, options)
}

func (c *Client) work(ctx context.Context, r *reader, stream, group string, given *ConsumerOptions) error {
	o := *cmp.Or(given, &ConsumerOptions{})
	host, _ := os.Hostname() // The random part is enough.
	o.WorkerID = cmp.Or(o.WorkerID, fmt.Sprintf("%s-%d-%s", host, os.Getpid(), rand.Text()[:16]))
	o.LeaseDuration = cmp.Or(o.LeaseDuration, 10*time.Second)
	o.RetryBackoff = cmp.Or(o.RetryBackoff, 100*time.Millisecond)
	if o.DeadLetterStream != "" {
		o.MaxAttempts = cmp.Or(o.MaxAttempts, 3)
	}
	o.StallTimeout = cmp.Or(o.StallTimeout, 20*time.Minute)
	switch {
	case group == "":
		return invalid("a worker needs the name of a group; use Subscribe to read without one")
	case o.LeaseDuration < time.Second || o.LeaseDuration > time.Hour:
		return invalid("LeaseDuration is %v; it must be 1s to 1h", o.LeaseDuration)
	case min(o.CheckpointInterval, o.RetryBackoff, o.StallWarning, o.StallTimeout) < 0 || o.MaxAttempts < 0:
		return invalid("CheckpointInterval, MaxAttempts, RetryBackoff, StallWarning and StallTimeout must not be negative")
	}
	roundUp := func(d time.Duration) int64 { return d.Milliseconds() + int64(min(d%time.Millisecond, 1)) }
	open := o.message(stream)
	open.GroupName, open.WorkerId, open.Settings.LeaseDurationMs = group, o.WorkerID, roundUp(o.LeaseDuration)
	open.OutputStreamName, open.DeadLetterStreamName = r.target, o.DeadLetterStream
	open.CheckpointIntervalMs = roundUp(min(o.CheckpointInterval, time.Hour))
	open.ManualCheckpoints, open.ChoosesPositions = o.ManualCheckpoints, o.ChoosePosition != nil
	open.StallWarningMs, open.StallTimeoutMs = roundUp(o.StallWarning), roundUp(o.StallTimeout)
	r.client, r.options, r.open = c, o, open
	if err := r.start(ctx, ctx); err != nil {
		return err
	}
	return r.finish()
}
