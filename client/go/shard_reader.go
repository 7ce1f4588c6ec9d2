package trireme

import (
	"context"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

const (
	silenceTimeout  = 12 * time.Second // A node sends an event at least every 5 seconds.
	readBatchBytes  = 4 << 20
	readBatchLength = 1000
)

// ReaderOptions has the settings that consumers and subscribers share.
type ReaderOptions struct {
	// Start counts only for a new group, or for a subscriber without Positions.
	Start Start
	// OnRecordsExpired is called when records have expired or were trimmed before
	// they were read, or were lost in a restore. Reading continues with the oldest
	// remaining one.
	OnRecordsExpired func(shardID string)
	// DecompressAll also decompresses the zstd frames that no Trireme producer has
	// marked as its own.
	DecompressAll bool
}

// shardReader reads one shard, without gaps or repeats however often its call ends.
type shardReader struct {
	unpacker
	client    *Client
	stream    string
	start     Start
	done      position // Of the last record that was delivered.
	onExpired func(shardID string)

	// deliver takes the next records. Its error ends the reading.
	deliver func([]Record) error
	// pass, like deliver, takes a position after the delivered records.
	pass func(position) error
}

func (c *Client) newShardReader(stream, shardID string, hashKeys *pb.HashKeyRange,
	options *ReaderOptions,
) *shardReader {
	warn := func(message string, values ...any) {
		c.config.Logger.With("stream", stream, "shard", shardID).Warn("trireme: "+message, values...)
	}
	return &shardReader{
		unpacker:  unpacker{shardID, hashKeys, options.DecompressAll, warn},
		client:    c,
		stream:    stream,
		start:     options.Start,
		onExpired: options.OnRecordsExpired,
	}
}

// read returns the shard's children once all of it has been delivered.
func (r *shardReader) read(ctx context.Context) ([]*pb.ChildShard, error) {
	request := &pb.SubscribeToShardRequest{
		StreamName: r.stream, ShardId: r.shardID, StartingPosition: r.start.message(),
	}
	if r.done.number != "" {
		// The record may be an aggregate of which a part is left.
		request.StartingPosition = &pb.StartingPosition{
			Type: pb.ShardIteratorType_AT_SEQUENCE_NUMBER, SequenceNumber: r.done.number, IsCheckpoint: true,
		}
	}
	retries := r.client.newRetries("the subscription to " + r.shardID + " of " + r.stream)
	for {
		call, failure := r.client.openStream(ctx, &pb.Records_ServiceDesc.Streams[1],
			pb.Records_SubscribeToShard_FullMethodName)
		if failure == nil {
			_ = call.SendMsg(request) // The first receive gets its error.
		}
		for failure == nil {
			event := new(pb.SubscribeToShardEvent)
			if failure = call.receive(event, silenceTimeout); failure != nil {
				break
			}
			retries.reset()
			if err := r.handle(event); err != nil || event.ContinuationSequenceNumber == "" {
				call.end(nil)
				return event.ChildShards, err
			}
			request.StartingPosition = &pb.StartingPosition{
				Type:           pb.ShardIteratorType_AFTER_SEQUENCE_NUMBER,
				SequenceNumber: event.ContinuationSequenceNumber,
			}
		}
		if !failure.isTransient() {
			return nil, failure
		}
		if !retries.pause(ctx, failure) {
			return nil, ctx.Err()
		}
	}
}

func (r *shardReader) reportSkip() {
	r.warn("skipping records that have expired, were trimmed or were lost in a restore")
	if r.onExpired != nil {
		r.onExpired(r.shardID)
	}
}

func (r *shardReader) handle(event *pb.SubscribeToShardEvent) error {
	// Otherwise the next reader would start later, or report the gap again.
	mustPass := event.SkippedExpiredRecords || r.start.isLatest && r.done.number == ""
	if event.SkippedExpiredRecords {
		r.reportSkip()
	}
	var batch []Record
	size := 0
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		records := batch
		r.done, batch, size = batch[len(batch)-1].position(), nil, 0
		return r.deliver(records)
	}
	for record := range r.records(event.Records) {
		if !record.position().isAfter(r.done) {
			continue
		}
		batch, size = append(batch, record), size+len(record.Data)
		if len(batch) == readBatchLength || size >= readBatchBytes {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	if err := flush(); err != nil || !mustPass || event.ContinuationSequenceNumber == "" {
		return err
	}
	if passed := (position{event.ContinuationSequenceNumber, wholeRecord}); passed.isAfter(r.done) {
		r.done = passed
	}
	return r.pass(r.done)
}
