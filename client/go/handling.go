package trireme

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

const (
	pendingOutputBytesMax = 16 << 20
	// A report can have 16 MiB, and has the shards' positions too.
	reportedOutputBytesMax = 14 << 20
	outputOverheadBytes    = 200

	// A handler that is this quick makes no system call, and the clock would slow it down.
	quickRecord      = 500 * time.Nanosecond
	quickRecordCount = 16
)

var errSplit = errors.New("the batch must be handled one record at a time")

// fence tells a lease's goroutine for how long it may handle records without the mutex.
type fence struct {
	until, checkedAt time.Time
	stride, left     int // The records between two looks at the clock.
}

// renewFence needs the reader's mutex, and reports whether the lease is valid.
func (l *Lease) renewFence() bool {
	clock := &l.reader.clock
	left := min(clock.until(l.reader.validUntil), time.Second) // The metrics are that recent.
	l.fence = fence{until: clock.readAt.Add(left), checkedAt: clock.readAt, stride: 1, left: 1}
	return left > 0
}

func (f *fence) allowsNext() bool {
	if f.left--; f.left >= 0 {
		return true
	}
	now, stride := time.Now(), 1
	if now.Sub(f.checkedAt) < time.Duration(f.stride)*quickRecord {
		stride = quickRecordCount
	}
	f.checkedAt, f.stride, f.left = now, stride, stride-1
	// Only the wall clock counts the time for which the machine is suspended.
	return now.Before(f.until) && now.Round(0).Before(f.until)
}

// process handles the batch's records that are after a position.
func (l *Lease) process(batch *pb.ConsumeBatch, after string) error {
	l.lagMs.Store(batch.MillisBehindLatest)
	if batch.SkippedExpiredRecords {
		report := func() error { l.reader.reportSkip(l.shardID); return nil }
		if err := l.busy(l.reading, nil, report); err != nil {
			return err
		}
	}
	if batch.FilteredCount > 0 {
		l.reader.count(l, Event{Counters: Counters{Filtered: int64(batch.FilteredCount)}})
	}
	return l.unpackBatch(batch, after, func(records []Record) error {
		if !l.reader.isBatched { // The handler gets copies.
			defer recycle(records)
		}
		return l.deliver(records)
	})
}

func (l *Lease) deliver(records []Record) error {
	for isWhole := l.reader.isBatched; len(records) > 0; {
		step, ends := 1, records
		if isWhole { // The handler may change the records.
			step, ends = len(records), slices.Clone(records[len(records)-1:])
		}
		var event Event
		err := l.busy(l.reading, ends, func() error {
			defer func(began time.Time) { event.Duration = time.Since(began) }(time.Now())
			for done := int32(1); len(records) > 0 && l.fence.allowsNext(); done++ {
				if l.reading.Err() != nil {
					return errInterrupted
				}
				size := 0
				for i := range step {
					size += len(records[i].Data)
				}
				if err := l.handle(records[:step], &event.Counters); err != nil {
					return err
				}
				l.done.Store(done)
				records, event.Records, event.Bytes = records[step:], event.Records+int64(step), event.Bytes+int64(size)
			}
			return nil
		})
		if l.reader.count(l, event); err == errSplit {
			isWhole = false
		} else if err != nil {
			return err
		}
	}
	return nil
}

// handle makes all attempts for one record or batch.
func (l *Lease) handle(records []Record, counters *Counters) error {
	r, o := l.reader, &l.reader.options
	for attempt := 1; ; attempt++ {
		given := records
		if o.MaxAttempts > 1 || o.DeadLetterStream != "" {
			given = cloneRecords(records) // They may be needed again, and unchanged.
		}
		messages, err := r.handle(l.owned, given)
		if err == nil && len(messages) == 0 {
			return nil
		}
		if err == nil {
			if err = checkOutputs(messages); err == nil {
				return l.emit(&records[0], messages, nil, 0, &counters.Outputs)
			}
		}
		if l.owned.Err() != nil {
			return errInterrupted
		}
		r.count(l, Event{Counters: Counters{Failures: 1}})
		switch {
		case attempt < o.MaxAttempts:
			l.warn("the handler has failed, so retrying", "attempt", attempt, "error", err)
			if !l.pause(o.RetryBackoff << min(attempt-1, 6)) {
				return errInterrupted
			}
		case o.DeadLetterStream == "":
			return err
		case r.working.Err() != nil: // The shutdown may be why it has failed.
			return errInterrupted
		case len(records) > 1:
			return errSplit
		default:
			dead := &records[0]
			l.warn("writing a record to the dead-letter stream", "position", dead.Position(), "error", err)
			return l.emit(dead, []Message{{Data: dead.Data, Headers: dead.Headers}}, err, attempt, &counters.DeadLetters)
		}
	}
}

// pause reports whether another attempt may follow.
func (l *Lease) pause(length time.Duration) bool {
	select {
	case <-time.After(length):
	case <-l.reading.Done():
	}
	l.reader.mu.Lock()
	defer l.reader.mu.Unlock()
	return l.reader.await(l.reading, l.renewFence) && l.reading.Err() == nil
}

func checkOutputs(messages []Message) error {
	for i := range messages {
		if failure := messages[i].check(); failure != nil {
			return failure
		}
	}
	return nil
}

// emit passes the record together with its outputs, which are a dead letter if it has failed.
func (l *Lease) emit(record *Record, messages []Message, failure error, attempts int, count *int64) error {
	key := strings.ToValidUTF8(cmp.Or(record.Key, record.SequenceNumber), "\uFFFD")
	outputs, size := make([]pb.Output, len(messages)), 0
	for i, m := range messages {
		output := &outputs[i]
		output.SequenceNumber, output.SubSequenceNumber = record.SequenceNumber, record.SubSequenceNumber
		output.PartitionKey, output.Data, output.Headers = cmp.Or(m.Key, key), bytes.Clone(m.Data), headerMessages(m.Headers)
		if m.HashKey != nil {
			output.ExplicitHashKey = m.HashKey.String()
		}
		if failure != nil {
			output.Error, output.Attempts = new(strings.ToValidUTF8(failure.Error(), "\uFFFD")), uint32(attempts)
		}
		size += m.contentBytes() + len(key) + len(output.GetError()) + outputOverheadBytes + 8*len(m.Headers)
	}
	if size > reportedOutputBytesMax {
		return invalid("the outputs of the record at %s have %d bytes; the limit is %d",
			record.Position(), size, reportedOutputBytesMax)
	}
	r := l.reader
	r.mu.Lock()
	defer r.mu.Unlock()
	hasRoom := func() bool {
		if l.isBusy = r.pendingBytes < pendingOutputBytesMax && r.unsentBytes+size <= reportedOutputBytesMax; !l.isBusy {
			signal(r.wake)
		}
		return l.isBusy
	}
	if !r.await(l.reading, hasRoom) || l.isReleased {
		return errInterrupted
	}
	for i := range outputs {
		l.outputs = append(l.outputs, &outputs[i])
	}
	r.unsentBytes, r.pendingBytes, *count = r.unsentBytes+size, r.pendingBytes+size, *count+int64(len(outputs))
	if failure != nil { // It must not become lastRecord, because the user will not mark it.
		l.settle()
		l.settled++
		l.advance(record.Position())
	}
	l.done.Add(1) // No report may have the outputs without their position.
	return nil
}

func cloneRecords(records []Record) []Record {
	records = slices.Clone(records)
	for i := range records {
		record := &records[i]
		record.Data, record.Headers = bytes.Clone(record.Data), slices.Clone(record.Headers)
		for j := range record.Headers {
			record.Headers[j].Value = bytes.Clone(record.Headers[j].Value)
		}
	}
	return records
}
