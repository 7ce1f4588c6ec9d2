//go:build unix

// These benchmarks report the CPU time for each record, including that of a node that
// does almost nothing. They read records from the files json-100 and json-1024:
//
//	cluster_bench --write-samples --directory DIRECTORY
//	TRIREME_SAMPLES=DIRECTORY go test -run '^$' -bench Records
package trireme

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

const benchShards, benchKeys = 4, 997

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // The arguments are valid.
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// forEachSize measures the function that prepare returns.
func forEachSize(b *testing.B, name string, prepare func(*testing.B, []Message) func()) {
	for _, size := range []int{100, 1024} {
		samples, err := os.ReadFile(filepath.Join(os.Getenv("TRIREME_SAMPLES"), fmt.Sprint("json-", size)))
		if err != nil {
			b.Skip(err)
		}
		var messages []Message
		for data := range slices.Chunk(samples, size) {
			messages = append(messages, Message{Key: "key-" + strconv.Itoa(len(messages)%benchKeys), Data: data})
		}
		b.Run(fmt.Sprint(name, "-", size), func(b *testing.B) {
			run := prepare(b, messages)
			b.ReportAllocs()
			b.ResetTimer()
			began := cpuTime()
			run()
			b.ReportMetric(float64(cpuTime()-began)/float64(b.N), "cpu-ns/op")
		})
	}
}

func BenchmarkPutRecords(b *testing.B) {
	for _, name := range []string{"default", "callback", "uncompressed"} {
		forEachSize(b, name, func(b *testing.B, messages []Message) func() {
			node := &fakeNode{shards: benchShards, put: func(*pb.PutRecordsRequest) error { return nil }}
			producer := node.connect(b).NewProducer("s", &ProducerOptions{DisableCompression: name == "uncompressed"})
			var done Callback
			if name == "callback" {
				done = func(PutResult, error) {}
			}
			return func() {
				ctx := b.Context()
				for i := range b.N {
					if err := producer.Put(ctx, messages[i%len(messages)], done); err != nil {
						b.Fatal(err)
					}
				}
				check(b, producer.Close(ctx))
			}
		})
	}
}

// backlog returns the client of a node whose shards repeat the messages without end.
func backlog(b *testing.B, messages []Message) *Client {
	var blocks []*pb.RecordBlock
	for some := range slices.Chunk(messages, (256<<10)/len(messages[0].Data)) {
		blocks = append(blocks, blockOf(0, some...))
	}
	send := func(_ *pb.ConsumeOpen, call pb.Consumers_ConsumeServer) error {
		places, unprocessed := map[string]int{}, map[string][]string{}
		for {
			request, err := call.Recv()
			if err != nil || request.GetProgress().Leave {
				confirm(call, request.GetProgress().GetNumber())
				return err
			}
			for _, shard := range request.GetProgress().Shards {
				id := shard.ShardId
				unprocessed[id] = slices.DeleteFunc(unprocessed[id], func(end string) bool { return end <= shard.Position })
			}
			for shard := range benchShards {
				for id := strconv.Itoa(shard); len(unprocessed[id]) < 3; {
					batch := &pb.ConsumeBatch{ShardId: id, WantsProgress: true}
					for range 3 {
						block := blocks[rand.N(len(blocks))]
						batch.Blocks = append(batch.Blocks, &pb.RecordBlock{FirstSequenceNumber: numberOf(places[id]),
							RecordCount: block.RecordCount, Compression: block.Compression, EncodedRecords: block.EncodedRecords})
						places[id] += int(block.RecordCount)
					}
					unprocessed[id] = append(unprocessed[id], positionOf(places[id]-1))
					sendBatch(call, batch)
				}
			}
		}
	}
	return (&fakeNode{shards: benchShards, consume: send}).connect(b)
}

func BenchmarkReadRecords(b *testing.B) {
	forEachSize(b, "Next", func(b *testing.B, messages []Message) func() {
		client := backlog(b, messages)
		return func() {
			ctx := b.Context()
			subscriber, err := client.Subscribe(ctx, "s", nil)
			for i := 0; i < b.N && err == nil; i++ {
				_, err = subscriber.Next(ctx)
			}
			check(b, err)
			subscriber.Close()
		}
	})
	for _, name := range []string{"Consume", "ConsumeBatches"} {
		forEachSize(b, name, func(b *testing.B, messages []Message) func() {
			client := backlog(b, messages)
			ctx, stop := context.WithCancel(b.Context())
			metrics := new(Metrics)
			metrics.OnEvent = func(Event) {
				if metrics.Snapshot().Records >= int64(b.N) {
					stop()
				}
			}
			options := &ConsumerOptions{ReaderOptions: ReaderOptions{Metrics: metrics}}
			return func() {
				if name == "Consume" {
					check(b, client.Consume(ctx, "s", "g", func(context.Context, Record) error { return nil }, options))
				} else {
					check(b, client.ConsumeBatches(ctx, "s", "g", func(context.Context, []Record) error { return nil }, options))
				}
			}
		})
	}
}
