package trireme

import (
	"context"
	"crypto/rand"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	pb "trireme.dev/trireme/triremev1"
)

const (
	inFlightMax    = 16
	shardsPeriod   = time.Minute
	askPeriod      = time.Minute // While not all nodes are upgraded.
	putTimeout     = 10 * time.Second
	releaseTimeout = 2 * time.Second
	putCallLife    = 5 * time.Minute // Far less than the life of its token.
	// A node rejects a number that is this far from the oldest one.
	numberWindow = 1 << 16
	// The limit of every stream is higher, and so is nginx's default for a request.
	streamedBytesMax = 768 << 10
)

// sender sends a producer's batches (docs/internals/client-libraries.md#the-producer).
// The oldest batch is sent alone, and that is where failures are handled. While
// batches succeed and more are waiting, a streaming call has many in flight.
type sender struct {
	producer   *Producer
	id         string
	batcher    batcher
	batches    []*batch
	compressor *compressor
	retries    *retries
	uploads    uploads
	progressAt time.Time
	lastError  *Error // Since the last progress.
	// A request had no clear outcome, so it may still arrive at any time.
	hasLostRequest bool
	// A node has said that all nodes take encoded records and headers.
	isUpgraded bool
	askedAt    time.Time

	isBusy, isResharded chan struct{}
	layout              atomic.Pointer[layout]
}

func newSender(p *Producer) *sender {
	return &sender{
		producer:    p,
		id:          rand.Text(),
		compressor:  newCompressor(&p.options),
		retries:     p.client.newRetries("a put to " + p.stream),
		uploads:     uploads{nodes: p.client.nodes, timeout: min(putTimeout, p.options.DeliveryTimeout), perByte: perByteUnknown},
		isBusy:      make(chan struct{}, 1),
		isResharded: make(chan struct{}, 1),
	}
}

// learnShards serves only the speed, so the access key need not allow it.
func (s *sender) learnShards(ctx context.Context) {
	for {
		select {
		case <-s.isBusy:
		case <-ctx.Done():
			return
		}
		if listed, err := s.producer.client.listShards(ctx, s.producer.stream); err == nil {
			s.layout.Store(layoutOf(listed))
		}
		select {
		case <-s.isResharded:
		case <-time.After(shardsPeriod):
		case <-ctx.Done():
		}
	}
}

func (s *sender) removeSettled() {
	for len(s.batches) > 0 && len(s.batches[0].records) == 0 {
		if s.batches[0].endsWave {
			s.producer.finishOldest()
		}
		s.batches[0], s.batches = nil, s.batches[1:]
	}
}

func (s *sender) forgetLayout(stale *layout) {
	if stale != nil {
		stale.isStale = true
	}
	s.layout.Store(nil)
	signal(s.isResharded)
}

func (s *sender) oldestNumber() uint64 {
	if len(s.batches) == 0 {
		return s.batcher.lastNumber + 1
	}
	return s.batches[0].records[0].number
}

func (s *sender) newRequest(b *batch, earlier *predecessors) *request {
	producer := &pb.Producer{ProducerId: s.id, Epoch: 1, OldestNumber: s.oldestNumber(), IsTransient: true}
	return newRequest(&pb.PutRecordsRequest{StreamName: s.producer.stream, Producer: producer}, b, earlier)
}

// batchAt counts from the oldest batch.
func (s *sender) batchAt(place int, onlyIfFull bool) *batch {
	s.removeSettled()
	if place == len(s.batches) {
		w := s.producer.take(onlyIfFull)
		if w == nil {
			return nil
		}
		var shards *layout
		isBusy := place > 0 || len(w.encoded) >= compressedBytesMin
		if isBusy {
			shards = s.layout.Load()
		}
		if isBusy || s.batcher.lastNumber == 0 {
			signal(s.isBusy)
		}
		s.batches = append(s.batches, s.batcher.cut(w, shards)...)
	}
	return s.batches[place]
}

func (s *sender) run(ctx context.Context) {
	go s.learnShards(ctx)
	for {
		isAborted := ctx.Err() != nil // Then no more records are added.
		b := s.batchAt(0, false)
		switch {
		case b == nil && isAborted:
			return
		case b == nil:
			select {
			case <-s.producer.wake:
			case <-ctx.Done():
			}
		case isAborted:
			failure := closed("producer")
			if s.lastError != nil {
				failure.Message += "; its last attempt failed with " + s.lastError.Error()
			}
			b.giveUp(failure)
		case s.sendAlone(ctx, b):
			s.sendMany(ctx)
		}
	}
}

// release lets the cluster forget the producer, once run has returned. Otherwise
// the producer costs it a few bytes for a day, so a failure is not reported. That
// day protects against a lost request, too.
func (s *sender) release(ctx context.Context) {
	if s.hasLostRequest || s.progressAt.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	request := &pb.ReleaseProducerRequest{StreamName: s.producer.stream, ProducerId: s.id, Epoch: 1}
	_ = s.producer.client.attempt(ctx, releaseTimeout,
		pb.Records_ReleaseProducer_FullMethodName, request, &pb.ReleaseProducerResponse{})
}

func (s *sender) settle(b *batch, response *pb.PutRecordsResponse) *Error {
	before := len(b.records)
	failure := b.settle(response)
	s.hasLostRequest = s.hasLostRequest || b.mayBeWritten
	if len(b.records) < before {
		s.progressAt, s.lastError = time.Now(), nil
		s.uploads.longest.Store(0)
		s.retries.reset()
	} else {
		// A node that is cut off from the others reports that as throttling.
		s.producer.client.nodes.leave()
	}
	s.removeSettled()
	return failure
}

func (s *sender) openStream(ctx context.Context) (*stream, *Error) {
	return s.producer.client.open(ctx, forUploads, &pb.Records_ServiceDesc.Streams[0],
		pb.Records_PutRecordsStream_FullMethodName)
}

func (s *sender) isTimeToAsk() bool {
	return !s.isUpgraded && time.Since(s.askedAt) >= askPeriod
}

// ask learns whether all nodes are upgraded. It uses an empty call, because nginx
// holds back the response headers until a response or the status follows.
func (s *sender) ask(ctx context.Context) *Error {
	call, failure := s.openStream(ctx)
	if failure != nil {
		return failure
	}
	defer call.end(nil)
	_ = call.CloseSend() // RecvMsg gets the call's error.
	var headers metadata.MD
	failure = s.uploads.watch(call, 0, func() error {
		headers, _ = call.Header()
		if err := call.RecvMsg(new(pb.PutRecordsResponse)); err != io.EOF {
			return err
		}
		return nil
	})
	if failure == nil {
		s.isUpgraded, s.askedAt = headers["trireme-stores-headers"] != nil, time.Now()
	} else if failure.isUnknown() { // No record was sent.
		failure = &Error{Reason: notConnected, Message: failure.Message, kind: ErrUnavailable, canRetry: true}
	}
	return failure
}

// putRecords sends no deadline, because a node that is cut off from the others
// would wait for all of it.
func (s *sender) putRecords(ctx context.Context, b *batch, response *pb.PutRecordsResponse) *Error {
	if b.hasHeaders && !s.isUpgraded || b.layout != nil && s.isTimeToAsk() {
		if failure := s.ask(ctx); failure != nil {
			return failure
		}
	}
	if b.hasHeaders && !s.isUpgraded {
		return newError("ResourceInUseException", "cannot write a record with headers, because not all "+
			"nodes are known to run release 0.5 or later; upgrade them first")
	}
	call, failure := s.producer.client.open(ctx, forUploads, &grpc.StreamDesc{}, pb.Records_PutRecords_FullMethodName)
	if failure != nil {
		return failure
	}
	defer call.end(nil)
	request := s.newRequest(b, newPredecessors())
	request.finish(s.isUpgraded, s.compressor)
	bytes := proto.Size(request.message)
	_ = request.send(call) // It does not block, and await gets its error.
	return s.uploads.await(call, response, bytes)
}

// sendAlone reports whether the batch has succeeded, and many may be in flight.
func (s *sender) sendAlone(ctx context.Context, b *batch) bool {
	// One slow upload can take all of the timeout, and must still be retried.
	timeout := s.producer.options.DeliveryTimeout + 2*time.Duration(s.uploads.longest.Load())
	waited := min(time.Since(b.wave.openUntil), time.Since(s.progressAt))
	if s.lastError != nil && waited >= timeout {
		b.giveUp(s.lastError)
		return false
	}
	var response pb.PutRecordsResponse
	wasUpgraded := s.isUpgraded
	failure := s.putRecords(ctx, b, &response)
	if failure != nil {
		s.isUpgraded, s.askedAt = false, time.Time{} // The next attempt asks again.
	} else if failure = s.settle(b, &response); failure == nil {
		return response.EnforcesOrder
	}
	b.mayBeWritten = b.mayBeWritten || failure.isUnknown()
	s.hasLostRequest = s.hasLostRequest || b.mayBeWritten
	if ctx.Err() != nil {
		return false
	}
	switch {
	case failure.isTransient():
		s.lastError = failure
		s.producer.count(Counters{Retries: 1})
		s.retries.pause(ctx, failure)
	case failure.Is(ErrInUse) && b.hasHeaders:
		s.batches = slices.Replace(s.batches, 0, 1, b.giveUpHeaders(failure)...)
	case failure.Is(ErrInvalidArgument) && b.layout != nil && wasUpgraded:
		// A node of release 0.4 finds encoded records malformed, so the next attempt asks.
	default:
		b.giveUp(failure)
	}
	return false
}

func (s *sender) nextForStream(inFlight int) *batch {
	b := s.batchAt(inFlight, inFlight != 1)
	switch {
	case b == nil || len(b.records) == 0 || b.records[len(b.records)-1].number-s.oldestNumber() >= numberWindow:
		return nil
	// A record that is too large, or has headers too early, would fail the whole call.
	case b.bytes > streamedBytesMax || b.hasHeaders && !s.isUpgraded:
		return nil
	// Predecessors keep the order only among batches of one layout, whose shards are open.
	case b.layout != nil && b.layout.isStale || b.layout != s.batches[0].layout:
		return nil
	}
	return b
}

// sendMany returns once nothing is in flight. After a failure, it sends no more.
func (s *sender) sendMany(ctx context.Context) {
	if s.nextForStream(0) == nil || s.isTimeToAsk() && s.ask(ctx) != nil {
		return
	}
	call, failure := s.openStream(ctx)
	if failure != nil {
		return
	}
	requests, responses := s.pipeline(call)
	defer call.end(nil)
	defer close(requests)
	var inFlight []*batch
	earlier := newPredecessors()
	limit := 1 // Until this call's node has said that it keeps the order.
	for endsAt, hasFailed := time.Now().Add(putCallLife), false; ; {
		for !hasFailed && len(inFlight) < limit && time.Now().Before(endsAt) {
			b := s.nextForStream(len(inFlight))
			if b == nil {
				break
			}
			inFlight = append(inFlight, b)
			requests <- s.finishConcurrently(s.newRequest(b, earlier))
		}
		if len(inFlight) == 0 {
			return
		}
		select {
		case <-s.producer.wake:
		case response, isOpen := <-responses:
			if !isOpen {
				s.hasLostRequest = true
				for _, b := range inFlight {
					b.mayBeWritten = true
				}
				return
			}
			if response.EnforcesOrder {
				limit = inFlightMax
			}
			failure := s.settle(inFlight[0], response)
			// Without an earlier failure, the layout has a closed shard.
			if failure != nil && !hasFailed && failure.Reason == outOfOrder {
				s.forgetLayout(inFlight[0].layout)
			}
			inFlight, hasFailed = inFlight[1:], hasFailed || failure != nil
		}
	}
}

// finishConcurrently lets the requests in flight be compressed on several cores.
func (s *sender) finishConcurrently(r *request) <-chan *request {
	finished, isUpgraded := make(chan *request, 1), s.isUpgraded
	go func() {
		r.finish(isUpgraded, s.compressor)
		finished <- r
	}()
	return finished
}

// pipeline sends and receives on goroutines of its own, because a send can block.
// It closes the responses when the call breaks.
func (s *sender) pipeline(call *stream) (chan<- <-chan *request, <-chan *pb.PutRecordsResponse) {
	requests := make(chan (<-chan *request), inFlightMax)
	responses := make(chan *pb.PutRecordsResponse, inFlightMax)
	expected := make(chan int, inFlightMax)
	go func() {
		defer close(expected)
		for finished := range requests {
			request := <-finished
			expected <- proto.Size(request.message)
			if request.send(call) != nil {
				return // The receiver gets the error.
			}
		}
	}()
	go func() {
		defer close(responses)
		for bytes := range expected {
			response := new(pb.PutRecordsResponse)
			if s.uploads.await(call, response, bytes) != nil {
				return
			}
			responses <- response
		}
	}()
	return requests, responses
}
