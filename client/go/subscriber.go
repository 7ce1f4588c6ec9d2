package trireme

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

// A saved position is one of these, or that of a record.
const (
	shardEnd = "end"
	// A restore can open a shard again, so this is followed by its ending sequence
	// number, or else by the position from which to find its end again.
	endPrefix  = "end:"
	timePrefix = "time:"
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
	client  *Client
	stream  string
	options SubscriberOptions
	ctx     context.Context
	cancel  context.CancelCauseFunc
	pages   chan page

	positions map[string]string // Those in passed override them.
	passed    map[string]position
	known     map[string]bool
	endings   map[string]string // Of the shards that were closed at the start.
	waiting   []waitingShard
	ready     []page
}

// page is records of a shard, or else a position in it, or else its end.
type page struct {
	shardID  string
	list     *recordList
	taken    int // Next has returned so many of the records.
	passed   position
	children []*pb.ChildShard
	isLatest bool // At its end: reading has started at Latest.
}

type waitingShard struct {
	reader  *shardReader
	parents []string
}

// Subscribe returns a subscriber that you must close. ctx limits only this call.
// The options may be nil.
func (c *Client) Subscribe(ctx context.Context, stream string, options *SubscriberOptions) (*Subscriber, error) {
	listed, err := c.listShards(ctx, stream)
	if err != nil {
		return nil, err
	}
	s := &Subscriber{
		client:    c,
		stream:    stream,
		options:   *cmp.Or(options, &SubscriberOptions{}),
		pages:     make(chan page),
		positions: map[string]string{},
		passed:    map[string]position{},
		known:     map[string]bool{},
		endings:   map[string]string{},
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	start := s.options.Start
	if len(s.options.Positions) > 0 {
		start = TrimHorizon()
	}
	// All records of a shard that comes later are newer than the start.
	s.options.Start = TrimHorizon()
	if err = s.addListed(listed.Shards, start); err == nil {
		s.reportMissingShards()
		err = s.begin(ctx, start.isLatest)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Subscriber) addListed(shards []*pb.Shard, start Start) error {
	for _, shard := range shards {
		id := shard.ShardId
		saved, isSaved := s.options.Positions[id]
		// Parents are listed first, and one that is not listed has expired.
		parents := slices.DeleteFunc([]string{shard.ParentShardId, shard.AdjacentParentShardId},
			func(parent string) bool { return !s.known[parent] })
		ending := shard.SequenceNumberRange.GetEndingSequenceNumber()
		s.endings[id] = ending
		saved, hasEnded := strings.CutPrefix(saved, endPrefix)
		wasFinished := saved == shardEnd || hasEnded && isDecimal(saved)
		if wasFinished && (ending == "" || hasEnded && saved != ending) {
			return invalid("the positions say that %s of %s has ended, but the stream has since been "+
				"restored from a backup or created again; start without Positions, at a time or "+
				"at TrimHorizon", id, s.stream)
		}
		if wasFinished || start.isLatest && ending != "" {
			s.known[id], s.positions[id] = true, endPrefix+ending
			continue
		}
		reader := s.add(id, shard.HashKeyRange, parents)
		reader.start = start
		text, isTime := strings.CutPrefix(saved, timePrefix)
		if ms, err := strconv.ParseInt(text, 10, 64); isTime && err == nil {
			reader.start = AtTime(time.UnixMilli(ms))
		} else if done, isValid := parsePosition(saved); isValid {
			reader.done, s.passed[id] = done, done
		} else if isSaved && (!hasEnded || saved != "") {
			return invalid("the position of %s is malformed: %q", id, saved)
		}
		if !reader.start.at.IsZero() {
			s.noteTime(id, reader.start.at)
		}
	}
	return nil
}

// reportMissingShards reports the unfinished shards that have expired, or were
// lost in a restore.
func (s *Subscriber) reportMissingShards() {
	for id, saved := range s.options.Positions {
		if !s.known[id] && !strings.HasPrefix(saved, shardEnd) {
			s.client.newShardReader(s.stream, id, nil, &s.options.ReaderOptions).reportSkip()
		}
	}
}

// noteTime keeps the position of a shard until it has one of a record.
func (s *Subscriber) noteTime(shardID string, start time.Time) {
	s.positions[shardID] = timePrefix + strconv.FormatInt(max(0, start.UnixMilli()), 10)
}

func (s *Subscriber) add(id string, hashKeys *pb.HashKeyRange, parents []string) *shardReader {
	reader := s.client.newShardReader(s.stream, id, hashKeys, &s.options.ReaderOptions)
	reader.deliver = func(list *recordList) error { return s.send(page{shardID: id, list: list}) }
	reader.pass = func(passed position) error { return s.send(page{shardID: id, passed: passed}) }
	s.known[id], s.waiting = true, append(s.waiting, waitingShard{reader, parents})
	return reader
}

// begin waits, for Latest, until records that are put afterwards are read.
func (s *Subscriber) begin(ctx context.Context, isLatest bool) error {
	ctx, cancel := s.client.withTimeout(ctx)
	defer cancel()
	open, heard := len(s.waiting), map[string]bool{}
	s.startReaders()
	for isLatest && len(heard) < open {
		if err := s.receive(ctx); err != nil {
			return err
		}
		newest := s.ready[len(s.ready)-1]
		switch {
		case heard[newest.shardID]:
		case newest.list != nil:
			s.noteTime(newest.shardID, newest.list.records[0].ArrivalTime)
		case newest.passed.number != "":
			s.passed[newest.shardID] = newest.passed
		}
		heard[newest.shardID] = true
	}
	s.advance()
	return nil
}

func (s *Subscriber) startReaders() {
	isOpen := func(id string) bool { return !strings.HasPrefix(s.positions[id], shardEnd) }
	s.waiting = slices.DeleteFunc(s.waiting, func(shard waitingShard) bool {
		if slices.ContainsFunc(shard.parents, isOpen) {
			return false
		}
		go func() {
			children, err := shard.reader.read(s.ctx)
			if err == nil {
				err = s.send(page{shardID: shard.reader.shardID, children: children, isLatest: shard.reader.start.isLatest})
			}
			if err != nil {
				s.cancel(err)
			}
		}()
		return true
	})
}

func (s *Subscriber) send(next page) error {
	select {
	case s.pages <- next:
		return nil
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

func (s *Subscriber) receive(ctx context.Context) error {
	select {
	case next := <-s.pages:
		s.ready = append(s.ready, next)
		return nil
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// advance handles the pages before the next record, and reports whether it has one.
func (s *Subscriber) advance() bool {
	for ; len(s.ready) > 0; s.ready = s.ready[1:] {
		switch next := &s.ready[0]; {
		case next.list != nil && next.taken < len(next.list.records):
			return true
		case next.list != nil:
			s.noteTaken()
			next.list.recycle()
		case next.passed.number != "":
			s.passed[next.shardID] = next.passed
		default:
			s.endShard(*next)
		}
	}
	return false
}

// noteTaken brings passed up to date, which Next does not do for each record.
func (s *Subscriber) noteTaken() {
	if len(s.ready) > 0 && s.ready[0].taken > 0 {
		current := &s.ready[0]
		s.passed[current.shardID] = current.list.records[current.taken-1].position()
	}
}

func (s *Subscriber) endShard(end page) {
	id := end.shardID
	mark := s.positions[id]
	if passed, hasPassed := s.passed[id]; hasPassed {
		mark = passed.String()
	}
	mark = cmp.Or(s.endings[id], mark)
	delete(s.passed, id)
	s.positions[id] = endPrefix + mark
	// Without a position, the next run would read what came before the start.
	if mark == "" && end.isLatest {
		s.positions[id] = shardEnd
	}
	for _, child := range end.children {
		if !s.known[child.ShardId] {
			s.add(child.ShardId, child.HashKeyRange, child.ParentShards)
		}
	}
	s.startReaders()
}

// Next waits for the next record. After an error of ctx, you can call it again.
func (s *Subscriber) Next(ctx context.Context) (Record, error) {
	if ctx.Err() != nil || s.ctx.Err() != nil {
		return Record{}, cmp.Or(ctx.Err(), context.Cause(s.ctx))
	}
	for !s.advance() {
		if err := s.receive(ctx); err != nil {
			return Record{}, err
		}
	}
	current := &s.ready[0]
	current.taken++
	return current.list.records[current.taken-1], nil
}

// Positions returns where to resume after the records that Next has returned.
func (s *Subscriber) Positions() map[string]string {
	s.noteTaken()
	all := maps.Clone(s.positions)
	for id, passed := range s.passed {
		all[id] = passed.String()
	}
	return all
}

// Close ends the subscriptions.
func (s *Subscriber) Close() { s.cancel(closed("subscriber")) }
