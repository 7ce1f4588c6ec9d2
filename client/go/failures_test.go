package trireme

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"
)

// failing returns a producer whose records all fail soon, and a function that puts
// one and waits for that.
func failing(t *testing.T) (*Producer, func(context.Context)) {
	client, err := NewClient(Config{Endpoints: []string{"127.0.0.1:1"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	p := client.NewProducer("s", &ProducerOptions{DeliveryTimeout: time.Millisecond})
	return p, func(ctx context.Context) {
		if err := p.Put(ctx, Message{}, nil); err != nil {
			t.Error(err)
		}
		p.mu.Lock()
		newest := p.newestLocked()
		p.mu.Unlock()
		newest.wait(ctx)
	}
}

// goroutine returns a function that runs its argument on one other goroutine.
func goroutine(t *testing.T) func(func()) {
	work := make(chan func())
	t.Cleanup(func() { close(work) })
	go func() {
		for run := range work {
			run()
		}
	}()
	return func(run func()) {
		work <- run
		work <- func() {}
	}
}

func expectFailures(t *testing.T, err error, count int) {
	t.Helper()
	failed, _ := errors.AsType[*DeliveryError](err)
	if (err == nil) != (count == 0) || count > 0 && (failed == nil || failed.Count != count) {
		t.Errorf("got %v, want %d failures", err, count)
	}
}

func TestAGoroutineIsToldOnceThoughAnotherWasToldBefore(t *testing.T) {
	p, put := failing(t)
	ctx, other := t.Context(), goroutine(t)
	put(ctx)
	other(func() { expectFailures(t, p.Flush(ctx), 1) })
	other(func() { expectFailures(t, p.Flush(ctx), 0) })
	put(ctx)
	expectFailures(t, p.Flush(ctx), 2)
	expectFailures(t, p.Flush(ctx), 0)
	expectFailures(t, p.Close(ctx), 0)
}

func TestAHandlerIsToldOfItsGoroutinesFailuresAndSoIsEachOfThem(t *testing.T) {
	p, put := failing(t)
	handler, otherHandler := context.WithValue(t.Context(), leaseKey{}, new(Lease)), context.WithValue(t.Context(), leaseKey{}, new(Lease))
	first, second, other := goroutine(t), goroutine(t), goroutine(t)
	first(func() { put(handler) })
	second(func() { put(handler) })
	other(func() { expectFailures(t, p.Flush(otherHandler), 2) })
	expectFailures(t, p.Flush(handler), 2)
	expectFailures(t, p.Flush(handler), 0)
	first(func() { expectFailures(t, p.Flush(handler), 1) })
	expectFailures(t, p.Close(t.Context()), 0)
}

func TestAGoroutineIsToldOfAPutThatItMayHaveDelegated(t *testing.T) {
	p, put := failing(t)
	ctx, helper, third, late := t.Context(), goroutine(t), goroutine(t), goroutine(t)
	helper(func() { put(ctx) })
	third(func() { expectFailures(t, p.Flush(ctx), 1) })
	expectFailures(t, p.Flush(ctx), 1)
	expectFailures(t, p.Flush(ctx), 0)
	for _, one := range p.failures.accounts {
		one.time = one.time.Add(-delegationTime)
	}
	late(func() { expectFailures(t, p.Flush(ctx), 0) })
	expectFailures(t, p.Close(ctx), 0)
}

func TestEachCloseReportsWhatOnlyAThirdGoroutineWasTold(t *testing.T) {
	p, put := failing(t)
	ctx, putter, third := t.Context(), goroutine(t), goroutine(t)
	putter(func() { put(ctx) })
	third(func() { expectFailures(t, p.Flush(ctx), 1) })
	expectFailures(t, p.client.Close(), 1)
	expectFailures(t, p.Close(ctx), 1)
	third(func() { expectFailures(t, p.Close(ctx), 0) })
}

func TestAFlushThatStopsWaitingTellsNobody(t *testing.T) {
	l, by := newLedger(), callerOf(t.Context())
	flush := l.beginFlush(by)
	l.add(by, DeliveryError{1, ErrUnavailable})
	l.endFlush(by, flush, false)
	expectFailures(t, l.beginFlush(by).orNil(), 1)
}

func TestRunningGoroutinesDiffer(t *testing.T) {
	var ids sync.Map
	for range 100 {
		goroutine(t)(func() {
			if _, isTaken := ids.LoadOrStore(thisGoroutine(), nil); isTaken {
				t.Error("two goroutines have the same identity")
			}
		})
	}
}

func BenchmarkCallerOf(b *testing.B) {
	for b.Loop() {
		callerOf(b.Context())
	}
}
