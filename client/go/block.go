package trireme

import (
	"fmt"
	"strings"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

// block is the records of a RecordBlock. Their data are slices of it.
// Their keys and header names share another allocation, so that a program that
// keeps the keys in a map does not keep all the data.
type block struct {
	encoded       encodedRecord
	offset, place int // Of the next record.
	numbers       sequenceNumbers
	arrival       time.Time
	texts         strings.Builder
	headers       []Header
}

// parseBlock checks all of the message's expanded records.
func parseBlock(message *pb.RecordBlock, encoded []byte) (*block, error) {
	count, textBytes, headerCount := 0, 0, 0
	for rest := encodedRecord(encoded); len(rest) > 0; rest, count = rest[rest.end():], count+1 {
		if !beginsWithRecord(rest) {
			return nil, fmt.Errorf("record %d is malformed", count+1)
		}
		textBytes, headerCount = textBytes+len(rest.key()), headerCount+rest.headerCount()
		for i, body := 0, rest.body(); i < rest.headerCount(); i++ {
			var name []byte
			name, _, body = cutHeader(body)
			textBytes += len(name)
		}
	}
	if count == 0 || count != int(message.RecordCount) {
		return nil, fmt.Errorf("it has %d records, but declares %d", count, message.RecordCount)
	}
	if !isSequenceNumber(message.FirstSequenceNumber) {
		return nil, fmt.Errorf("its sequence number does not have %d digits", sequenceDigits)
	}
	b := &block{
		encoded: encoded,
		numbers: numbersFrom(message.FirstSequenceNumber, count),
		arrival: time.UnixMilli(message.ArrivalMs).UTC(),
		headers: make([]Header, headerCount),
	}
	b.texts.Grow(textBytes)
	return b, nil
}

func (b *block) keep(text []byte) string {
	b.texts.Write(text)
	return b.texts.String()[b.texts.Len()-len(text):]
}

// next returns the stored fields of a record. It is a value, and the block has only
// offsets to update, because a pointer that is written to the heap slows down the GC.
func (b *block) next() Record {
	r := b.encoded[b.offset:]
	record := Record{Key: b.keep(r.key()), Data: r.body(), SequenceNumber: b.numbers.at(b.place), ArrivalTime: b.arrival}
	b.offset, b.place = b.offset+r.end(), b.place+1
	if count := r.headerCount(); count > 0 {
		record.Headers, b.headers = b.headers[:count:count], b.headers[count:]
		for i := range record.Headers {
			name, value, rest := cutHeader(record.Data)
			record.Headers[i], record.Data = Header{b.keep(name), value}, rest
		}
	}
	if len(record.Data) == 0 {
		record.Data = nil // As in a record that is not in a block.
	}
	return record
}
