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

// batcher sorts the records of a wave by shard, numbers them, and cuts them into batches.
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

// layout is the open shards of a stream, by their first hash keys. It may be out
// of date.
type layout struct {
	streamID string
	shards   []openShard
}

type openShard struct {
	id          string
	rangeDigest uint64
	start       hashKey
}

func layoutOf(listed *pb.ListShardsResponse) *layout {
	l := &layout{streamID: listed.StreamId}
	for _, shard := range listed.Shards {
		if shard.SequenceNumberRange.GetEndingSequenceNumber() == "" {
			start := parseHashKey(shard.HashKeyRange.GetStartingHashKey())
			l.shards = append(l.shards, openShard{shard.ShardId, shard.RangeDigest, start})
		}
	}
	if len(l.shards) == 0 {
		return nil
	}
	slices.SortFunc(l.shards, func(a, b openShard) int { return a.compare(b.start) })
	return l
}

func (s openShard) compare(key hashKey) int { return bytes.Compare(s.start[:], key[:]) }

// sort keeps the order within a shard.
func (l *layout) sort(records []pendingRecord) []pendingRecord {
	byShard := make([][]pendingRecord, len(l.shards))
	for _, record := range records {
		key := hashKey(md5.Sum([]byte(record.PartitionKey)))
		if record.ExplicitHashKey != "" {
			key = parseHashKey(record.ExplicitHashKey)
		}
		// The first shard starts at 0.
		shard, isStart := slices.BinarySearchFunc(l.shards[1:], key, openShard.compare)
		if isStart {
			shard++
		}
		record.shard = &l.shards[shard]
		byShard[shard] = append(byShard[shard], record)
	}
	return slices.Concat(byShard...)
}

// cut is told that the records below oldestNumber are settled.
func (c *batcher) cut(w *wave, shards *layout, oldestNumber uint64) []*batch {
	if len(c.lastNumbers) >= c.pruneAt {
		maps.DeleteFunc(c.lastNumbers, func(_ route, number uint64) bool { return number < oldestNumber })
		c.pruneAt = 2*len(c.lastNumbers) + keysBeforePruning
	}
	if len(w.records) <= batchRecordsMax {
		shards = nil
	} else if shards != nil {
		w.records = shards.sort(w.records)
	}
	b := &batch{wave: w, layout: shards}
	batches := []*batch{b}
	for _, record := range w.records {
		if len(b.records) == batchRecordsMax || b.size > 0 && b.size+record.size() > batchBytesMax {
			b = &batch{wave: w, layout: shards}
			batches = append(batches, b)
		}
		to := route{key: record.PartitionKey}
		if record.ExplicitHashKey != "" {
			to, b.layout = route{record.ExplicitHashKey, true}, nil // The compact form has none.
		}
		c.lastNumber++
		record.Number, record.AfterNumber = c.lastNumber, c.lastNumbers[to]
		c.lastNumbers[to] = c.lastNumber
		b.records, b.size = append(b.records, record), b.size+record.size()
	}
	w.records, b.endsWave = nil, true
	return batches
}
