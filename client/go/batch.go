package trireme

import (
	"iter"
	"slices"

	pb "trireme.dev/trireme/triremev1"
)

const outOfOrder = "OutOfOrderProducerNumberException"

// batch is the records of one PutRecords request.
type batch struct {
	wave         *wave
	records      []pendingRecord // Those that are not settled yet.
	layout       *layout         // With one, it is sent in the compact form.
	bytes        int             // Of the encoded records, before any was settled.
	hasHeaders   bool
	endsWave     bool
	mayBeWritten bool // An attempt had an unknown outcome.
}

// runs yields the records of each shard.
func (b *batch) runs() iter.Seq[[]pendingRecord] {
	return func(yield func([]pendingRecord) bool) {
		for rest := b.records; len(rest) > 0; {
			count := 1
			for count < len(rest) && rest[count].shard == rest[0].shard {
				count++
			}
			if !yield(rest[:count]) {
				return
			}
			rest = rest[count:]
		}
	}
}

func isRetried(code string) bool {
	switch code {
	case "InternalFailure", "LimitExceededException", outOfOrder, "ProvisionedThroughputExceededException":
		return true
	}
	return false
}

// settle keeps the records that must be sent again, and returns the first reason.
func (b *batch) settle(response *pb.PutRecordsResponse) (first *Error) {
	runs, results := [][]pendingRecord{b.records}, []*pb.RecordBatchResult{{Records: response.Records}}
	if b.layout != nil {
		runs, results = slices.Collect(b.runs()), response.Batches
	}
	covers := func(run []pendingRecord, result *pb.RecordBatchResult) bool {
		return len(result.Records) == len(run) || len(result.Records) == 0 && isSequenceNumber(result.FirstSequenceNumber)
	}
	if !slices.EqualFunc(runs, results, covers) {
		b.mayBeWritten = true
		return unknown("a response has the wrong number of results")
	}
	b.records = nil
	for i, run := range runs {
		if len(results[i].Records) == 0 {
			b.acknowledge(run, results[i])
		}
		for j, result := range results[i].Records {
			if failure := b.settleRecord(run[j], result); first == nil {
				first = failure
			}
		}
	}
	return first
}

// acknowledge gets records that were written consecutively.
func (b *batch) acknowledge(run []pendingRecord, result *pb.RecordBatchResult) {
	var numbers sequenceNumbers
	for i, record := range run {
		if done := b.wave.puts[record.place].done; done != nil {
			if numbers == "" {
				numbers = numbersFrom(result.FirstSequenceNumber, len(run))
			}
			done(PutResult{result.ShardId, numbers.at(i)}, nil)
		}
	}
}

// settleRecord keeps a record that must be sent again, and returns the reason.
func (b *batch) settleRecord(record pendingRecord, result *pb.PutRecordsResult) *Error {
	if result.ErrorCode == "" {
		if done := b.wave.puts[record.place].done; done != nil {
			done(PutResult{result.ShardId, result.SequenceNumber}, nil)
		}
		return nil
	}
	failure := newError(result.ErrorCode, result.ErrorMessage)
	b.mayBeWritten = b.mayBeWritten || failure.isUnknown()
	if !isRetried(result.ErrorCode) {
		b.fail(record, failure)
		return nil
	}
	b.records, failure.canRetry = append(b.records, record), true
	return failure
}

// giveUpHeaders fails records with headers, and returns the batches that replace this one.
func (b *batch) giveUpHeaders(failure *Error) []*batch {
	// An earlier attempt could still write them behind their successors, unless they
	// are the oldest records when they are given up.
	if b.mayBeWritten {
		if pieces := b.splitAtHeaders(); len(pieces) > 1 {
			return pieces
		}
	}
	records := b.records
	b.records, b.hasHeaders = nil, false
	for _, record := range records {
		if b.hasHeadersIn(record) {
			b.fail(record, failure)
		} else {
			b.records = append(b.records, record)
		}
	}
	return []*batch{b}
}

func (b *batch) hasHeadersIn(record pendingRecord) bool {
	return b.wave.record(record.place).headerCount() > 0
}

// splitAtHeaders returns batches in which either all records have headers, or none.
func (b *batch) splitAtHeaders() (pieces []*batch) {
	for rest := b.records; len(rest) > 0; {
		piece, count := *b, 1
		piece.hasHeaders = b.hasHeadersIn(rest[0])
		for count < len(rest) && b.hasHeadersIn(rest[count]) == piece.hasHeaders {
			count++
		}
		piece.records, rest = rest[:count], rest[count:]
		piece.endsWave = b.endsWave && len(rest) == 0
		pieces = append(pieces, &piece)
	}
	return pieces
}

func (b *batch) giveUp(failure *Error) {
	for _, record := range b.records {
		b.fail(record, failure)
	}
	b.records = nil
}

func (b *batch) fail(record pendingRecord, failure *Error) {
	if b.mayBeWritten && !failure.isUnknown() {
		failure = unknown("an attempt may have succeeded, and then: %v", failure)
	}
	call := b.wave.puts[record.place]
	b.wave.fail(call.by, failure)
	b.wave.failedBytes += len(b.wave.record(record.place)) - recordPrefixBytes
	if call.done != nil {
		call.done(PutResult{}, failure)
	}
}

func (e *DeliveryError) add(more DeliveryError) {
	if e.Count == 0 {
		e.First = more.First
	}
	e.Count += more.Count
}
