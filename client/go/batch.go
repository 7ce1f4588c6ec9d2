package trireme

import (
	"time"

	pb "trireme.dev/trireme/triremev1"
)

// batch is the records of one PutRecords request. Once it is sealed, only the
// sender uses it.
type batch struct {
	entries   []*pb.PutRecordsEntry // Those that are not settled yet.
	callbacks []Callback            // One for each entry.
	size      int
	created   time.Time
	isSealed  bool
	done      chan struct{} // It is closed when all callbacks have returned.

	mayBeWritten bool // An attempt had an unknown outcome.
	failures     DeliveryError
}

func isRetried(code string) bool {
	switch code {
	case "InternalFailure", "LimitExceededException", "OutOfOrderProducerNumberException",
		"ProvisionedThroughputExceededException":
		return true
	}
	return false
}

// settle keeps the records that must be sent again, and returns the first reason.
func (b *batch) settle(response *pb.PutRecordsResponse) (first *Error) {
	if len(response.Records) != len(b.entries) {
		b.mayBeWritten = true
		return unknown("a response has the wrong number of results")
	}
	var entries []*pb.PutRecordsEntry
	var callbacks []Callback
	for i, result := range response.Records {
		callback := b.callbacks[i]
		if result.ErrorCode == "" {
			if callback != nil {
				callback(PutResult{result.ShardId, result.SequenceNumber}, nil)
			}
			continue
		}
		failure := newError(result.ErrorCode, result.ErrorMessage)
		b.mayBeWritten = b.mayBeWritten || failure.isUnknown()
		if !isRetried(result.ErrorCode) {
			b.fail(callback, failure)
			continue
		}
		entries, callbacks = append(entries, b.entries[i]), append(callbacks, callback)
		if first == nil {
			first, failure.canRetry = failure, true
		}
	}
	b.entries, b.callbacks = entries, callbacks
	return first
}

func (b *batch) giveUp(failure *Error) {
	for _, callback := range b.callbacks {
		b.fail(callback, failure)
	}
	b.entries, b.callbacks = nil, nil
}

func (b *batch) fail(callback Callback, failure *Error) {
	if b.mayBeWritten && !failure.isUnknown() {
		failure = unknown("an attempt may have written the record, and then: %v", failure)
	}
	b.failures.add(DeliveryError{1, failure})
	if callback != nil {
		callback(PutResult{}, failure)
	}
}

func (e *DeliveryError) add(more DeliveryError) {
	if e.Count == 0 {
		e.First = more.First
	}
	e.Count += more.Count
}
