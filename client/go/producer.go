package trireme

import (
	"cmp"
	"context"
	"math/big"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	waveBytesMax        = 8 << 20
	waveRecordsMax      = 8000
	recordBytesMax      = 10 << 20
	recordOverheadBytes = 64
	keyCharactersMax    = 256
	closeGrace          = 10 * time.Second
)

// Message is a record to put.
type Message struct {
	// Key chooses the shard, and records with the same key keep their order.
	// Without one, records are spread evenly.
	Key  string
	Data []byte
	// HashKey, from 0 to 2^128 - 1, takes the place of the key's hash.
	HashKey *big.Int
	// Headers keep their order. Until all nodes run release 0.5 or later, a record
	// that has any fails with [ErrInUse].
	Headers []Header
}

// PutResult is where a record is stored.
type PutResult struct {
	ShardID, SequenceNumber string
}

// Callback gets the outcome of a record. It runs on the producer's goroutine, so
// it must be quick, and must not call the producer or close its client.
type Callback func(PutResult, error)

// ProducerOptions has the optional settings of a [Producer].
type ProducerOptions struct {
	// BufferBytes limits the records that have no outcome yet. The default is 32 MiB.
	BufferBytes int
	// DeliveryTimeout is for how long a record is retried while no other record is
	// acknowledged. The default is 2 minutes.
	DeliveryTimeout time.Duration
	// DisableCompression saves the producer's CPU time, and leaves the compression to
	// the nodes. Readers get the same records either way.
	DisableCompression bool
	// CompressionLevel is a zstd level. The default is 1. The encoder has four
	// speeds, which begin at the levels 1, 3, 6 and 10.
	CompressionLevel int
	Metrics          *Metrics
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
	failures ledger
}

// NewProducer returns a producer that you must close. The options may be nil.
func (c *Client) NewProducer(stream string, options *ProducerOptions) *Producer {
	ctx, abort := context.WithCancel(context.Background())
	p := &Producer{
		client:   c,
		stream:   stream,
		options:  *cmp.Or(options, &ProducerOptions{}),
		wake:     make(chan struct{}, 1),
		abort:    abort,
		ended:    make(chan struct{}),
		failures: newLedger(),
	}
	p.options.BufferBytes = cmp.Or(p.options.BufferBytes, 32<<20)
	p.options.DeliveryTimeout = cmp.Or(p.options.DeliveryTimeout, 2*time.Minute)
	p.sender = newSender(p)
	c.producers.Store(p, nil)
	go func() {
		defer close(p.ended)
		p.sender.run(ctx)
	}()
	return p
}

// contentBytes is what the limits count.
func (m *Message) contentBytes() int { return len(m.Key) + len(m.Data) + encodedBytes(m.Headers) }

func (m *Message) check() *Error {
	switch size := m.contentBytes(); {
	case !utf8.ValidString(m.Key):
		return invalid("the key %q is not UTF-8", m.Key)
	case len(m.Key) > keyCharactersMax && utf8.RuneCountInString(m.Key) > keyCharactersMax:
		return invalid("the key has %d characters; the limit is %d",
			utf8.RuneCountInString(m.Key), keyCharactersMax)
	case m.HashKey != nil && (m.HashKey.Sign() < 0 || m.HashKey.BitLen() > 128):
		return invalid("the hash key is %v; it must be 0 to 2^128 - 1", m.HashKey)
	case size > recordBytesMax:
		return invalid("the record has %d bytes; the limit is %d", size, recordBytesMax)
	case len(m.Headers) > 0:
		return checkHeaders(m.Headers)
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
	if message.Key == "" {
		message.Key = strconv.FormatUint(rand.Uint64(), 36)
	}
	bytes, by := message.contentBytes(), callerOf(ctx)
	size := bytes + recordOverheadBytes
	p.mu.Lock()
	for !p.isClosed && len(p.waves) > 0 && p.bytes+size > p.options.BufferBytes {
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
	p.openWave().add(&message, bytes, done, by)
	p.bytes += size
	return nil
}

func (p *Producer) openWave() *wave {
	if last := p.newestLocked(); last != nil {
		if !last.isSealed && len(last.puts) < waveRecordsMax &&
			last.size < min(p.options.BufferBytes/4, waveBytesMax) {
			return last
		}
		last.isSealed = true
	}
	openFor := p.options.DeliveryTimeout / 10
	next := &wave{
		contents:  spareContents.Get().(*contents),
		openUntil: time.Now().Add(openFor),
		done:      make(chan struct{}),
	}
	next.sealer = time.AfterFunc(openFor, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		next.isSealed = true
	})
	p.waves = append(p.waves, next)
	signal(p.wake)
	return next
}

// Flush waits for the outcomes of all earlier records. It returns a
// [*DeliveryError] if one of those that it waits for fails, or if a record of this caller
// has failed since its last flush. It also reports once the recent failures that other
// goroutines have not been told of, because those may have put for this one.
//
// The caller is this goroutine. With a context from [Client.Consume], it is also the
// shard's handler, with all goroutines that pass that context to Put.
func (p *Producer) Flush(ctx context.Context) error {
	by := callerOf(ctx)
	p.mu.Lock()
	failures, newest := p.failures.beginFlush(by), p.newestLocked()
	p.mu.Unlock()
	isDone := newest.wait(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures.endFlush(by, failures, isDone)
	if !isDone {
		return ctx.Err()
	}
	return failures.orNil()
}

// Close delivers the remaining records. It gives them up at the deadline of ctx, or
// 10 seconds after ctx is canceled, so a context that a signal has ended will do. It
// then lets the cluster forget the producer, which takes at most 2 seconds.
//
// Each call returns a [*DeliveryError] for the failures that Flush has reported
// neither to their own caller nor to this goroutine.
func (p *Producer) Close(ctx context.Context) error {
	graceful, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		grace := closeGrace
		if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
			grace = min(grace, time.Until(deadline))
		}
		time.AfterFunc(grace, cancel)
	})()
	p.end(graceful)
	return p.remainingFailures()
}

func (p *Producer) end(ctx context.Context) {
	p.mu.Lock()
	p.isClosed = true
	newest := p.newestLocked()
	p.mu.Unlock()
	newest.wait(ctx)
	p.abort()
	<-p.ended
	if ctx.Err() == nil {
		p.release.Do(func() { p.sender.release(ctx) })
	}
	p.client.producers.Delete(p)
}

func (p *Producer) remainingFailures() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failures.remaining().orNil()
}

func (p *Producer) newestLocked() *wave {
	if len(p.waves) == 0 {
		return nil
	}
	return p.waves[len(p.waves)-1]
}

// wait reports whether the wave, which may be nil, has finished before ctx.
func (w *wave) wait(ctx context.Context) bool {
	if w == nil {
		return true
	}
	select {
	case <-w.done:
		return true
	case <-ctx.Done():
		return false
	}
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
	w.sealer.Stop()
	p.taken++
	return w
}

func (p *Producer) count(counters Counters) {
	p.options.Metrics.add(Event{Counters: counters, Stream: p.stream})
}

func (p *Producer) finishOldest() {
	p.mu.Lock()
	w := p.waves[0]
	p.waves[0], p.waves = nil, p.waves[1:]
	p.taken--
	p.bytes -= w.size
	var failed DeliveryError
	for _, some := range w.failures {
		p.failures.add(some.by, some.DeliveryError)
		failed.add(some.DeliveryError)
	}
	p.mu.Unlock()
	if failed.Count > 0 {
		p.client.config.Logger.Error("trireme: records have failed",
			"stream", p.stream, "count", failed.Count, "error", failed.First)
	}
	p.count(Counters{
		Records:  int64(len(w.puts) - failed.Count),
		Bytes:    int64(len(w.encoded) - len(w.puts)*recordPrefixBytes - w.failedBytes),
		Failures: int64(failed.Count),
	})
	w.recycle()
	close(w.done)
}
