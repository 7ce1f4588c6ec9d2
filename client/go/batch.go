package trireme

import (
	"bytes"
	"crypto/md5"
	"maps"
	"math/big"
	"slices"

	pb "trireme.dev/trireme/triremev1"
)

const (
	batchBytesMax     = 768 << 10 // Below nginx's default limit for a request.
	batchRecordsMax   = 500
	keysBeforePruning = 20_000
)

// batcher cuts waves into batches, and numbers their records.
type batcher struct {
	lastNumber  uint64
	lastNumbers map[route]uint64
	pruneAt     int
}

// Records with the same route go to the same shard.
type route struct {
	key       string
	isHashKey bool
}

// hashKey is big-endian.
type hashKey [md5.Size]byte

func parseHashKey(decimal string) (key hashKey) {
	if number, isValid := new(big.Int).SetString(decimal, 10); isValid && number.BitLen() <= 8*len(key) {
		number.FillBytes(key[:])
	}
	return key
}

func compareHashKeys(a, b hashKey) int { return bytes.Compare(a[:], b[:]) }

// sortByShard keeps the order within a shard. The cluster pays for each shard of
// a request. starts has the shards' first hash keys, ascending.
func sortByShard(records []pendingRecord, starts []hashKey) []pendingRecord {
	if len(starts) < 2 || len(records) <= batchRecordsMax {
		return records
	}
	byShard := make([][]pendingRecord, len(starts)+1)
	for _, record := range records {
		key := hashKey(md5.Sum([]byte(record.PartitionKey)))
		if record.ExplicitHashKey != "" {
			key = parseHashKey(record.ExplicitHashKey)
		}
		shard, isStart := slices.BinarySearchFunc(starts, key, compareHashKeys)
		if isStart {
			shard++
		}
		byShard[shard] = append(byShard[shard], record)
	}
	return slices.Concat(byShard...)
}

// cut is told that the records below oldestNumber are settled.
func (c *batcher) cut(w *wave, shardStarts []hashKey, oldestNumber uint64) []*batch {
	if len(c.lastNumbers) >= c.pruneAt {
		maps.DeleteFunc(c.lastNumbers, func(_ route, number uint64) bool { return number < oldestNumber })
		c.pruneAt = 2*len(c.lastNumbers) + keysBeforePruning
	}
	b := &batch{wave: w}
	batches := []*batch{b}
	for _, record := range sortByShard(w.records, shardStarts) {
		if len(b.records) == batchRecordsMax || b.size > 0 && b.size+record.size() > batchBytesMax {
			b = &batch{wave: w}
			batches = append(batches, b)
		}
		to := route{key: record.PartitionKey}
		if record.ExplicitHashKey != "" {
			to = route{record.ExplicitHashKey, true}
		}
		c.lastNumber++
		record.Number, record.AfterNumber = c.lastNumber, c.lastNumbers[to]
		c.lastNumbers[to] = c.lastNumber
		b.records, b.size = append(b.records, record), b.size+record.size()
	}
	w.records, b.endsWave = nil, true
	return batches
}

// batch is the records of one PutRecords request.
type batch struct {
	wave         *wave
	records      []pendingRecord // Those that are not settled yet.
	size         int
	endsWave     bool
	mayBeWritten bool // An attempt had an unknown outcome.
}

func isRetried(code string) bool {
	switch code {
	case "InternalFailure", "LimitExceededException", "OutOfOrderProducerNumberException",
		"ProvisionedThroughputExceededException":
		return true
	}
	return false
}

// settle keeps the records that must be sent again, and returns the first reason.
func (b *batch) settle(response *pb.PutRecordsResponse) (first *Error) {
	if len(response.Records) != len(b.records) {
		b.mayBeWritten = true
		return unknown("a response has the wrong number of results")
	}
	var kept []pendingRecord
	for i, result := range response.Records {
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
			b.fail(callback, failure)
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
		b.fail(record.done, failure)
	}
	b.records = nil
}

func (b *batch) fail(callback Callback, failure *Error) {
	if b.mayBeWritten && !failure.isUnknown() {
		failure = unknown("an attempt may have succeeded, and then: %v", failure)
	}
	b.wave.failures.add(DeliveryError{1, failure})
	if callback != nil {
		callback(PutResult{}, failure)
	}
}

func (e *DeliveryError) add(more DeliveryError) {
	if e.Count == 0 {
		e.First = more.First
	}
	e.Count += more.Count
}
