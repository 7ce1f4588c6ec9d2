package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

type kafkaBroker struct {
	addresses []string
	authority string
}

func (b kafkaBroker) connect(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(b.with(options)...))
}

func (b kafkaBroker) with(options []kgo.Opt) []kgo.Opt {
	options = append(options, kgo.SeedBrokers(b.addresses...))
	if b.authority != "" {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(must(os.ReadFile(b.authority)))
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	return options
}

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(),
	"lz4":  kgo.Lz4Compression(),
	"zstd": kgo.ZstdCompression().WithLevel(1),
}

type kafkaProducer struct {
	client *kgo.Client
	keys   [][]byte
}

// Idempotence is on by default.
func producerOptions(j *job, topic string) []kgo.Opt {
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(topic),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.ProducerBatchCompression(codecs[j.Codec]),
		kgo.ProducerBatchMaxBytes(512 << 10),
		kgo.ProducerLinger(0),
	}
	if j.isBulk() {
		// The buffer is as large as that of Trireme's producer.
		options = append(options,
			kgo.ProducerLinger(20*time.Millisecond), kgo.MaxBufferedRecords(32<<20/j.Size))
	} else if j.InFlight > 0 {
		options = append(options, kgo.MaxBufferedRecords(j.InFlight))
	}
	return options
}

func (b kafkaBroker) producer(j *job, keys []string) producer {
	p := &kafkaProducer{client: b.connect(producerOptions(j, j.Stream)...)}
	for _, key := range keys {
		p.keys = append(p.keys, []byte(key))
	}
	return p
}

func onProduced(_ *kgo.Record, err error) { succeed(err) }

func (p *kafkaProducer) put(key int, data []byte) {
	p.client.Produce(context.Background(), &kgo.Record{Key: p.keys[key], Value: data}, onProduced)
}

func (p *kafkaProducer) flush() { succeed(p.client.Flush(context.Background())) }
func (p *kafkaProducer) close() { p.client.Close() }

type kafkaReader struct{ client *kgo.Client }

func readerOptions(j *job, more ...kgo.Opt) []kgo.Opt {
	return append(more,
		kgo.ConsumeTopics(j.Stream),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchMaxPartitionBytes(4<<20),
	)
}

func (b kafkaBroker) reader(j *job) reader { return kafkaReader{b.connect(readerOptions(j)...)} }

func (b kafkaBroker) group(j *job) {
	awaitStart()
	r := kafkaReader{b.connect(readerOptions(j, kgo.ConsumerGroup(j.Stream))...)}
	defer r.close()
	r.readUntil(newChecker(j), j.Count)
	finish(map[string]float64{})
}

// A transaction lasts a second, because each commit empties the pipeline.
func (b kafkaBroker) relay(j *job) {
	ctx := context.Background()
	options := append(producerOptions(j, j.Target), readerOptions(j, kgo.ConsumerGroup(j.Target),
		kgo.TransactionalID(j.Target), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	awaitStart()
	session := must(kgo.NewGroupTransactSession(b.with(options)...))
	defer session.Close()
	for seen := 0; seen < j.Count; {
		succeed(session.Begin())
		for start := time.Now(); seen < j.Count && time.Since(start) < time.Second; {
			fetches := session.PollFetches(ctx)
			succeed(fetches.Err())
			seen += fetches.NumRecords()
			fetches.EachRecord(func(record *kgo.Record) {
				session.Produce(ctx, &kgo.Record{Key: record.Key, Value: record.Value}, onProduced)
			})
		}
		if !must(session.End(ctx, kgo.TryCommit)) {
			log.Fatal("a transaction was aborted")
		}
	}
	finish(map[string]float64{})
}

func (r kafkaReader) readUntil(c *checker, count int) {
	for c.seen < count {
		fetches := r.client.PollFetches(context.Background())
		succeed(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { check(c, record.Key, record.Value) })
	}
}

func (r kafkaReader) close() { r.client.Close() }
