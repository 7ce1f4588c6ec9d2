package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

type kafkaBroker struct {
	addresses []string
	authority string
}

func (b kafkaBroker) connect(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(b.addresses...))
	if b.authority != "" {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(must(os.ReadFile(b.authority)))
		options = append(options, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	return must(kgo.NewClient(options...))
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
func (b kafkaBroker) producer(j *job, keys []string) producer {
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(j.Stream),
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
	p := &kafkaProducer{client: b.connect(options...)}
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

func (b kafkaBroker) reader(j *job) reader {
	return kafkaReader{b.connect(
		kgo.ConsumeTopics(j.Stream),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchMaxPartitionBytes(4<<20),
	)}
}

func (r kafkaReader) readUntil(c *checker, count int) {
	for c.seen < count {
		fetches := r.client.PollFetches(context.Background())
		succeed(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { check(c, record.Key, record.Value) })
	}
}

func (r kafkaReader) close() { r.client.Close() }
