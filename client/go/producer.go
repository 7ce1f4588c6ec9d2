package trireme

import (
	"bytes"
	"cmp"
	"context"
	"math/big"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"
	"unicode/utf8"

	pb "trireme.dev/trireme/triremev1"
)

const (
	waveBytesMax        = 8 << 20
	waveRecordsMax      = 8000
	recordBytesMax      = 10 << 20
	recordOverheadBytes = 256
	keyCharactersMax    = 256
)

// Message is a record to put.
type Message struct {
	// Key chooses the shard, and records with the same key keep their order.
	// Without one, records are spread evenly.
	Key  string
	Data []byte
	// HashKey, from 0 to 2^128 - 1, takes the place of the key's hash.
	HashKey *big.Int
}

// PutResult is where a record is stored.
type PutResult struct {
	ShardID, SequenceNumber string
}

// Callback gets the outcome of a record. It runs on the producer's goroutine, so
// it must be quick, and must not call the producer.
type Callback func(PutResult, error)

// ProducerOptions has the optional settings of a [Producer].
type ProducerOptions struct {
	// BufferBytes limits the records that have no outcome yet. The default is 32 MiB.
	BufferBytes int
	// DeliveryTimeout is for how long a record is retried while no other record is
	// acknowledged. The default is 2 minutes.
	DeliveryTimeout time.Duration
}

// Producer writes each record exactly once, and those of a key in the order of
// Put. Any number of goroutines can use it.
type Producer struct {
	client  *Client
	stream  string
	options ProducerOptions
	wake    chan struct{} // For the sender, when there is a new wave.
	abort   context.CancelFunc
	ended   chan struct{}
	sender  *sender
	release sync.Once

	mu       sync.Mutex
	waves    []*wave
	taken    int // The sender has so many of the oldest waves.
	bytes    int
	isClosed bool
	failures DeliveryError
}

// wave is the records that were put while the sender was busy with earlier ones.
type wave struct {
	records   []pendingRecord
	size      int
	openUntil time.Time // Its timeout counts from then.
	isSealed  bool
	failures  DeliveryError
	done      chan struct{} // It is closed when all callbacks have returned.
}

type pendingRecord struct {
	*pb.PutRecordsEntry
	done  Callback
	shard *openShard // By the layout of its batch.
}

func (r pendingRecord) size() int { return len(r.PartitionKey) + len(r.Data) + recordOverheadBytes }

// NewProducer returns a producer that you must close. The options may be nil.
func (c *Client) NewProducer(stream string, options *ProducerOptions) *Producer {
	ctx, abort := context.WithCancel(context.Background())
	p := &Producer{
		client:  c,
		stream:  stream,
		options: *cmp.Or(options, &ProducerOptions{}),
		wake:    make(chan struct{}, 1),
		abort:   abort,
		ended:   make(chan struct{}),
	}
	p.options.BufferBytes = cmp.Or(p.options.BufferBytes, 32<<20)
	p.options.DeliveryTimeout = cmp.Or(p.options.DeliveryTimeout, 2*time.Minute)
	p.sender = newSender(p)
	go func() {
		defer close(p.ended)
		p.sender.run(ctx)
	}()
	return p
}

func (m *Message) check() *Error {
	switch size := len(m.Key) + len(m.Data); {
	case !utf8.ValidString(m.Key):
		return invalid("the key %q is not UTF-8", m.Key)
	case len(m.Key) > keyCharactersMax && utf8.RuneCountInString(m.Key) > keyCharactersMax:
		return invalid("the key has %d characters; the limit is %d",
			utf8.RuneCountInString(m.Key), keyCharactersMax)
	case m.HashKey != nil && (m.HashKey.Sign() < 0 || m.HashKey.BitLen() > 128):
		return invalid("the hash key is %v; it must be 0 to 2^128 - 1", m.HashKey)
	case size > recordBytesMax:
		return invalid("the record has %d bytes; the limit is %d", size, recordBytesMax)
	}
	return nil
}

// Put buffers a copy of the message. It waits only while the buffer is full, and
// ctx limits only that wait. If it returns nil, done is called exactly once.
// done may be nil, because Flush and Close report failures too.
func (p *Producer) Put(ctx context.Context, message Message, done Callback) error {
	if failure := message.check(); failure != nil {
		return failure
	}
	record := pendingRecord{done: done}
	record.PutRecordsEntry = &pb.PutRecordsEntry{PartitionKey: message.Key, Data: bytes.Clone(message.Data)}
	if message.Key == "" {
		record.PartitionKey = strconv.FormatUint(rand.Uint64(), 36)
	}
	if message.HashKey != nil {
		record.ExplicitHashKey = message.HashKey.String()
	}
	p.mu.Lock()
	for !p.isClosed && len(p.waves) > 0 && p.bytes+record.size() > p.options.BufferBytes {
		oldest := p.waves[0].done
		p.mu.Unlock()
		select {
		case <-oldest:
		case <-ctx.Done():
			return ctx.Err()
		}
		p.mu.Lock()
	}
	defer p.mu.Unlock()
	if p.isClosed {
		return closed("producer")
	}
	w := p.openWave()
	w.records = append(w.records, record)
	w.size += record.size()
	p.bytes += record.size()
	return nil
}

func (p *Producer) openWave() *wave {
	if len(p.waves) > 0 {
		last := p.waves[len(p.waves)-1]
		if !last.isSealed && len(last.records) < waveRecordsMax && time.Until(last.openUntil) > 0 &&
			last.size < min(p.options.BufferBytes/4, waveBytesMax) {
			return last
		}
		last.isSealed = true
	}
	next := &wave{openUntil: time.Now().Add(p.options.DeliveryTimeout / 10), done: make(chan struct{})}
	p.waves = append(p.waves, next)
	signal(p.wake)
	return next
}

// Flush waits for the outcomes of all earlier records. It returns a
// [*DeliveryError] if any record has failed since the last flush.
func (p *Producer) Flush(ctx context.Context) error {
	if !p.wait(ctx) {
		return ctx.Err()
	}
	return p.takeFailures()
}

// Close flushes, and gives up the records that are left when ctx ends. It then
// lets the cluster forget the producer, which takes at most 2 seconds.
func (p *Producer) Close(ctx context.Context) error {
	p.mu.Lock()
	p.isClosed = true
	p.mu.Unlock()
	p.wait(ctx)
	p.abort()
	<-p.ended
	if ctx.Err() == nil {
		p.release.Do(func() { p.sender.release(ctx) })
	}
	return p.takeFailures()
}

func (p *Producer) wait(ctx context.Context) bool {
	p.mu.Lock()
	if len(p.waves) == 0 {
		p.mu.Unlock()
		return true
	}
	newest := p.waves[len(p.waves)-1].done
	p.mu.Unlock()
	select {
	case <-newest:
		return true
	case <-ctx.Done():
		return false
	}
}

func (p *Producer) takeFailures() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	failures := p.failures
	p.failures = DeliveryError{}
	if failures.Count == 0 {
		return nil
	}
	return &failures
}

// take gives the next wave to the sender, if there is one.
func (p *Producer) take(onlyIfFull bool) *wave {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.taken == len(p.waves) || onlyIfFull && !p.waves[p.taken].isSealed {
		return nil
	}
	w := p.waves[p.taken]
	w.isSealed = true
	p.taken++
	return w
}

func (p *Producer) finishOldest() {
	p.mu.Lock()
	w := p.waves[0]
	p.waves[0], p.waves = nil, p.waves[1:]
	p.taken--
	p.bytes -= w.size
	p.failures.add(w.failures)
	p.mu.Unlock()
	if w.failures.Count > 0 {
		p.client.config.Logger.Error("trireme: records have failed",
			"stream", p.stream, "count", w.failures.Count, "error", w.failures.First)
	}
	close(w.done)
}
