package trireme

import "slices"

const (
	// A reader gets a shard's records as they are stored only if they fit one event.
	// It is also below nginx's default limit for a request.
	batchBytesMax   = 512 << 10
	batchRecordsMax = 5000
	batchEntriesMax = 500 // For a batch without a layout.
)

// batcher sorts the records of a wave by shard, numbers them, and cuts them into batches.
type batcher struct {
	lastNumber uint64
}

// cut does not sort without a layout.
func (c *batcher) cut(w *wave, shards *layout) []*batch {
	w.sorted = slices.Grow(w.sorted[:0], len(w.puts))[:len(w.puts)]
	if shards != nil {
		shards.sort(w)
	} else {
		for place := range w.sorted {
			w.sorted[place] = pendingRecord{place: uint32(place)}
		}
	}
	recordsMax := batchRecordsMax
	if shards == nil || w.hashKeys != nil { // The compact form has no hash keys.
		shards, recordsMax = nil, batchEntriesMax
	}
	var batches []*batch
	for rest := w.sorted; len(rest) > 0; {
		b, count := &batch{wave: w, layout: shards}, 0
		for ; count < min(len(rest), recordsMax); count++ {
			record := w.record(rest[count].place)
			if count > 0 && b.bytes+len(record) > batchBytesMax {
				break
			}
			c.lastNumber++
			rest[count].number = c.lastNumber
			b.bytes += len(record)
			b.hasHeaders = b.hasHeaders || w.hasHeaders && record.headerCount() > 0
		}
		b.records, rest = rest[:count], rest[count:]
		b.endsWave = len(rest) == 0
		batches = append(batches, b)
	}
	return batches
}
