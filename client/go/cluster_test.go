//go:build unix

// These tests share a real cluster. They need triremed in PATH or in TRIREMED.
package trireme_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"trireme.dev/trireme"
	"trireme.dev/trireme/triremetest"
	pb "trireme.dev/trireme/triremev1"
)

const firstShard = "shardId-000000000000"

var (
	shared *triremetest.Cluster
	launch = sync.OnceValue(func() (err error) {
		shared, err = triremetest.Launch()
		return err
	})
	creating = make(chan struct{}, 5) // A cluster creates no more streams at a time.
	errBad   = errors.New("bad record")
	toEnd    = trireme.ReaderOptions{UntilEnd: true}
)

// TestMain keeps the user's own connection settings from the tests' clients.
func TestMain(m *testing.M) {
	for _, name := range []string{"TRIREME_ENDPOINT", "TRIREME_CONTEXT", "TRIREME_TLS_CA", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"} {
		os.Unsetenv(name)
	}
	if m.Run(); shared != nil {
		if err := shared.Close(); err != nil {
			panic(err)
		}
	}
}

// scene is a test with a stream of its own, which has the test's name.
type scene struct {
	*testing.T
	*trireme.Client
	ctx    context.Context
	stream string
}

func newScene(t *testing.T, shards int32, texts ...string) *scene {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	s := &scene{T: t, ctx: ctx, stream: fmt.Sprint(t.Name(), time.Now().UnixNano())}
	s.expect(launch(), nil)
	s.Client = s.connect(shared.Endpoint)
	s.create(s.stream, shards)
	s.put(texts...)
	return s
}

func (s *scene) connect(endpoints ...string) *trireme.Client {
	client, err := trireme.NewClient(trireme.Config{Endpoints: endpoints, Logger: slog.New(slog.NewTextHandler(s.Output(), nil))})
	s.expect(err, nil)
	s.Cleanup(func() { client.Close() })
	return client
}

func (s *scene) expect(err, kind error) {
	if s.Helper(); !errors.Is(err, kind) {
		s.Fatalf("got %v, want %v", err, kind)
	}
}

func (s *scene) equal(got []string, want ...string) {
	if s.Helper(); !slices.Equal(got, want) {
		s.Fatalf("got %d, want %d: %.300s, not %.300s", len(got), len(want), fmt.Sprint(got), fmt.Sprint(want))
	}
}

// put uses each text as the key and the data.
func (s *scene) put(texts ...string) {
	producer := s.NewProducer(s.stream, nil)
	for _, text := range texts {
		s.expect(producer.Put(s.ctx, trireme.Message{Key: text, Data: []byte(text)}, nil), nil)
	}
	s.expect(producer.Close(s.ctx), nil)
}

func (s *scene) create(stream string, shards int32) {
	creating <- struct{}{}
	defer func() { <-creating }()
	s.expect(s.CreateStream(s.ctx, stream, shards), nil)
}

func (s *scene) otherStream(suffix string) string {
	s.create(s.stream+suffix, 1)
	return s.stream + suffix
}

func (s *scene) split() {
	request := &pb.SplitShardRequest{StreamName: s.stream, ShardToSplit: firstShard, NewStartingHashKey: "2"}
	_, err := pb.NewStreamsClient(s).SplitShard(s.ctx, request)
	s.expect(err, nil)
	for polls := time.Tick(10 * time.Millisecond); ; <-polls {
		summary, err := s.DescribeStream(s.ctx, s.stream)
		if s.expect(err, nil); summary.StreamStatus == pb.StreamStatus_ACTIVE {
			return
		}
	}
}

func (s *scene) read(stream string, options trireme.ReaderOptions) (records []trireme.Record) {
	subscriber, err := s.Subscribe(s.ctx, stream, &trireme.SubscriberOptions{ReaderOptions: options})
	s.expect(err, nil)
	defer subscriber.Close()
	for {
		record, err := subscriber.Next(s.ctx)
		if err == io.EOF {
			return records
		}
		s.expect(err, nil)
		records = append(records, record)
	}
}

// drain returns what a worker of the group "g" gets before it reaches the end.
func (s *scene) drain(options trireme.ConsumerOptions) []string {
	var seen notes
	options.UntilEnd = options.Until.IsZero()
	s.expect(s.Consume(s.ctx, s.stream, "g", seen.handle, &options), nil)
	s.expect(s.ctx.Err(), nil)
	return seen.all()
}

// background runs a worker until its result is called.
func (s *scene) background(work func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	result := make(chan error, 1)
	go func() { result <- work(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-result; err != nil {
			s.Error(err)
		}
	})
	s.Cleanup(stop)
	return stop
}

func receive[T any](s *scene, values <-chan T) (value T) {
	s.Helper()
	select {
	case value = <-values:
	case <-s.ctx.Done():
		s.Fatal("nothing has arrived")
	}
	return value
}

func textsOf(records []trireme.Record) (texts []string) {
	for _, record := range records {
		texts = append(texts, string(record.Data))
	}
	return texts
}

func numbers(count int) (texts []string) {
	for i := range count {
		texts = append(texts, fmt.Sprintf("%05d", i))
	}
	return texts
}

type notes struct {
	mu    sync.Mutex
	texts []string
}

func (n *notes) add(words ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.texts = append(n.texts, strings.Join(words, " "))
}

func (n *notes) all() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.texts)
}

func (n *notes) handle(_ context.Context, record trireme.Record) error {
	n.add(string(record.Data))
	return nil
}

// network is a proxy to the cluster that can break its connections, and freeze.
type network struct {
	address string
	frozen  sync.RWMutex
	open    sync.Map
}

func (s *scene) newNetwork() *network {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.expect(err, nil)
	n := &network{address: listener.Addr().String()}
	s.Cleanup(func() { listener.Close(); n.cut() })
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			if far, err := net.Dial("tcp", shared.Endpoint); err == nil {
				n.open.Store(near, nil)
				go n.forward(near, far)
				go n.forward(far, near)
			}
		}
	}()
	return n
}

func (n *network) forward(from, to net.Conn) {
	defer to.Close()
	for buffer := make([]byte, 32<<10); ; {
		count, err := from.Read(buffer)
		n.frozen.RLock()
		n.frozen.RUnlock()
		if _, writeErr := to.Write(buffer[:count]); err != nil || writeErr != nil {
			return
		}
	}
}

func (n *network) cut() {
	for conn := range n.open.Range {
		n.open.Delete(conn)
		conn.(net.Conn).Close()
	}
}
