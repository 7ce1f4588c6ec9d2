// What only the Go library has. ../packages_test.py gives these tests a cluster.
package main

import (
	"context"
	"errors"
	"os"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"trireme.dev/trireme"
	pb "trireme.dev/trireme/triremev1"
)

func expect(t *testing.T, err, kind error) {
	t.Helper()
	if !errors.Is(err, kind) {
		t.Fatalf("got %v, want %v", err, kind)
	}
}

// setUp creates a stream that has the test's name. The first endpoint is down.
func setUp(t *testing.T, texts ...string) (context.Context, *trireme.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	endpoints := []string{"https://127.0.0.1:1", os.Getenv("TRIREME_ENDPOINT")}
	client := must(trireme.NewClient(trireme.Config{Endpoints: endpoints}))
	expect(t, client.CreateStream(ctx, t.Name(), 2), nil)
	t.Cleanup(func() {
		expect(t, client.DeleteStream(ctx, t.Name()), nil)
		_, err := client.DescribeStream(ctx, t.Name())
		expect(t, err, trireme.ErrNotFound)
		client.Close()
		cancel()
	})
	put(ctx, t, client, texts...)
	return ctx, client
}

func put(ctx context.Context, t *testing.T, client *trireme.Client, texts ...string) {
	producer := client.NewProducer(t.Name(), nil)
	for _, text := range texts {
		expect(t, producer.Put(ctx, trireme.Message{Key: "k", Data: []byte(text)}, nil), nil)
	}
	expect(t, producer.Close(ctx), nil)
}

func TestStreamsAndStubs(t *testing.T) {
	ctx, client := setUp(t)
	expect(t, client.CreateStream(ctx, t.Name(), 1), trireme.ErrInUse)
	if names := must(client.ListStreams(ctx)); !slices.Contains(names, t.Name()) {
		t.Fatal(names)
	}
	request := &pb.SubscribeToShardRequest{StreamName: t.Name()}
	_, err := must(pb.NewRecordsClient(client).SubscribeToShard(ctx, request)).Recv()
	expect(t, err, trireme.ErrInvalidArgument)
}

// headersOf gives every third record headers.
func headersOf(place int) []trireme.Header {
	if place%3 != 0 {
		return nil
	}
	return []trireme.Header{{Name: "place", Value: []byte(strconv.Itoa(place))}, {Name: "place", Value: []byte{0, 255}}}
}

func TestARecordThatIsTooLargeFailsAlone(t *testing.T) {
	const count, large = 6001, 3000
	ctx, client := setUp(t)
	producer := client.NewProducer(t.Name(), nil)
	expect(t, producer.Put(ctx, trireme.Message{Key: "\xff"}, nil), trireme.ErrInvalidArgument)
	results := make([]trireme.PutResult, count)
	var buffer []byte // Put must copy it.
	for i := range count {
		if buffer = strconv.AppendInt(buffer[:0], int64(i), 10); i == large {
			buffer = make([]byte, 2<<20)
		}
		note := func(result trireme.PutResult, _ error) { results[i] = result }
		expect(t, producer.Put(ctx, trireme.Message{Key: "k", Data: buffer, Headers: headersOf(i)}, note), nil)
	}
	failed, _ := errors.AsType[*trireme.DeliveryError](producer.Close(ctx))
	if failed == nil || failed.Count != 1 || !errors.Is(failed, trireme.ErrInvalidArgument) {
		t.Fatal(failed)
	}
	expect(t, producer.Put(ctx, trireme.Message{}, nil), trireme.ErrClosed)
	subscriber := must(client.Subscribe(ctx, t.Name(), nil))
	defer subscriber.Close()
	for i, result := range results {
		if i == large {
			continue
		}
		record := must(subscriber.Next(ctx))
		if string(record.Data) != strconv.Itoa(i) || record.SequenceNumber != result.SequenceNumber ||
			!reflect.DeepEqual(record.Headers, headersOf(i)) {
			t.Fatalf("record %d is %v, and its result is %v", i, record, result)
		}
	}
}

func TestWithoutAClusterTheBufferIsBoundedAndRecordsFail(t *testing.T) {
	client := must(trireme.NewClient(trireme.Config{Endpoints: []string{"127.0.0.1:1"}}))
	defer client.Close()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	message := trireme.Message{Data: make([]byte, 1000)}
	full := client.NewProducer("s", &trireme.ProducerOptions{BufferBytes: 1500})
	expect(t, full.Put(ended, message, nil), nil)
	expect(t, full.Put(ended, message, nil), context.Canceled)
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	expect(t, full.Close(expired), trireme.ErrClosed)
	hasty := client.NewProducer("s", &trireme.ProducerOptions{DeliveryTimeout: time.Millisecond})
	expect(t, hasty.Put(ended, message, nil), nil)
	expect(t, hasty.Close(t.Context()), trireme.ErrUnavailable)
}

func TestAFailedRecordComesAgainAndAReplacedWorkerLosesItsLease(t *testing.T) {
	ctx, client := setUp(t, "1", "2", "3")
	options := &trireme.ConsumerOptions{WorkerID: "w"}
	errBad := errors.New("bad record")
	var seen []string
	see := func(_ context.Context, record trireme.Record) error {
		if seen = append(seen, string(record.Data)); seen[len(seen)-1] == "2" {
			return errBad
		}
		return nil
	}
	expect(t, client.Consume(ctx, t.Name(), "g", see, options), errBad)

	var second, cause error
	first := client.ConsumeBatches(ctx, t.Name(), "g", func(lease context.Context, _ []trireme.Record) error {
		second = client.Consume(ctx, t.Name(), "g", func(ctx context.Context, record trireme.Record) error {
			<-lease.Done()
			return see(ctx, record)
		}, options)
		cause = context.Cause(lease)
		return cause
	}, options)
	expect(t, second, errBad)
	expect(t, cause, trireme.ErrLeaseLost)
	if !errors.Is(first, trireme.ErrWorkerReplaced) || !slices.Equal(seen, []string{"1", "2", "2"}) {
		t.Fatal(first, seen)
	}
}

func TestASubscriberStartsAtTheLatestRecordOrAtATime(t *testing.T) {
	ctx, client := setUp(t, "old")
	var latest, resumed, timed trireme.SubscriberOptions
	latest.Start = trireme.Latest()
	subscriber := must(client.Subscribe(ctx, t.Name(), &latest))
	resumed.Positions = subscriber.Positions()
	put(ctx, t, client, "new")
	timed.Start = trireme.AtTime(must(subscriber.Next(ctx)).ArrivalTime)
	subscriber.Close()
	_, err := subscriber.Next(ctx)
	expect(t, err, trireme.ErrClosed)
	// Its positions have the time, which counts instead of a later start.
	unread := must(client.Subscribe(ctx, t.Name(), &timed))
	unread.Close()
	later := trireme.SubscriberOptions{Positions: unread.Positions()}
	later.Start = trireme.AtTime(time.Now())
	for _, options := range []*trireme.SubscriberOptions{&resumed, &timed, &later} {
		subscriber := must(client.Subscribe(ctx, t.Name(), options))
		if record := must(subscriber.Next(ctx)); string(record.Data) != "new" {
			t.Fatal(record)
		}
		subscriber.Close()
	}
}
