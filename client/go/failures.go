package trireme

import (
	"cmp"
	"context"
	"time"
)

// For this long, a failure may be that of a put which another goroutine has delegated.
const delegationTime = 10 * time.Minute

// caller is who puts or flushes.
type caller struct {
	goroutine uint64
	handler   *Lease // Nil unless the context comes from Consume.
}

func callerOf(ctx context.Context) caller { return caller{thisGoroutine(), LeaseOf(ctx)} }

// accountID has either a goroutine or a handler.
type accountID struct {
	caller
	// The failures are also in a handler's account. The goroutine's own flush must
	// fail even if another goroutine of that handler has been told.
	isCopy bool
}

// account has the failures that a caller has not been told of.
type account struct {
	DeliveryError
	tick uint64 // Of the newest, as is the time.
	time time.Time
}

// ledger has the failed records of a producer, and who has been told of them
// (docs/internals/client-libraries.md#who-is-told-of-a-failure).
type ledger struct {
	accounts map[accountID]*account
	flushes  map[*DeliveryError]struct{}
	tick     uint64 // It counts the calls of add.
	// Up to which tick anybody has been told, and each goroutine.
	reportedUntil uint64
	toldUntil     map[uint64]uint64
}

func newLedger() ledger {
	return ledger{
		accounts:  map[accountID]*account{},
		flushes:   map[*DeliveryError]struct{}{},
		toldUntil: map[uint64]uint64{},
	}
}

func (c caller) accountIDs() (ofGoroutine, ofHandler, copied accountID) {
	goroutine := caller{goroutine: c.goroutine}
	return accountID{goroutine, false}, accountID{caller{handler: c.handler}, false}, accountID{goroutine, true}
}

func (l *ledger) add(by caller, failures DeliveryError) {
	ofGoroutine, ofHandler, copied := by.accountIDs()
	ids := []accountID{ofGoroutine}
	if by.handler != nil {
		ids = []accountID{ofHandler, copied}
	}
	l.tick++
	for _, id := range ids {
		one := cmp.Or(l.accounts[id], &account{})
		one.add(failures)
		one.tick, one.time = l.tick, time.Now()
		l.accounts[id] = one
	}
	for flush := range l.flushes {
		flush.add(failures)
	}
}

// beginFlush returns the failures to report, and adds to them until endFlush.
func (l *ledger) beginFlush(by caller) *DeliveryError {
	ofGoroutine, ofHandler, copied := by.accountIDs()
	var flush DeliveryError
	for id, one := range l.accounts {
		isOwn := id == ofGoroutine || id == ofHandler
		isNews := !id.isCopy && one.tick > l.toldUntil[by.goroutine]
		if isOwn || isNews && (one.tick > l.reportedUntil || time.Since(one.time) < delegationTime) {
			flush.add(one.DeliveryError)
		}
	}
	if own := l.accounts[copied]; own != nil && own.Count > flush.Count {
		flush = own.DeliveryError
	}
	l.flushes[&flush] = struct{}{}
	return &flush
}

func (l *ledger) endFlush(by caller, flush *DeliveryError, isReported bool) {
	delete(l.flushes, flush)
	if !isReported || flush.Count == 0 {
		return
	}
	ofGoroutine, ofHandler, copied := by.accountIDs()
	delete(l.accounts, ofGoroutine)
	delete(l.accounts, ofHandler)
	delete(l.accounts, copied)
	l.reportedUntil, l.toldUntil[by.goroutine] = l.tick, l.tick
	if len(l.accounts) == 0 {
		clear(l.toldUntil)
	}
}

// remaining returns the failures that neither their caller nor this goroutine has
// been told of.
func (l *ledger) remaining() *DeliveryError {
	var failures DeliveryError
	toldUntil := l.toldUntil[thisGoroutine()]
	for id, one := range l.accounts {
		if !id.isCopy && one.tick > toldUntil {
			failures.add(one.DeliveryError)
		}
	}
	return &failures
}

func (e *DeliveryError) orNil() error {
	if e.Count == 0 {
		return nil
	}
	return e
}
