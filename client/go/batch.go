package trireme

import (
	"math/big"
	"strings"

	pb "trireme.dev/trireme/triremev1"
)

const outOfOrder = "OutOfOrderProducerNumberException"

// The distance between the sequence numbers of consecutive records.
var sequenceStep = new(big.Int).Lsh(big.NewInt(1), 80)

// batch is the records of one PutRecords request.
type batch struct {
	wave         *wave
	records      []pendingRecord // Those that are not settled yet.
	layout       *layout         // With one, it can be sent in the compact form.
	runLengths   []int
	size         int
	endsWave     bool
	mayBeWritten bool // An attempt had an unknown outcome.
}

// wireBytes is about the size of its request.
func (b *batch) wireBytes() (bytes int) {
	for _, record := range b.records {
		bytes += len(record.PartitionKey) + len(record.Data) + 16
	}
	return bytes
}

func (b *batch) fill(request *pb.PutRecordsRequest) *pb.PutRecordsRequest {
	for _, record := range b.records {
		request.Records = append(request.Records, record.PutRecordsEntry)
	}
	return request
}

// fillCompactly gets each shard's newest number that is in flight.
func (b *batch) fillCompactly(request *pb.PutRecordsRequest, lastNumbers map[string]uint64) *pb.PutRecordsRequest {
	if b.layout == nil {
		return b.fill(request)
	}
	request.BatchesStreamId, b.runLengths = b.layout.streamID, nil
	data := make([]byte, 0, b.size-len(b.records)*recordOverheadBytes)
	for rest := b.records; len(rest) > 0; {
		shard := rest[0].shard
		id := shard.id
		run := &pb.RecordBatch{ShardId: id, RangeDigest: shard.rangeDigest, AfterNumber: lastNumbers[id], Data: data}
		var keys strings.Builder
		for ; len(rest) > 0 && rest[0].shard == shard; rest = rest[1:] {
			record := rest[0]
			keys.WriteString(record.PartitionKey)
			run.PartitionKeyBytes = append(run.PartitionKeyBytes, uint32(len(record.PartitionKey)))
			run.Data, run.DataBytes = append(run.Data, record.Data...), append(run.DataBytes, uint32(len(record.Data)))
			run.Numbers, lastNumbers[id] = append(run.Numbers, record.Number), record.Number
		}
		run.PartitionKeys, data = keys.String(), run.Data[len(run.Data):]
		request.Batches, b.runLengths = append(request.Batches, run), append(b.runLengths, len(run.Numbers))
	}
	return request
}

// resultsOf returns one for each record, in either form of the request.
func (b *batch) resultsOf(response *pb.PutRecordsResponse) []*pb.PutRecordsResult {
	results := response.Records
	for i, run := range response.Batches {
		number, isWhole := new(big.Int).SetString(run.FirstSequenceNumber, 10)
		if results = append(results, run.Records...); !isWhole || i >= len(b.runLengths) {
			continue
		}
		unread := &pb.PutRecordsResult{}
		for range b.runLengths[i] {
			result := unread
			if len(results) < len(b.records) && b.records[len(results)].done != nil {
				result = &pb.PutRecordsResult{ShardId: run.ShardId, SequenceNumber: number.String()}
			}
			results = append(results, result)
			number.Add(number, sequenceStep)
		}
	}
	return results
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
	results := b.resultsOf(response)
	if len(results) != len(b.records) {
		b.mayBeWritten = true
		return unknown("a response has the wrong number of results")
	}
	var kept []pendingRecord
	for i, result := range results {
		callback := b.records[i].done
		if result.ErrorCode == "" {
			if callback != nil {
				callback(PutResult{result.ShardId, result.SequenceNumber}, nil)
			}
			continue
		}
		failure := newError(result.ErrorCode, result.ErrorMessage)
		b.mayBeWritten = b.mayBeWritten || failure.isUnknown()
		if !isRetried(result.ErrorCode) {
			b.fail(b.records[i], failure)
			continue
		}
		kept = append(kept, b.records[i])
		if first == nil {
			first, failure.canRetry = failure, true
		}
	}
	b.records = kept
	return first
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
	b.wave.fail(record.by, failure)
	if record.done != nil {
		record.done(PutResult{}, failure)
	}
}

func (e *DeliveryError) add(more DeliveryError) {
	if e.Count == 0 {
		e.First = more.First
	}
	e.Count += more.Count
}
