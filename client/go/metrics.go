package trireme

import (
	"sync"
	"time"
)

// Metrics counts what the readers or producers do that have it in their options. Its zero
// value is ready, and any number of goroutines can use it.
type Metrics struct {
	// OnEvent is called for each change of the counters, concurrently. It must be quick,
	// and must not call the reader or producer.
	OnEvent func(Event)

	mu       sync.Mutex
	counters Counters
	leases   map[*Lease]bool
}

// Counters only increase.
type Counters struct {
	Records int64 // The records that were processed, or that a producer has stored.
	Bytes   int64 // Their data. A producer also counts their keys and headers.
	// The attempts of a handler that have failed, or the records that a producer has given up.
	Failures int64
	Retries  int64 // The calls that have failed and were made again.

	Filtered    int64 // The records that the filter has left out.
	Outputs     int64 // The messages that a relay's handler has returned.
	DeadLetters int64
	LeasesLost  int64
	Stalls      int64 // The warnings of a stalled handler.
	Gaps        int64 // How often records had expired before they were read.
}

// Event is what a batch or an incident has added to the counters.
type Event struct {
	Counters
	Stream  string
	ShardID string // Empty for a producer, and for Retries.
	// With a reader's Records, the lag of their batch and the time in the handler.
	Lag, Duration time.Duration
}

// Snapshot is the state of a [Metrics].
type Snapshot struct {
	Counters
	Shards int           // The shards that are being read.
	Lag    time.Duration // The largest lag of their latest batches.
}

// Snapshot returns the current values.
func (m *Metrics) Snapshot() Snapshot {
	m.mu.Lock()
	defer m.mu.Unlock()
	snapshot := Snapshot{Counters: m.counters, Shards: len(m.leases)}
	for l := range m.leases {
		snapshot.Lag = max(snapshot.Lag, l.Lag())
	}
	return snapshot
}

func (m *Metrics) add(e Event) {
	if m == nil || e.Counters == (Counters{}) {
		return
	}
	m.mu.Lock()
	c := m.counters
	m.counters = Counters{
		c.Records + e.Records, c.Bytes + e.Bytes, c.Failures + e.Failures, c.Retries + e.Retries,
		c.Filtered + e.Filtered, c.Outputs + e.Outputs, c.DeadLetters + e.DeadLetters,
		c.LeasesLost + e.LeasesLost, c.Stalls + e.Stalls, c.Gaps + e.Gaps,
	}
	m.mu.Unlock()
	if m.OnEvent != nil {
		m.OnEvent(e)
	}
}

// track includes the lease in the snapshots until its result is called.
func (m *Metrics) track(l *Lease) (untrack func()) {
	if m == nil {
		return func() {}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.leases == nil {
		m.leases = map[*Lease]bool{}
	}
	m.leases[l] = true
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.leases, l)
	}
}
