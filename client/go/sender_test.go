package trireme

import (
	"crypto/md5"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/zstd"

	pb "trireme.dev/trireme/triremev1"
)

// cluster is a producer whose node keeps what it gets. Its stream has two shards.
type cluster struct {
	*Producer
	node *fakeNode
	// With isOld, puts reach a node of release 0.4. Another node says whether it isMixed.
	isMixed, isOld, rejectsHeaders, losesNext atomic.Bool

	mu      sync.Mutex
	stored  map[string][]Message // By key.
	numbers map[string]string    // By data.
	forms   map[string]int
	oldest  []uint64 // Of each request.
}

func newCluster(t *testing.T, options *ProducerOptions) *cluster {
	c := &cluster{stored: map[string][]Message{}, numbers: map[string]string{}, forms: map[string]int{}}
	node := &fakeNode{shards: 2, isMixed: c.isMixed.Load, put: c.store, log: slog.New(slog.DiscardHandler)}
	c.node, c.Producer = node, node.connect(t).NewProducer("s", options)
	listed, _ := node.ListShards(t.Context(), nil)
	c.sender.layout.Store(layoutOf(listed))
	return c
}

func (c *cluster) store(request *pb.PutRecordsRequest) error {
	c.mu.Lock()
	c.oldest = append(c.oldest, request.Producer.OldestNumber)
	c.mu.Unlock()
	if c.losesNext.Swap(false) {
		return errors.New("a proxy has lost the request")
	}
	var messages []Message
	var places []uint64
	form := "entries"
	for _, entry := range request.Records {
		record := recordOf("", nil, "", nil, entry.Headers)
		if c.isOld.Load() {
			record.Headers = nil
		}
		messages = append(messages, Message{Key: entry.PartitionKey, Data: entry.Data, Headers: record.Headers})
		places = append(places, entry.Number)
	}
	for _, run := range request.Batches {
		some, err := c.messagesOf(run)
		for i, message := range some {
			places = append(places, run.Numbers[0]+uint64(i))
			if fmt.Sprint(md5.Sum([]byte(message.Key))[0]>>7) != run.ShardId {
				err = errors.New("a key is in the wrong shard")
			}
		}
		if err != nil || len(some) == 0 {
			return rejection("InvalidArgumentException", fmt.Sprint("the batch is malformed: ", err))
		}
		messages = append(messages, some...)
		if form = run.Compression.String(); run.RecordCount == 0 {
			form = "columns"
		}
	}
	if len(request.Records) > 500 || len(messages) > 5000 {
		return rejection("InvalidArgumentException", "too many records")
	}
	if c.rejectsHeaders.Load() && slices.ContainsFunc(messages, func(m Message) bool { return m.Headers != nil }) {
		return rejection("ResourceInUseException", "not all nodes are upgraded")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, message := range messages {
		c.stored[message.Key] = append(c.stored[message.Key], message)
		c.numbers[string(message.Data)] = numberOf(int(places[i]))
	}
	c.forms[form]++
	return nil
}

func (c *cluster) messagesOf(run *pb.RecordBatch) (messages []Message, err error) {
	keys, data := run.PartitionKeys, run.Data
	for i, length := range run.PartitionKeyBytes {
		messages = append(messages, Message{Key: keys[:length], Data: data[:run.DataBytes[i]]})
		keys, data = keys[length:], data[run.DataBytes[i]:]
	}
	if c.isOld.Load() || run.RecordCount == 0 {
		return messages, nil
	}
	records, err := delivered("", batchOf(&pb.RecordBlock{FirstSequenceNumber: numberOf(0),
		RecordCount: run.RecordCount, Compression: run.Compression, EncodedRecords: run.EncodedRecords}))
	for _, record := range records {
		messages = append(messages, Message{Key: record.Key, Data: record.Data, Headers: record.Headers})
	}
	return messages, err
}

// expect puts the messages, and checks that exactly those with headers fail with
// headerError. It returns how many requests of each form were stored.
func (c *cluster) expect(t *testing.T, messages []Message, headerError error) map[string]int {
	t.Helper()
	// The sender waits in the first callback, so the other records form full waves.
	var isPutting sync.WaitGroup
	isPutting.Add(1)
	results, failures := make([]PutResult, len(messages)), make([]error, len(messages))
	for i, message := range messages {
		check(t, c.Put(t.Context(), message, func(result PutResult, err error) {
			isPutting.Wait()
			results[i], failures[i] = result, err
		}))
	}
	isPutting.Done()
	_ = c.Flush(t.Context())
	c.mu.Lock()
	defer c.mu.Unlock()
	want := map[string][]Message{}
	for i, message := range messages {
		if message.Headers != nil && headerError != nil {
			if !errors.Is(failures[i], headerError) {
				t.Fatalf("record %d: got %v, want %v", i, failures[i], headerError)
			}
			continue
		}
		want[message.Key] = append(want[message.Key], message)
		if failures[i] != nil || results[i].SequenceNumber != c.numbers[string(message.Data)] {
			t.Fatalf("record %d: got %v and %v", i, results[i], failures[i])
		}
	}
	if !reflect.DeepEqual(c.stored, want) {
		t.Fatal("the stored records differ")
	}
	forms := c.forms
	c.stored, c.forms = map[string][]Message{}, map[string]int{}
	return forms
}

func withSomeHeaders(messages []Message) []Message {
	for i := 1; i < len(messages); i += 3 {
		messages[i].Headers = []Header{traced[0], traced[2]}
	}
	return messages
}

func TestRecordsAreCompressedUnlessThatIsDisabled(t *testing.T) {
	for _, options := range []ProducerOptions{{}, {CompressionLevel: 7}, {DisableCompression: true}} {
		forms := newCluster(t, &options).expect(t, withSomeHeaders(numbered(20_000)), nil)
		if (forms["COMPRESSION_ZSTD"] == 0) != options.DisableCompression || forms["columns"] > 0 {
			t.Error(options, forms)
		}
	}
}

func TestASmallPutHasItsHeaders(t *testing.T) {
	c := newCluster(t, nil)
	for range 2 {
		if forms := c.expect(t, withSomeHeaders(numbered(2))[1:], nil); forms["entries"] != 1 {
			t.Error(forms)
		}
	}
}

func TestOnlyRecordsWithHeadersFailDuringAnUpgrade(t *testing.T) {
	c := newCluster(t, nil)
	c.isMixed.Store(true)
	// The producer moves between the nodes without noticing, as behind a load balancer.
	for _, isOld := range []bool{true, false, true} {
		c.isOld.Store(isOld)
		if forms := c.expect(t, numbered(9000), nil); forms["columns"] == 0 {
			t.Error(isOld, forms)
		}
		c.expect(t, withSomeHeaders(numbered(9000)), ErrInUse)
		c.expect(t, withSomeHeaders(numbered(6)), ErrInUse)
		c.expect(t, numbered(1000), nil)
	}
	c.isOld.Store(false)
	c.isMixed.Store(false)
	c.expect(t, withSomeHeaders(numbered(9000)), nil)
}

func TestRejectedEncodedRecordsAreSentAgainAsColumns(t *testing.T) {
	c := newCluster(t, nil)
	c.expect(t, numbered(9000), nil)
	c.isMixed.Store(true)
	c.isOld.Store(true)
	c.expect(t, numbered(9000), nil)
}

func TestAProducerDoesNotAskBeforeEachBatch(t *testing.T) {
	for _, isMixed := range []bool{false, true} {
		c := newCluster(t, nil)
		c.isMixed.Store(isMixed)
		for range 3 {
			c.expect(t, numbered(11_000), nil)
			if !isMixed {
				c.expect(t, withSomeHeaders(numbered(2)), nil)
			}
		}
		if asked := c.node.asked.Load(); asked != 1 {
			t.Error(isMixed, asked)
		}
	}
}

func TestRecordsThatMayStillArriveAreGivenUpBeforeLaterOnesAreSent(t *testing.T) {
	c := newCluster(t, nil)
	c.rejectsHeaders.Store(true)
	// The sender waits in this callback, so the records 2 to 7 form one batch.
	isWaiting, mayContinue := make(chan struct{}), make(chan struct{})
	check(t, c.Put(t.Context(), Message{Key: "first"}, func(PutResult, error) {
		close(isWaiting)
		<-mayContinue
	}))
	<-isWaiting
	c.losesNext.Store(true)
	var want []Message
	for _, message := range withSomeHeaders(numbered(6)) {
		if message.Key = "k"; message.Headers == nil {
			want = append(want, message)
		}
		check(t, c.Put(t.Context(), message, nil))
	}
	close(mayContinue)
	failed, _ := errors.AsType[*DeliveryError](c.Flush(t.Context()))
	if failed == nil || failed.Count != 2 || !errors.Is(failed, ErrOutcomeUnknown) {
		t.Errorf("got %v, want two unknown outcomes", failed)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !reflect.DeepEqual(c.stored["k"], want) {
		t.Error("the stored records differ")
	}
	// The records 3 and 6 have headers.
	if want := []uint64{1, 2, 2, 2, 3, 4, 6, 7}; !slices.Equal(c.oldest, want) {
		t.Errorf("the requests have the oldest numbers %v, want %v", c.oldest, want)
	}
}

func TestTheNumbersInFlightStayWithinTheWindow(t *testing.T) {
	client, err := NewClient(Config{Endpoints: []string{"127.0.0.1:1"}})
	check(t, err)
	s, shards := newSender(&Producer{client: client}), &layout{shards: make([]openShard, 1)}
	for range 15 {
		w := &wave{contents: new(contents)}
		for range batchRecordsMax {
			w.add(&Message{Key: "k"}, 1, nil, caller{})
		}
		s.batches = append(s.batches, s.batcher.cut(w, shards)...)
	}
	if s.nextForStream(12) == nil || s.nextForStream(13) != nil {
		t.Error("13 batches of 5,000 records fit the window, and no more")
	}
}

func TestAnEntryNamesThePreviousRecordOfItsRoute(t *testing.T) {
	w := &wave{contents: new(contents)}
	for _, message := range []Message{{Key: "7"}, {Key: "b", HashKey: big.NewInt(7)}, {Key: "7"}, {Key: "c", HashKey: big.NewInt(7)}} {
		w.add(&message, 1, nil, caller{})
	}
	b := new(batcher).cut(w, &layout{shards: make([]openShard, 1)})[0]
	var got []string
	for _, entry := range newRequest(&pb.PutRecordsRequest{Producer: &pb.Producer{}}, b, newPredecessors()).message.Records {
		got = append(got, fmt.Sprint(entry.Number, " ", entry.AfterNumber, " ", entry.ExplicitHashKey))
	}
	if want := []string{"1 0 ", "2 0 7", "3 1 ", "4 2 7"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheCacheGivesEachKeyItsShard(t *testing.T) {
	listed, _ := (&fakeNode{shards: 256}).ListShards(t.Context(), nil)
	shards := layoutOf(listed)
	for i := range 60_000 {
		key := fmt.Appendf(nil, "%0*d", i%50, i%20_000)
		if got, want := shards.shardOf(key), uint32(md5.Sum(key)[0]); got != want {
			t.Fatalf("%s: got %d, want %d", key, got, want)
		}
	}
}

func TestCompressionSkipsSmallBatchesAndThoseAfterRandomData(t *testing.T) {
	c := newCompressor(&ProducerOptions{})
	shrinks := func(bytes []byte) bool {
		run := &pb.RecordBatch{EncodedRecords: bytes}
		c.compress(run)
		var header zstd.Header
		if header.Decode(run.EncodedRecords) == nil && (header.FrameContentSize != uint64(len(bytes)) || !header.HasCheckSum) {
			t.Errorf("the frame has the header %+v", header)
		}
		return run.Compression == pb.Compression_COMPRESSION_ZSTD
	}
	random := make([]byte, compressedBytesMin)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random[:len(random)*15/16])
	got := []bool{shrinks(make([]byte, 2<<20)), shrinks(make([]byte, compressedBytesMin-1)), shrinks(random)}
	for range 32 {
		got = append(got, shrinks(make([]byte, compressedBytesMin)))
	}
	if want := slices.Concat([]bool{true}, make([]bool, 2+31), []bool{true}); !slices.Equal(got, want) {
		t.Error(got)
	}
}

func TestPutChecksTheLimitsOfHeaders(t *testing.T) {
	named := func(length int) Header { return Header{Name: strings.Repeat("n", length)} }
	for want, message := range map[string]Message{
		"has 101 headers":           {Headers: slices.Repeat([]Header{named(1)}, 101)},
		"header 2 has 0 bytes":      {Headers: []Header{named(1), named(0)}},
		"header 1 has 257 bytes":    {Headers: []Header{named(257)}},
		"header 1 is not UTF-8":     {Headers: []Header{{Name: "\xff"}}},
		"headers have 32769 bytes":  {Headers: []Header{{"n", make([]byte, 32<<10-4)}}},
		"record has 10485761 bytes": {Headers: []Header{named(1)}, Data: make([]byte, 10<<20-4)},
		"<nil>":                     {Headers: append(slices.Repeat([]Header{named(256)}, 99), Header{"n", make([]byte, 7023)})},
	} {
		if got := fmt.Sprint(asError(message.check())); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
