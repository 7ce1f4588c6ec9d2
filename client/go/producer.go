package trireme

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"math/big"
	"strconv"
	"sync"
	"time"
	"unicode/utf8"

	pb "trireme.dev/trireme/triremev1"
)

const (
	batchBytesMax       = 768 << 10 // Below nginx's default limit for a request.
	batchRecordsMax     = 500
	recordBytesMax      = 10 << 20
	recordOverheadBytes = 256
	keyCharactersMax    = 256
	keysBeforePruning   = 20_000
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
	id      string
	options ProducerOptions
	wake    chan struct{} // For the sender, when there is a new batch.
	abort   context.CancelFunc
	ended   chan struct{}

	mu          sync.Mutex
	batches     []*batch
	bytes       int
	lastNumber  uint64
	lastNumbers map[route]uint64
	pruneAt     int
	isClosed    bool
	failures    DeliveryError
}

// Records with the same route go to the same shard.
type route struct {
	key       string
	isHashKey bool
}

// NewProducer returns a producer that you must close. The options may be nil.
func (c *Client) NewProducer(stream string, options *ProducerOptions) *Producer {
	ctx, abort := context.WithCancel(context.Background())
	p := &Producer{
		client:      c,
		stream:      stream,
		id:          rand.Text(),
		options:     *cmp.Or(options, &ProducerOptions{}),
		wake:        make(chan struct{}, 1),
		abort:       abort,
		ended:       make(chan struct{}),
		lastNumbers: map[route]uint64{},
		pruneAt:     keysBeforePruning,
	}
	p.options.BufferBytes = cmp.Or(p.options.BufferBytes, 32<<20)
	p.options.DeliveryTimeout = cmp.Or(p.options.DeliveryTimeout, 2*time.Minute)
	go func() {
		defer close(p.ended)
		(&sender{producer: p, retries: c.newRetries("a put to " + stream)}).run(ctx)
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
	size := len(message.Key) + len(message.Data) + recordOverheadBytes
	p.mu.Lock()
	for !p.isClosed && len(p.batches) > 0 && p.bytes+size > p.options.BufferBytes {
		oldest := p.batches[0].done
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
	p.add(p.openBatch(size), &message, size, done)
	return nil
}

func (p *Producer) openBatch(size int) *batch {
	if len(p.batches) > 0 {
		last := p.batches[len(p.batches)-1]
		if !last.isSealed && len(last.entries) < batchRecordsMax && last.size+size <= batchBytesMax {
			return last
		}
		last.isSealed = true
	}
	next := &batch{created: time.Now(), done: make(chan struct{})}
	p.batches = append(p.batches, next)
	signal(p.wake)
	return next
}

func (p *Producer) add(b *batch, message *Message, size int, done Callback) {
	p.lastNumber++
	entry := &pb.PutRecordsEntry{PartitionKey: message.Key, Number: p.lastNumber}
	if message.Key == "" {
		entry.PartitionKey = strconv.FormatUint(p.lastNumber, 10) + "." + p.id[:8]
	}
	route := route{key: entry.PartitionKey}
	if message.HashKey != nil {
		entry.ExplicitHashKey = message.HashKey.String()
		route.key, route.isHashKey = entry.ExplicitHashKey, true
	}
	entry.AfterNumber, p.lastNumbers[route] = p.lastNumbers[route], entry.Number
	entry.Data = bytes.Clone(message.Data)
	b.entries, b.callbacks = append(b.entries, entry), append(b.callbacks, done)
	b.size += size
	p.bytes += size
}

// Flush waits for the outcomes of all earlier records. It returns a
// [*DeliveryError] if any record has failed since the last flush.
func (p *Producer) Flush(ctx context.Context) error {
	if !p.wait(ctx) {
		return ctx.Err()
	}
	return p.takeFailures()
}

// Close flushes, and gives up the records that are left when ctx ends.
func (p *Producer) Close(ctx context.Context) error {
	p.mu.Lock()
	p.isClosed = true
	p.mu.Unlock()
	p.wait(ctx)
	p.abort()
	<-p.ended
	return p.takeFailures()
}

func (p *Producer) wait(ctx context.Context) bool {
	p.mu.Lock()
	if len(p.batches) == 0 {
		p.mu.Unlock()
		return true
	}
	newest := p.batches[len(p.batches)-1].done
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

// seal returns a batch, counted from the oldest, and its request.
func (p *Producer) seal(place int, onlyIfFull bool) (*batch, *pb.PutRecordsRequest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if place >= len(p.batches) || onlyIfFull && !p.batches[place].isSealed {
		return nil, nil
	}
	b := p.batches[place]
	b.isSealed = true
	oldest := p.batches[0].entries[0].Number
	return b, &pb.PutRecordsRequest{
		StreamName: p.stream,
		Records:    b.entries,
		Producer:   &pb.Producer{ProducerId: p.id, Epoch: 1, OldestNumber: oldest},
	}
}

func (p *Producer) removeSettled() {
	var failures DeliveryError
	p.mu.Lock()
	for len(p.batches) > 0 && len(p.batches[0].entries) == 0 {
		b := p.batches[0]
		p.batches[0], p.batches = nil, p.batches[1:]
		p.bytes -= b.size
		failures.add(b.failures)
		close(b.done)
	}
	p.failures.add(failures)
	if len(p.lastNumbers) >= p.pruneAt {
		maps.DeleteFunc(p.lastNumbers, func(_ route, number uint64) bool {
			return len(p.batches) == 0 || number < p.batches[0].entries[0].Number
		})
		p.pruneAt = 2*len(p.lastNumbers) + keysBeforePruning
	}
	p.mu.Unlock()
	if failures.Count > 0 {
		p.client.config.Logger.Error("trireme: records have failed",
			"stream", p.stream, "count", failures.Count, "error", failures.First)
	}
}
