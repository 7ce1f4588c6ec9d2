package trireme

import (
	"context"
	"errors"
	"fmt"
	"sync"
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

// recordList can be recycled unless the user has got its slice.
type recordList struct{ records []Record }

var spareLists = sync.Pool{New: func() any { return new(recordList) }}

func (l *recordList) recycle() {
	clear(l.records)
	l.records = l.records[:0]
	spareLists.Put(l)
}

// expansionError is the failure to decompress a block. The node's decoder accepts a
// few frames that this one rejects.
type expansionError struct {
	error
	firstNumber string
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
	deliver func(*recordList) error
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
		StreamName: r.stream, ShardId: r.shardID, StartingPosition: r.start.message(), AcceptsBlocks: true,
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
		for acceptsBlocks := request.AcceptsBlocks; failure == nil; {
			event := new(pb.SubscribeToShardEvent)
			if failure = call.receive(event, silenceTimeout); failure != nil {
				break
			}
			retries.reset()
			err := r.handle(event)
			if bad, isBad := errors.AsType[*expansionError](err); isBad && acceptsBlocks {
				call.end(nil)
				r.avoidBlocks(request, bad)
				break
			}
			if err != nil || event.ContinuationSequenceNumber == "" {
				call.end(nil)
				return event.ChildShards, err
			}
			request.AcceptsBlocks, request.StartingPosition = true, &pb.StartingPosition{
				Type:           pb.ShardIteratorType_AFTER_SEQUENCE_NUMBER,
				SequenceNumber: event.ContinuationSequenceNumber,
			}
		}
		if failure != nil && !failure.isTransient() {
			return nil, failure
		}
		if failure != nil && !retries.pause(ctx, failure) {
			return nil, ctx.Err()
		}
	}
}

// avoidBlocks makes the next call begin at the block, and lets the node decompress.
func (r *shardReader) avoidBlocks(request *pb.SubscribeToShardRequest, bad *expansionError) {
	r.warn("cannot decompress a block, so reading it again as single records",
		"sequence_number", bad.firstNumber, "error", bad.error)
	request.AcceptsBlocks, request.StartingPosition = false, &pb.StartingPosition{
		Type: pb.ShardIteratorType_AT_SEQUENCE_NUMBER, SequenceNumber: bad.firstNumber,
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
	d := delivery{shardReader: r}
	err := d.addEvent(event)
	// The records before a bad block are good.
	if !d.flush() {
		return d.err
	}
	if err != nil || !mustPass || event.ContinuationSequenceNumber == "" {
		return err
	}
	if passed := (position{event.ContinuationSequenceNumber, wholeRecord}); passed.isAfter(r.done) {
		r.done = passed
	}
	return r.pass(r.done)
}

// delivery passes the new records of one event to its reader's deliver.
type delivery struct {
	*shardReader
	list     *recordList
	bytes    int
	expected int  // The stored records that have not been delivered.
	hasNew   bool // Then the remaining records are new too.
	err      error
}

// addEvent expands one block at a time. It also stops at an error of deliver.
func (d *delivery) addEvent(event *pb.SubscribeToShardEvent) error {
	d.expected = len(event.Records)
	for _, message := range event.Blocks {
		d.expected += int(message.RecordCount)
	}
	var record Record
	add := d.add
	for _, stored := range event.Records {
		if record = recordOf(stored); !d.unpack(&record, add) {
			return nil
		}
	}
	for _, message := range event.Blocks {
		encoded, err := expandBlock(message)
		if err != nil {
			return &expansionError{d.badBlock(message, err), message.FirstSequenceNumber}
		}
		block, err := parseBlock(message, encoded)
		if err != nil {
			return d.badBlock(message, err)
		}
		for block.next(&record) {
			if !d.unpack(&record, add) {
				return nil
			}
		}
	}
	return nil
}

func (d *delivery) badBlock(message *pb.RecordBlock, why error) error {
	return &Error{Reason: "CorruptBlock", Message: fmt.Sprintf("the block at %s in %s of %s is corrupt: %v",
		message.FirstSequenceNumber, d.shardID, d.stream, why)}
}

func (d *delivery) add(record *Record) bool {
	if d.hasNew = d.hasNew || record.position().isAfter(d.done); !d.hasNew {
		return true
	}
	if d.list == nil {
		d.list = spareLists.Get().(*recordList)
		if length := min(d.expected, readBatchLength); cap(d.list.records) < length {
			d.list.records = make([]Record, 0, length)
		}
	}
	d.list.records, d.bytes = append(d.list.records, *record), d.bytes+len(record.Data)
	return len(d.list.records) < readBatchLength && d.bytes < readBatchBytes || d.flush()
}

// flush returns false once deliver has failed.
func (d *delivery) flush() bool {
	if list := d.list; list != nil {
		d.done, d.expected = list.records[len(list.records)-1].position(), d.expected-len(list.records)
		d.list, d.bytes = nil, 0
		d.err = d.deliver(list)
	}
	return d.err == nil
}
