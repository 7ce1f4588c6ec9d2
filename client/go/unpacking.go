package trireme

import (
	"fmt"
	"slices"
	"sync"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "trireme.dev/trireme/triremev1"
)

const readBatchBytes, readBatchLength = 4 << 20, 1000

var spareLists = sync.Pool{New: func() any { return new([]Record) }}

// recycle is for a list that the user has not got.
func recycle(records []Record) {
	if records != nil {
		clear(records)
		spareLists.Put(new(records[:0]))
	}
}

// expansionError is the failure to decompress a block. The node's decoder accepts a
// few frames that this one rejects.
type expansionError struct{ error }

func recordOf(key string, data []byte, number string, arrival *timestamppb.Timestamp, headers []*pb.RecordHeader) Record {
	record := Record{Key: key, Data: data, SequenceNumber: number, ArrivalTime: arrival.AsTime()}
	for _, header := range headers {
		record.Headers = append(record.Headers, Header{header.Name, header.Value})
	}
	record.Headers = slices.Clip(record.Headers)
	return record
}

// unpackBatch delivers the records that are after a position, in lists of limited size.
func (u *unpacker) unpackBatch(batch *pb.ConsumeBatch, after string, deliver func([]Record) error) (err error) {
	expected := len(batch.Records) + len(batch.UserRecords)
	for _, message := range batch.Blocks {
		expected += int(message.RecordCount)
	}
	var list []Record
	size := 0
	flush := func() bool {
		if list != nil {
			expected, err = expected-len(list), deliver(list)
		}
		list, size = nil, 0
		return err == nil
	}
	bad := u.yieldAll(batch, func(record Record) bool {
		if after != "" && record.Position() <= after {
			return true
		}
		if list == nil {
			list, after = slices.Grow(*spareLists.Get().(*[]Record), min(max(expected, 0), readBatchLength)), ""
		}
		list, size = append(list, record), size+len(record.Data)
		return len(list) < readBatchLength && size < readBatchBytes || flush()
	})
	if !flush() { // The records before a bad block are good.
		return err
	}
	return bad
}

// yieldAll expands one block at a time, and returns the error of a bad one.
func (u *unpacker) yieldAll(batch *pb.ConsumeBatch, yield func(Record) bool) error {
	for _, r := range batch.UserRecords {
		record := recordOf(r.PartitionKey, r.Data, r.SequenceNumber, r.ApproximateArrivalTimestamp, r.Headers)
		if record.ShardID, record.SubSequenceNumber = u.shardID, r.GetSubSequenceNumber(); !yield(record) {
			return nil
		}
	}
	for _, r := range batch.Records {
		record := recordOf(r.PartitionKey, r.Data, r.SequenceNumber, r.ApproximateArrivalTimestamp, r.Headers)
		if !u.unpack(record, yield) {
			return nil
		}
	}
	for _, message := range batch.Blocks {
		corrupt := func(why error) error {
			return newError("CorruptBlock", fmt.Sprintf("the block at %s is corrupt: %v", message.FirstSequenceNumber, why))
		}
		encoded, err := expandBlock(message)
		if err != nil {
			return &expansionError{corrupt(err)}
		}
		block, err := parseBlock(message, encoded)
		if err != nil {
			return corrupt(err)
		}
		for range message.RecordCount {
			if !u.unpack(block.next(), yield) {
				return nil
			}
		}
	}
	return nil
}
