package trireme

import (
	"slices"
	"sync"
	"time"
)

// wave is the records that were put while the sender was busy with earlier ones.
type wave struct {
	*contents
	hashKeys    map[uint32]string // By the record's place, for those that have one.
	size        int
	hasHeaders  bool
	openUntil   time.Time   // Its timeout counts from then.
	sealer      *time.Timer // It spares each put a look at the clock.
	isSealed    bool
	failures    []callerFailures
	failedBytes int
	done        chan struct{} // It is closed when all callbacks have returned.
}

// contents is the memory of a wave, which a later wave uses again.
type contents struct {
	encoded []byte
	puts    []put
	sorted  []pendingRecord // The batches have slices of it.
}

var spareContents = sync.Pool{New: func() any { return new(contents) }}

// put is a record in the order of the calls.
type put struct {
	start uint32 // In the wave's encoded records.
	shard uint32 // In the layout that the wave was sorted by.
	done  Callback
	by    caller
}

// pendingRecord is a record in the order in which it is sent.
type pendingRecord struct {
	place, shard uint32
	number       uint64
}

// callerFailures is consecutive failures of one caller's records.
type callerFailures struct {
	DeliveryError
	by caller
}

// add gets the message's contentBytes.
func (w *wave) add(message *Message, bytes int, done Callback, by caller) {
	if message.HashKey != nil {
		if w.hashKeys == nil {
			w.hashKeys = map[uint32]string{}
		}
		w.hashKeys[uint32(len(w.puts))] = message.HashKey.String()
	}
	start := len(w.encoded)
	if needed := recordPrefixBytes + bytes; needed > cap(w.encoded)-start {
		// An append would grow it by only a quarter.
		w.encoded = slices.Grow(w.encoded, needed+min(start, waveBytesMax-start))
	}
	w.encoded = appendRecord(w.encoded, message)
	w.puts = append(w.puts, put{start: uint32(start), done: done, by: by})
	w.size += bytes + recordOverheadBytes
	w.hasHeaders = w.hasHeaders || len(message.Headers) > 0
}

// record returns exactly one record. It does not read it, which would be a cache miss.
func (c *contents) record(place uint32) encodedRecord {
	if int(place)+1 == len(c.puts) {
		return c.encoded[c.puts[place].start:]
	}
	return c.encoded[c.puts[place].start:c.puts[place+1].start]
}

func (w *wave) fail(by caller, failure *Error) {
	if len(w.failures) == 0 || w.failures[len(w.failures)-1].by != by {
		w.failures = append(w.failures, callerFailures{by: by})
	}
	w.failures[len(w.failures)-1].add(DeliveryError{1, failure})
}

// recycle is for a wave whose records are all settled.
func (w *wave) recycle() {
	clear(w.puts)
	w.encoded, w.puts = w.encoded[:0], w.puts[:0]
	spareContents.Put(w.contents)
	w.contents = nil
}
