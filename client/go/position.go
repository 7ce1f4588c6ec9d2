package trireme

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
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

func (s Start) message() *pb.StartingPosition {
	switch {
	case s.isLatest:
		return &pb.StartingPosition{Type: pb.ShardIteratorType_LATEST}
	case s.at.IsZero():
		return &pb.StartingPosition{Type: pb.ShardIteratorType_TRIM_HORIZON}
	}
	return &pb.StartingPosition{Type: pb.ShardIteratorType_AT_TIMESTAMP, Timestamp: timestamppb.New(s.at)}
}

// position is that of a record that has been processed. Its zero value is before
// all records.
type position struct {
	number string
	sub    uint64
}

func (r *Record) position() position { return position{r.SequenceNumber, r.SubSequenceNumber} }

func (p position) isAfter(other position) bool {
	return cmp.Or(cmp.Compare(len(p.number), len(other.number)),
		cmp.Compare(p.number, other.number), cmp.Compare(p.sub, other.sub)) > 0
}

func (p position) String() string { return fmt.Sprintf("%s/%d", p.number, p.sub) }

func parsePosition(text string) (position, bool) {
	number, place, _ := strings.Cut(text, "/")
	sub, err := strconv.ParseUint(place, 10, 64)
	return position{number, sub}, err == nil && isDecimal(number)
}

func isDecimal(text string) bool {
	return text != "" && strings.Trim(text, "0123456789") == ""
}
