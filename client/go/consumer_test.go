//go:build unix

package trireme_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"trireme.dev/trireme"
)

func TestReadersEndAtATimeOrAtTheEnd(t *testing.T) {
	s := newScene(t, 1, "parent")
	s.split()
	s.put("child")
	records := s.read(s.stream, toEnd)
	s.equal(textsOf(records), "parent", "child")
	early := trireme.ReaderOptions{Until: records[1].ArrivalTime}
	s.equal(textsOf(s.read(s.stream, early)), "parent")
	s.equal(s.drain(trireme.ConsumerOptions{ReaderOptions: early}), "parent")
	s.equal(s.drain(trireme.ConsumerOptions{}), "child")

	// Until OnRelease has succeeded, the parent is not finished.
	var seen notes
	failing := &trireme.ConsumerOptions{OnRelease: func(context.Context, string) error { return errBad }}
	for range 2 {
		s.expect(s.Consume(s.ctx, s.stream, "other", seen.handle, failing), errBad)
	}
	s.equal(seen.all(), "parent")
}

func TestFiltersRunOnTheNodeAndAreCounted(t *testing.T) {
	s := newScene(t, 1, "a", `{"n":1}`, `{"n":2}`)
	var written, read trireme.Metrics
	producer := s.NewProducer(s.stream, &trireme.ProducerOptions{Metrics: &written})
	headers := []trireme.Header{{Name: "h", Value: []byte("v")}}
	s.expect(producer.Put(s.ctx, trireme.Message{Key: "k", Data: []byte("b"), Headers: headers}, nil), nil)
	s.expect(producer.Put(s.ctx, trireme.Message{Data: make([]byte, 2<<20)}, nil), nil)
	s.expect(producer.Close(s.ctx), trireme.ErrInvalidArgument)
	if got := written.Snapshot(); got.Records != 1 || got.Bytes != 8 || got.Failures != 1 {
		t.Errorf("%+v", got)
	}
	for want, filter := range map[string]trireme.Filter{
		"a": {Keys: []string{"a", "z"}}, "b": {Headers: headers}, `{"n":2}`: {Patterns: []string{`{"data":{"n":[2]}}`}},
	} {
		s.equal(textsOf(s.read(s.stream, trireme.ReaderOptions{UntilEnd: true, Filter: filter})), want)
	}
	var events notes
	read.OnEvent = func(e trireme.Event) {
		if e.Records > 0 {
			events.add(e.Stream, e.ShardID, fmt.Sprint(read.Snapshot().Shards))
		}
	}
	options := trireme.ReaderOptions{Filter: trireme.Filter{Keys: []string{"a"}}, Metrics: &read}
	s.equal(s.drain(trireme.ConsumerOptions{ReaderOptions: options}), "a")
	s.equal(events.all(), s.stream+" "+firstShard+" 1")
	if got := read.Snapshot(); got != (trireme.Snapshot{Counters: trireme.Counters{Records: 1, Bytes: 1, Filtered: 3}}) {
		t.Errorf("%+v", got)
	}
	s.equal(s.drain(trireme.ConsumerOptions{}))
}

func TestARelayWritesExactlyOnceThroughBrokenCallsAndAFailure(t *testing.T) {
	inputs := numbers(6000)
	s := newScene(t, 2, inputs...)
	target, network := s.otherStream("-out"), s.newNetwork()
	client := s.connect(network.address)
	var calls atomic.Int32
	handle := func(_ context.Context, r trireme.Record) ([]trireme.Message, error) {
		if call := calls.Add(1); call == 4000 {
			return nil, errBad
		} else if call%700 == 0 {
			network.cut()
		}
		if strings.HasSuffix(r.Key, "0") {
			return nil, nil
		}
		return []trireme.Message{{Data: []byte("a")}, {Key: r.Key + "-own", Data: []byte("b")}}, nil
	}
	options := &trireme.ConsumerOptions{ReaderOptions: toEnd}
	s.expect(client.Relay(s.ctx, s.stream, "g", target, handle, options), errBad)
	s.expect(client.Relay(s.ctx, s.stream, "g", target, handle, options), nil)
	var got, want []string
	for _, record := range s.read(target, toEnd) {
		got = append(got, record.Key+" "+string(record.Data))
	}
	for _, key := range inputs {
		if !strings.HasSuffix(key, "0") {
			want = append(want, key+" a", key+"-own b")
		}
	}
	slices.Sort(got)
	s.equal(got, want...)
}

func TestARelayPausesForMoreOutputsThanAReportHolds(t *testing.T) {
	s := newScene(t, 2, numbers(20)...)
	target, data := s.otherStream("-out"), make([]byte, 1000<<10)
	count := 2
	handle := func(context.Context, trireme.Record) ([]trireme.Message, error) {
		return slices.Repeat([]trireme.Message{{Data: data}}, count), nil
	}
	options := &trireme.ConsumerOptions{ReaderOptions: toEnd}
	s.expect(s.Relay(s.ctx, s.stream, "g", target, handle, options), nil)
	if got := len(s.read(target, toEnd)); got != 40 {
		t.Fatal(got)
	}
	count = 17
	s.expect(s.Relay(s.ctx, s.stream, "large", target, handle, options), trireme.ErrInvalidArgument)
}

func TestOnlyTheRecordThatKeepsFailingBecomesADeadLetter(t *testing.T) {
	s := newScene(t, 1, "1", "bad", "3")
	var attempts notes
	handle := func(_ context.Context, records []trireme.Record) error {
		texts := textsOf(records)
		if attempts.add(texts...); slices.Contains(texts, "bad") {
			clear(records[0].Data)
			return errBad
		}
		return nil
	}
	options := &trireme.ConsumerOptions{ReaderOptions: toEnd, MaxAttempts: 2, RetryBackoff: time.Millisecond}
	s.expect(s.ConsumeBatches(s.ctx, s.stream, "g", handle, options), errBad)
	options.DeadLetterStream, options.Metrics = s.otherStream("-dead"), new(trireme.Metrics)
	s.expect(s.ConsumeBatches(s.ctx, s.stream, "g", handle, options), nil)
	s.equal(attempts.all(), append(slices.Repeat([]string{"1 bad 3"}, 4), "1", "bad", "bad", "3")...)
	dead := s.read(options.DeadLetterStream, toEnd)
	s.equal(textsOf(dead), "bad")
	headers := fmt.Sprintf("%s", dead[0].Headers)
	if !strings.Contains(headers, "-attempts 2}") || !strings.Contains(headers, "-error bad record}") || dead[0].Key != "bad" {
		t.Error(dead)
	}
	if got := options.Metrics.Snapshot(); got.Failures != 4 || got.DeadLetters != 1 {
		t.Errorf("%+v", got)
	}
	s.equal(s.drain(trireme.ConsumerOptions{}))
}

func TestAManualCheckpointPassesADeadLetter(t *testing.T) {
	s := newScene(t, 1, "1", "bad")
	options := &trireme.ConsumerOptions{ReaderOptions: toEnd, ManualCheckpoints: true, DeadLetterStream: s.otherStream("-dead")}
	s.expect(s.Consume(s.ctx, s.stream, "g", func(ctx context.Context, record trireme.Record) error {
		if record.Key == "bad" {
			return errBad
		}
		return trireme.LeaseOf(ctx).Mark(record)
	}, options), nil)
	s.equal(s.drain(*options))
}

func TestAFailureDuringTheShutdownIsNoDeadLetter(t *testing.T) {
	s := newScene(t, 1, "1")
	ctx, stop := context.WithCancel(s.ctx)
	defer stop()
	handle := func(context.Context, trireme.Record) error { stop(); return ctx.Err() }
	s.expect(s.Consume(ctx, s.stream, "g", handle, &trireme.ConsumerOptions{DeadLetterStream: s.otherStream("-dead")}), nil)
	s.equal(s.drain(trireme.ConsumerOptions{}), "1")
}

func TestManualCheckpointsStoreOnlyWhatIsMarked(t *testing.T) {
	s := newScene(t, 1, "1", "2", "3")
	options := &trireme.ConsumerOptions{ReaderOptions: toEnd, ManualCheckpoints: true}
	var lease *trireme.Lease
	var last trireme.Record
	handle := func(ctx context.Context, record trireme.Record) error {
		if lease, last = trireme.LeaseOf(ctx), record; record.Key == "1" {
			return lease.Checkpoint(ctx, record)
		}
		return nil
	}
	s.expect(s.Consume(s.ctx, s.stream, "g", handle, options), nil)
	s.expect(lease.Mark(last), trireme.ErrLeaseLost)
	s.expect(lease.Mark(trireme.Record{}), trireme.ErrInvalidArgument)
	s.equal(s.drain(*options), "2", "3")

	// The children are read only once the parent's last record is marked.
	s.split()
	s.put("4")
	options.OnRelease = func(ctx context.Context, shardID string) error {
		if shardID == firstShard {
			return trireme.LeaseOf(ctx).Checkpoint(ctx, last)
		}
		return nil
	}
	s.equal(s.drain(*options), "2", "3", "4")
	s.equal(s.drain(*options), "4")
}

func TestAHandOffStoresWhatOnReleaseMarks(t *testing.T) {
	s := newScene(t, 2, numbers(20)...)
	var last sync.Map
	handled, handedOver, released := make(chan string, 40), make(chan string, 40), make(chan string, 4)
	options := &trireme.ConsumerOptions{ManualCheckpoints: true, LeaseDuration: 5 * time.Second}
	options.OnLeaseLost = func(shardID string) { t.Error("lost", shardID) }
	options.OnRelease = func(ctx context.Context, shardID string) error {
		released <- shardID
		record, _ := last.Load(shardID)
		return trireme.LeaseOf(ctx).Mark(record.(trireme.Record))
	}
	s.background(func(ctx context.Context) error {
		return s.Consume(ctx, s.stream, "g", func(_ context.Context, record trireme.Record) error {
			last.Store(record.ShardID, record)
			handled <- record.Key
			return nil
		}, options)
	})
	for range 20 {
		receive(s, handled)
	}
	assigned := make(chan string, 2)
	second := &trireme.ConsumerOptions{ChoosePosition: func(_ context.Context, shardID string) (string, error) {
		assigned <- shardID
		return "", nil
	}}
	s.background(func(ctx context.Context) error {
		return s.Consume(ctx, s.stream, "g", func(_ context.Context, record trireme.Record) error {
			handedOver <- record.Key
			return nil
		}, second)
	})
	s.equal([]string{receive(s, assigned)}, receive(s, released))
	s.put("b", "c") // Each worker gets one.
	receive(s, handled)
	if key := receive(s, handedOver); key != "b" && key != "c" {
		t.Errorf("record %s has come again", key)
	}
}

func TestReadingStartsAtTheChosenPosition(t *testing.T) {
	s := newScene(t, 1, "1", "2", "3")
	choosing := func(position string) trireme.ConsumerOptions {
		return trireme.ConsumerOptions{ChoosePosition: func(context.Context, string) (string, error) { return position, nil }}
	}
	records := s.read(s.stream, toEnd)
	s.equal(s.drain(choosing(records[1].Position())), "3")
	s.equal(s.drain(choosing(records[0].Position())), "2", "3")
	s.equal(s.drain(choosing("")))
	s.expect(s.Consume(s.ctx, s.stream, "g", nil, new(choosing("offset 7"))), trireme.ErrInvalidArgument)
}

func TestAStalledHandlerLosesOnlyItsShardAndDoesNotBlockTheShutdown(t *testing.T) {
	s := newScene(t, 2, "c") // The keys "b" and "c" have different shards.
	causes, handled, never := make(chan error, 1), make(chan string, 1), make(chan struct{})
	options := &trireme.ConsumerOptions{
		LeaseDuration: 2 * time.Second, StallWarning: 100 * time.Millisecond, StallTimeout: 500 * time.Millisecond,
	}
	options.Metrics = new(trireme.Metrics)
	stop := s.background(func(ctx context.Context) error {
		return s.Consume(ctx, s.stream, "g", func(ctx context.Context, record trireme.Record) error {
			if record.Key == "c" {
				<-ctx.Done()
				causes <- context.Cause(ctx)
				<-never
			}
			handled <- record.Key
			return nil
		}, options)
	})
	s.expect(receive(s, causes), trireme.ErrLeaseLost)
	s.put("b")
	s.equal([]string{receive(s, handled)}, "b")
	if stop(); options.Metrics.Snapshot().Stalls == 0 {
		t.Error("the stall was not reported")
	}
	s.equal(s.drain(trireme.ConsumerOptions{}), "c")
}

func TestALapsedLeaseEndsTheHandlersContextAndTheRecordComesAgain(t *testing.T) {
	s := newScene(t, 1, "1", "2", "3")
	network := s.newNetwork()
	var seen notes
	options := &trireme.ConsumerOptions{ReaderOptions: toEnd, LeaseDuration: 2 * time.Second}
	options.OnLeaseLost = func(string) { seen.add("lost") }
	handle := func(ctx context.Context, record trireme.Record) error {
		if seen.add(record.Key); len(seen.all()) == 2 {
			network.frozen.Lock()
			defer network.frozen.Unlock()
			<-ctx.Done()
		}
		return nil
	}
	s.expect(s.connect(network.address).Consume(s.ctx, s.stream, "g", handle, options), nil)
	got := seen.all() // The first record may not have been checkpointed.
	s.equal(slices.Concat(got[:3], got[len(got)-2:]), "1", "2", "lost", "2", "3")
}

func TestASubscriberResumesAfterEachRecordAndAfterBrokenCalls(t *testing.T) {
	texts := numbers(2500)
	s := newScene(t, 1, texts[:2498]...)
	s.split()
	s.put(texts[2498:]...)
	network := s.newNetwork()
	client, options := s.connect(network.address), new(trireme.SubscriberOptions)
	var records []trireme.Record
	for _, count := range []int{0, 1, 999, 1498, 1, 1} {
		subscriber, err := client.Subscribe(s.ctx, s.stream, options)
		s.expect(err, nil)
		for i := range count {
			if i == 500 {
				network.cut()
			}
			record, err := subscriber.Next(s.ctx)
			s.expect(err, nil)
			records = append(records, record)
		}
		subscriber.Close()
		options.Positions = subscriber.Positions()
	}
	s.equal(textsOf(records), texts...)
}

func TestANodeWithoutTheCallIsSkippedOrNamed(t *testing.T) {
	s := newScene(t, 1, "1")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.expect(err, nil)
	server := grpc.NewServer()
	go server.Serve(listener)
	defer server.Stop()
	old := listener.Addr().String()
	if _, err = s.connect(old, old).Subscribe(s.ctx, s.stream, nil); !strings.Contains(fmt.Sprint(err), "release 0.5") {
		t.Error(err)
	}
	s.Client = s.connect(old, shared.Endpoint)
	s.equal(s.drain(trireme.ConsumerOptions{}), "1")
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	s := newScene(t, 1)
	filtered := func(filter trireme.Filter) trireme.ConsumerOptions {
		return trireme.ConsumerOptions{ReaderOptions: trireme.ReaderOptions{Filter: filter}}
	}
	for _, options := range []trireme.ConsumerOptions{
		{MaxAttempts: -1}, {StallTimeout: -1}, {LeaseDuration: 1}, {DeadLetterStream: s.stream},
		filtered(trireme.Filter{Keys: []string{"\xff"}}), filtered(trireme.Filter{Patterns: []string{"{"}}),
	} {
		s.expect(s.Consume(s.ctx, s.stream, "g", nil, &options), trireme.ErrInvalidArgument)
	}
	s.expect(s.Consume(s.ctx, s.stream, "", nil, nil), trireme.ErrInvalidArgument)
	s.expect(s.Relay(s.ctx, s.stream, "g", "missing", nil, nil), trireme.ErrNotFound)
	s.expect(s.Relay(s.ctx, s.stream, "g", "out", nil, &trireme.ConsumerOptions{ManualCheckpoints: true}), trireme.ErrInvalidArgument)
}
