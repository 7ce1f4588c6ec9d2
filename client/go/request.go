package trireme

import (
	"maps"
	"slices"
	"sync"

	pb "trireme.dev/trireme/triremev1"
)

const routesBeforePruning = 20_000

// Records with the same route go to the same shard. Only one field is set.
type route struct{ key, hashKey, shardID string }

// predecessors has the last number that one call has sent on each route.
type predecessors struct {
	numbers map[route]uint64
	pruneAt int
}

func newPredecessors() *predecessors { return &predecessors{numbers: map[route]uint64{}} }

// follow returns the route's previous number, or 0.
func (p *predecessors) follow(on route, number uint64) uint64 {
	previous := p.numbers[on]
	p.numbers[on] = number
	return previous
}

// prune is told that the records below oldestNumber are settled.
func (p *predecessors) prune(oldestNumber uint64) {
	if len(p.numbers) >= p.pruneAt {
		maps.DeleteFunc(p.numbers, func(_ route, number uint64) bool { return number < oldestNumber })
		p.pruneAt = 2*len(p.numbers) + routesBeforePruning
	}
}

// request is one attempt of a batch. It has a copy of the records, because it can
// outlive their wave.
type request struct {
	message *pb.PutRecordsRequest
	encoded []byte
}

var spareRequests = sync.Pool{New: func() any { return new(request) }}

// newRequest adds the batch's records to the message.
func newRequest(message *pb.PutRecordsRequest, b *batch, earlier *predecessors) *request {
	r := spareRequests.Get().(*request)
	r.message, r.encoded = message, slices.Grow(r.encoded[:0], b.bytes)
	earlier.prune(message.Producer.OldestNumber)
	if b.layout == nil {
		for _, record := range b.records {
			r.addEntry(b.wave, record, earlier)
		}
		return r
	}
	message.BatchesStreamId = b.layout.streamID
	for run := range b.runs() {
		r.addRun(b.wave, &b.layout.shards[run[0].shard], run, earlier)
	}
	return r
}

func (r *request) copyOf(w *wave, records ...pendingRecord) encodedRecord {
	encoded := r.encoded
	for _, record := range records {
		encoded = append(encoded, w.record(record.place)...)
	}
	start := len(r.encoded)
	r.encoded = encoded
	return encoded[start:]
}

func (r *request) addEntry(w *wave, pending pendingRecord, earlier *predecessors) {
	record := r.copyOf(w, pending)
	entry := &pb.PutRecordsEntry{
		PartitionKey:    string(record.key()),
		Data:            record.body(),
		ExplicitHashKey: w.hashKeys[pending.place],
		Number:          pending.number,
	}
	for range record.headerCount() {
		name, value, rest := cutHeader(entry.Data)
		entry.Headers, entry.Data = append(entry.Headers, &pb.RecordHeader{Name: string(name), Value: value}), rest
	}
	on := route{key: entry.PartitionKey}
	if entry.ExplicitHashKey != "" {
		on = route{hashKey: entry.ExplicitHashKey}
	}
	entry.AfterNumber = earlier.follow(on, pending.number)
	r.message.Records = append(r.message.Records, entry)
}

func (r *request) addRun(w *wave, shard *openShard, records []pendingRecord, earlier *predecessors) {
	numbers := make([]uint64, len(records))
	for i, record := range records {
		numbers[i] = record.number
	}
	r.message.Batches = append(r.message.Batches, &pb.RecordBatch{
		ShardId:        shard.id,
		RangeDigest:    shard.rangeDigest,
		AfterNumber:    earlier.follow(route{shardID: shard.id}, numbers[len(numbers)-1]),
		Numbers:        numbers,
		EncodedRecords: r.copyOf(w, records...),
		RecordCount:    uint32(len(records)),
	})
}

// finish gives the runs the form that all nodes take. Any goroutine can call it.
func (r *request) finish(isUpgraded bool, c *compressor) {
	for _, run := range r.message.Batches {
		if isUpgraded {
			c.compress(run)
		} else {
			toColumns(run)
		}
	}
}

// toColumns needs records without headers.
func toColumns(run *pb.RecordBatch) {
	var keys []byte
	for rest := encodedRecord(run.EncodedRecords); len(rest) > 0; rest = rest[rest.end():] {
		keys, run.Data = append(keys, rest.key()...), append(run.Data, rest.body()...)
		run.PartitionKeyBytes = append(run.PartitionKeyBytes, uint32(len(rest.key())))
		run.DataBytes = append(run.DataBytes, uint32(len(rest.body())))
	}
	run.PartitionKeys, run.EncodedRecords, run.RecordCount = string(keys), nil, 0
}

// send recycles the request, because gRPC has then serialized it.
func (r *request) send(call *stream) error {
	err := call.SendMsg(r.message)
	r.message = nil
	spareRequests.Put(r)
	return err
}
