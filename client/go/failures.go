package trireme

import (
	"bytes"
	"context"
	"runtime"
	"strconv"
)

// handlerKey is the key of a context value that identifies the handler of a lease.
type handlerKey struct{}

type handlerID struct{ _ byte } // With a size, so that each has its own address.

func withHandlerID(ctx context.Context) context.Context {
	return context.WithValue(ctx, handlerKey{}, new(handlerID))
}

// caller is who puts or flushes.
type caller struct {
	goroutine uint64
	handler   *handlerID // Nil unless the context comes from Consume.
}

func callerOf(ctx context.Context) caller {
	handler, _ := ctx.Value(handlerKey{}).(*handlerID)
	return caller{thisGoroutine(), handler}
}

// goroutineID is never reused, but takes microseconds.
func goroutineID() uint64 {
	var trace [40]byte // It begins with "goroutine 7 ".
	id, _ := strconv.ParseUint(string(bytes.Fields(trace[:runtime.Stack(trace[:], false)])[1]), 10, 64)
	return id
}

// accountID has either a goroutine or a handler.
type accountID struct {
	caller
	// The failures are also in a handler's account. The goroutine's own flush must
	// fail even if another goroutine of that handler has been told.
	isCopy bool
}

// account has the failures that a caller has not been told of.
type account struct {
	reported, unreported DeliveryError // The former, to other callers.
	reportedTo           uint64        // A goroutineID, or 0 if there were several.
}

// ledger has the failed records of a producer, and who has been told of them
// (docs/internals/client-libraries.md#who-is-told-of-a-failure).
type ledger struct {
	accounts   map[accountID]*account
	unreported DeliveryError
	flushes    map[*DeliveryError]struct{}
}

func newLedger() ledger {
	return ledger{accounts: map[accountID]*account{}, flushes: map[*DeliveryError]struct{}{}}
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
	for _, id := range ids {
		if l.accounts[id] == nil {
			l.accounts[id] = &account{}
		}
		l.accounts[id].unreported.add(failures)
	}
	l.unreported.add(failures)
	for flush := range l.flushes {
		flush.add(failures)
	}
}

func (l *ledger) reportedToOthers(id accountID) DeliveryError {
	if own := l.accounts[id]; own != nil {
		return own.reported
	}
	return DeliveryError{}
}

// beginFlush returns the failures to report, and adds to them until endFlush.
func (l *ledger) beginFlush(by caller) *DeliveryError {
	ofGoroutine, ofHandler, copied := by.accountIDs()
	flush := l.reportedToOthers(ofHandler)
	if own := l.reportedToOthers(copied); own.Count > flush.Count {
		flush = own
	}
	flush.add(l.reportedToOthers(ofGoroutine))
	flush.add(l.unreported)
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
	if l.unreported.Count == 0 {
		return
	}
	l.unreported = DeliveryError{}
	reporter := goroutineID()
	for _, other := range l.accounts {
		if other.unreported.Count == 0 {
			continue
		}
		if other.reported.Count == 0 {
			other.reportedTo = reporter
		} else if other.reportedTo != reporter {
			other.reportedTo = 0
		}
		other.reported.add(other.unreported)
		other.unreported = DeliveryError{}
	}
}

// remaining returns the failures that neither their caller nor this goroutine has
// been told of.
func (l *ledger) remaining() *DeliveryError {
	var failures DeliveryError
	if len(l.accounts) > 0 {
		self := goroutineID()
		for id, one := range l.accounts {
			if !id.isCopy && one.reportedTo != self {
				failures.add(one.reported)
			}
		}
	}
	failures.add(l.unreported)
	return &failures
}

func (e *DeliveryError) orNil() error {
	if e.Count == 0 {
		return nil
	}
	return e
}
