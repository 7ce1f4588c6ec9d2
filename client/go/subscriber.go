package trireme

import (
	"cmp"
	"context"
	"io"
	"maps"
	"time"
)

// SubscriberOptions has the optional settings of a [Subscriber].
type SubscriberOptions struct {
	ReaderOptions
	// Positions resumes where an earlier subscriber was.
	Positions map[string]string
}

// Subscriber reads all shards of a stream without a group, parents before their
// children. Only Close may be called concurrently.
type Subscriber struct {
	reader *reader
	ctx    context.Context
	cancel context.CancelCauseFunc
	pages  chan page
	page
	taken int // Next has returned so many of the page's records.
}

// page is records of one shard. The reader counts them as processed once Next has the page.
type page struct {
	lease   *Lease
	records []Record
	lag     time.Duration
}

// Subscribe returns a subscriber that you must close. ctx limits only this call.
// The options may be nil.
func (c *Client) Subscribe(ctx context.Context, stream string, options *SubscriberOptions) (*Subscriber, error) {
	options = cmp.Or(options, &SubscriberOptions{})
	r := &reader{client: c, isBatched: true, open: options.message(stream)}
	r.options.ReaderOptions, r.open.Positions = options.ReaderOptions, options.Positions
	s := &Subscriber{reader: r, pages: make(chan page)}
	r.handle = func(ctx context.Context, records []Record) ([]Message, error) {
		select {
		case s.pages <- page{LeaseOf(ctx), records, LeaseOf(ctx).Lag()}:
			return nil, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if err := r.start(ctx, context.Background()); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	go func() { s.cancel(cmp.Or(r.finish(), io.EOF)) }()
	return s, nil
}

// Next waits for the next record. After an error of ctx, you can call it again. It
// returns [io.EOF] at the end that Until or UntilEnd sets.
func (s *Subscriber) Next(ctx context.Context) (Record, error) {
	if ctx.Err() != nil || s.ctx.Err() != nil && context.Cause(s.ctx) != io.EOF {
		return Record{}, cmp.Or(ctx.Err(), context.Cause(s.ctx))
	}
	if s.taken == len(s.records) {
		recycle(s.records)
		s.records, s.taken = nil, 0
		select {
		case s.page = <-s.pages:
			// The lease's goroutine may not have done this by the next call of Positions.
			s.reader.mu.Lock()
			s.lease.position = max(s.lease.position, s.records[len(s.records)-1].Position())
			s.lease.hasChanged = true
			s.reader.mu.Unlock()
		case <-s.ctx.Done():
			return Record{}, context.Cause(s.ctx)
		case <-ctx.Done():
			return Record{}, ctx.Err()
		}
	}
	s.taken++
	return s.records[s.taken-1], nil
}

// Lag returns how far the last record's batch was behind its shard's newest record.
func (s *Subscriber) Lag() time.Duration { return s.lag }

// Positions returns where to resume after the records that Next has returned.
func (s *Subscriber) Positions() map[string]string {
	s.reader.mu.Lock()
	defer s.reader.mu.Unlock()
	all := map[string]string{}
	maps.Copy(all, s.reader.open.Positions)
	for id, l := range s.reader.leases {
		if l.position != "" {
			all[id] = l.position
		}
	}
	if s.taken < len(s.records) {
		all[s.lease.shardID] = s.records[s.taken-1].Position()
	}
	return all
}

// Close ends the subscription.
func (s *Subscriber) Close() {
	s.cancel(closed("subscriber"))
	s.reader.abort()
}
