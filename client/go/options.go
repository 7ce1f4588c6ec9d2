package trireme

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "trireme.dev/trireme/triremev1"
)

// Start is where reading begins. Its zero value is the oldest record.
type Start struct {
	isLatest bool
	at       time.Time
}

// TrimHorizon starts at the oldest record.
func TrimHorizon() Start { return Start{} }

// Latest starts after the newest record.
func Latest() Start { return Start{isLatest: true} }

// AtTime starts at the first record that arrived at or after t.
func AtTime(t time.Time) Start { return Start{at: t} }

// Filter selects the records that meet all conditions that are set.
type Filter struct {
	Keys     []string // The record has one of these keys.
	Headers  []Header // It has all of these headers.
	Patterns []string // It matches one of these JSON patterns (docs/guides/consuming.md#filter-records).
}

// ReaderOptions has the settings that consumers and subscribers share.
type ReaderOptions struct {
	// Start counts only for a new group, or for a subscriber without Positions.
	Start Start
	// Until ends the reading after the records that arrived before this time, which
	// may be in the future. UntilEnd ends it after those that the stream has now.
	Until    time.Time
	UntilEnd bool
	// Filter runs on the node. The records that it leaves out count as processed.
	Filter Filter
	// OnRecordsExpired is called when records have expired or were trimmed before
	// they were read, or were lost in a restore. Reading continues with the oldest
	// remaining one.
	OnRecordsExpired func(shardID string)
	// DecompressAll also decompresses the zstd frames that no Trireme producer has
	// marked as its own.
	DecompressAll bool
	Metrics       *Metrics
}

// ConsumerOptions has the optional settings of a group's worker. Its callbacks run on
// the shard's goroutine, and an error that they return stops the worker.
type ConsumerOptions struct {
	ReaderOptions
	// WorkerID must be unique in the group. The default is a random one.
	WorkerID string
	// LeaseDuration counts only for a new group. The default is 10 seconds.
	LeaseDuration time.Duration
	// CheckpointInterval is how often progress is stored. The default is 1 second.
	CheckpointInterval time.Duration
	// ManualCheckpoints stores only the progress that you give to [Lease.Mark].
	ManualCheckpoints bool
	// ChoosePosition is called before a shard is read. Reading starts after the
	// [Record.Position] that it returns, or at the checkpoint if that is empty.
	ChoosePosition func(ctx context.Context, shardID string) (string, error)
	// OnRelease is called before the last checkpoint of a lease: at a hand-off, at the
	// shard's end, and when the worker stops.
	OnRelease func(ctx context.Context, shardID string) error
	// OnLeaseLost is called when a lease ends without a hand-off, after the handler
	// has returned.
	OnLeaseLost func(shardID string)
	// MaxAttempts is how often a failing handler gets a record. The default is 1,
	// or 3 with a DeadLetterStream.
	MaxAttempts int
	// RetryBackoff is the pause after the first attempt. It doubles after each further
	// one, up to 64 times its length. The default is 100 milliseconds.
	RetryBackoff time.Duration
	// DeadLetterStream gets a record after its last attempt, and the worker continues.
	DeadLetterStream string
	// A handler that makes no progress is logged after StallWarning, and loses its
	// lease after StallTimeout. The defaults are 1 and 20 minutes.
	StallWarning, StallTimeout time.Duration
}

func (o *ReaderOptions) message(stream string) *pb.ConsumeOpen {
	start := &pb.StartingPosition{Type: pb.ShardIteratorType_TRIM_HORIZON}
	if o.Start.isLatest {
		start.Type = pb.ShardIteratorType_LATEST
	} else if !o.Start.at.IsZero() {
		start.Type, start.Timestamp = pb.ShardIteratorType_AT_TIMESTAMP, timestamppb.New(o.Start.at)
	}
	open := &pb.ConsumeOpen{
		StreamName: stream, UntilEnd: o.UntilEnd, DecompressAll: o.DecompressAll,
		Settings: &pb.ConsumerGroupSettings{StartingPosition: start},
		Filter: &pb.RecordFilter{
			PartitionKeys: o.Filter.Keys, Headers: headerMessages(o.Filter.Headers), Patterns: o.Filter.Patterns,
		},
	}
	if !o.Until.IsZero() {
		open.Until = timestamppb.New(o.Until)
	}
	return open
}
