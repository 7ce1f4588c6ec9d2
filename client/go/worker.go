package trireme

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

const heartbeatPeriodMax = 2 * time.Second

// worker keeps its membership in a group, and starts and stops its leases
// (docs/guides/grpc.md#write-a-consumer-group-worker).
type worker struct {
	client      *Client
	options     ConsumerOptions
	batchLength int
	handle      func(context.Context, []Record) error
	beatNow     chan struct{}
	// working ends when the worker begins to stop, and alive when it has stopped.
	working, alive context.Context
	stop           context.CancelFunc
	running        sync.WaitGroup // The goroutines of the leases.
	checkpointing  sync.Mutex     // A checkpoint must not move backward.
	term           atomic.Pointer[term]

	// Of the goroutine that sends the heartbeats.
	joinRequest    *pb.JoinConsumerGroupRequest
	leaseDuration  time.Duration
	handOffTimeout time.Duration
	lapsed         []*lease // Dropped since the last response, which may have kept them.

	mu         sync.Mutex
	identity   *pb.WorkerHandle // Nil while it is not a member.
	leases     map[string]*lease
	ending     map[string]chan struct{} // Closed when a shard's newest goroutine ends.
	isStopping bool
	failure    error
}

// term is the time for which the last heartbeat has renewed the leases.
type term struct {
	validUntil time.Time
	renewed    chan struct{} // It is closed when the next term begins.
}

// isValid also reads the wall clock, which counts the time for which the machine
// is suspended.
func (t *term) isValid() bool {
	now := time.Now()
	return now.Before(t.validUntil) && now.Round(0).Before(t.validUntil)
}

func (w *worker) run(ctx context.Context) error {
	w.term.Store(&term{renewed: make(chan struct{})})
	if failure := w.join(ctx); failure != nil {
		return failure
	}
	var end context.CancelFunc
	w.alive, end = context.WithCancel(context.WithoutCancel(ctx))
	w.working, w.stop = context.WithCancel(ctx)
	var upkeep sync.WaitGroup
	upkeep.Go(w.beat)
	upkeep.Go(w.checkpointRegularly)

	<-w.working.Done()
	w.mu.Lock()
	w.isStopping = true
	w.mu.Unlock()
	// The heartbeats continue while the handlers finish.
	w.running.Wait()
	end()
	upkeep.Wait()

	// After this time, the group has dropped the worker anyway.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.leaseDuration)
	defer cancel()
	failure := w.checkpoint(ctx, w.held())
	if failure == nil && w.identity != nil {
		w.leave(ctx)
	}
	if w.failure != nil {
		return w.failure
	}
	return asError(failure)
}

func (w *worker) leave(ctx context.Context) {
	failure := w.client.call(ctx, true, pb.ConsumerGroups_LeaveConsumerGroup_FullMethodName,
		&pb.LeaveConsumerGroupRequest{Worker: w.identity}, &pb.LeaveConsumerGroupResponse{})
	if failure != nil {
		w.client.config.Logger.Warn("trireme: cannot leave the group",
			"worker", w.options.WorkerID, "error", failure)
	}
}

func (w *worker) fail(err error) {
	w.mu.Lock()
	if w.failure == nil {
		w.failure = err
	}
	w.mu.Unlock()
	w.stop()
}

func (w *worker) held() []*lease {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Values(w.leases))
}

func (w *worker) join(ctx context.Context) *Error {
	var joined pb.JoinConsumerGroupResponse
	method := pb.ConsumerGroups_JoinConsumerGroup_FullMethodName
	if failure := w.client.call(ctx, true, method, w.joinRequest, &joined); failure != nil {
		return failure
	}
	// A group that has been deleted must not begin again.
	w.joinRequest.ExistingOnly = true
	w.leaseDuration = time.Duration(joined.Settings.GetLeaseDurationMs()) * time.Millisecond
	w.handOffTimeout = time.Duration(joined.Settings.GetHandOffTimeoutMs()) * time.Millisecond
	w.mu.Lock()
	defer w.mu.Unlock()
	w.identity = joined.Worker
	return nil
}

func (w *worker) loseAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.identity = nil
	for _, l := range w.leases {
		w.dropLocked(l)
	}
}

func (w *worker) beat() {
	retries := w.client.newRetries("the heartbeat of worker " + w.options.WorkerID)
	for w.alive.Err() == nil {
		var failure *Error
		if w.identity == nil {
			if w.working.Err() != nil {
				return
			}
			failure = w.join(w.alive)
		}
		if failure == nil {
			failure = w.sendHeartbeat()
		}
		switch {
		case failure == nil:
			retries.reset()
			w.waitForNextBeat()
			continue
		case failure.Reason == "WorkerExpiredException":
			w.loseAll()
		case failure.Is(ErrInUse): // A join gets it until the deletion of the stream has ended.
		case !failure.isTransient():
			w.fail(failure)
			w.loseAll()
			return
		}
		w.dropLapsed()
		retries.pause(w.alive, failure)
	}
}

func (w *worker) waitForNextBeat() {
	pause := min(w.leaseDuration/5, heartbeatPeriodMax)
	if len(w.held()) == 0 {
		pause /= 4 // The first responses of a new worker are empty.
	}
	select {
	case <-time.After(pause):
	case <-w.beatNow:
	case <-w.alive.Done():
	}
}

func (w *worker) sendHeartbeat() *Error {
	request := &pb.HeartbeatRequest{Worker: w.identity, Draining: w.working.Err() != nil}
	for _, l := range w.held() {
		request.Leases = append(request.Leases, l.reference())
	}
	var response pb.HeartbeatResponse
	sent := time.Now()
	failure := w.client.attempt(w.alive, min(w.leaseDuration/3, firstAttemptTimeout),
		pb.ConsumerGroups_Heartbeat_FullMethodName, request, &response)
	if failure != nil {
		return failure
	}
	counters := map[string]uint64{}
	for _, granted := range response.Leases {
		counters[granted.ShardId] = granted.LeaseCounter
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, l := range w.leases {
		if counter, isListed := counters[id]; !isListed || counter != l.counter {
			w.dropLocked(l)
		}
	}
	close(w.term.Swap(&term{sent.Add(w.leaseDuration), make(chan struct{})}).renewed)
	for _, granted := range response.Leases {
		// Without details, it has ended since the heartbeat was sent.
		if w.leases[granted.ShardId] == nil && granted.Details != nil && !w.isStopping {
			w.startLocked(granted)
		}
		if l := w.leases[granted.ShardId]; l != nil && granted.HandOff && l.reading.Err() == nil {
			l.revoke(errHandOff)
			time.AfterFunc(time.Until(sent.Add(w.handOffTimeout)), func() { w.drop(l) })
		}
	}
	w.lapsed = nil
	return nil
}

// dropLapsed ends the contexts of handlers that outlast their leases.
func (w *worker) dropLapsed() {
	if w.term.Load().isValid() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.leases {
		if _, isHandling := l.progress(); isHandling {
			w.dropLocked(l)
			w.lapsed = append(w.lapsed, l)
		}
	}
}

func (w *worker) drop(l *lease) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dropLocked(l)
}

func (w *worker) dropLocked(l *lease) {
	if w.leases[l.shardID] == l {
		delete(w.leases, l.shardID)
	}
	l.lose(newError("LeaseLostException", "this worker no longer holds the lease on "+l.shardID))
}

func (w *worker) startLocked(granted *pb.WorkerLease) {
	l := newLease(w, granted)
	w.leases[l.shardID] = l
	// A checkpoint of the lapsed lease may still be on its way.
	for _, old := range w.lapsed {
		processed, _ := old.progress()
		if old.shardID == l.shardID && old.counter == l.counter && processed.isAfter(l.done) {
			l.done, l.processed = processed, processed
		}
	}
	// The handler of a lost lease on the same shard may still be running.
	before, ended := w.ending[l.shardID], make(chan struct{})
	w.ending[l.shardID] = ended
	w.running.Go(func() {
		if before != nil {
			<-before
		}
		l.run()
		close(ended)
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.ending[l.shardID] == ended {
			delete(w.ending, l.shardID)
		}
	})
}
