package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	nodes    = 3
	patience = 30 * time.Second
	// More unacknowledged records do not make JetStream faster.
	bulkInFlight = 16_000
	keyHeader    = "k"
)

type jetStreamBroker struct{ addresses string }

func (b jetStreamBroker) connect(options ...jetstream.JetStreamOpt) jetstream.JetStream {
	connection := must(nats.Connect(b.addresses, nats.RetryOnFailedConnect(true)))
	return must(jetstream.New(connection, options...))
}

// streamsOf returns one stream for each shard. Its name is also its subject.
func streamsOf(j *job) []string {
	names := make([]string, j.Shards)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%d", j.Stream, i)
	}
	return names
}

func createJetStreams(b broker, j *job) {
	js := b.(jetStreamBroker).connect()
	defer js.Conn().Close()
	for i, name := range streamsOf(j) {
		config := jetstream.StreamConfig{Name: name, Subjects: []string{name}, Replicas: nodes}
		await("a new stream", func() error {
			_, err := js.CreateStream(context.Background(), config)
			return err
		})
		lead(js, name, fmt.Sprintf("node-%d", i%nodes+1))
	}
	finish(map[string]float64{})
}

func deleteJetStreams(b broker, j *job) {
	js := b.(jetStreamBroker).connect()
	defer js.Conn().Close()
	for _, name := range streamsOf(j) {
		succeed(js.DeleteStream(context.Background(), name))
	}
	finish(map[string]float64{})
}

// lead makes a server the stream's leader: otherwise chance spreads them.
func lead(js jetstream.JetStream, name, server string) {
	await(server+" as leader", func() error {
		stream, err := js.Stream(context.Background(), name)
		if err != nil || stream.CachedInfo().Cluster.Leader == server {
			return err
		}
		_, err = js.Conn().Request("$JS.API.STREAM.LEADER.STEPDOWN."+name,
			[]byte(`{"placement": {"preferred": "`+server+`"}}`), time.Second)
		return errors.Join(errors.New("another one leads"), err)
	})
}

func await(what string, try func() error) {
	deadline := time.Now().Add(patience)
	for err := try(); err != nil; err = try() {
		if time.Now().After(deadline) {
			log.Fatalf("waited %v for %s: %v", patience, what, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

type jetStreamProducer struct {
	js      jetstream.JetStream
	streams []string
	// JetStream has no keys, so they are sent only where a reader checks them.
	keys []string
}

func (b jetStreamBroker) producer(j *job, keys []string) producer {
	inFlight := bulkInFlight
	if j.InFlight > 0 {
		inFlight = j.InFlight
	}
	if j.Readers == 0 {
		keys = nil
	}
	js := b.connect(
		jetstream.WithPublishAsyncMaxPending(inFlight),
		jetstream.WithPublishAsyncErrHandler(
			func(_ jetstream.JetStream, _ *nats.Msg, err error) { succeed(err) }))
	return &jetStreamProducer{js, streamsOf(j), keys}
}

func (p *jetStreamProducer) put(key int, data []byte) {
	message := &nats.Msg{Subject: p.streams[key%len(p.streams)], Data: data}
	if p.keys != nil {
		message.Header = nats.Header{keyHeader: {p.keys[key]}}
	}
	must(p.js.PublishMsgAsync(message, jetstream.WithStallWait(patience)))
}

func (p *jetStreamProducer) flush() { <-p.js.PublishAsyncComplete() }
func (p *jetStreamProducer) close() { p.js.Conn().Close() }

type jetStreamReader struct {
	js       jetstream.JetStream
	messages chan jetstream.Msg
}

func (b jetStreamBroker) reader(j *job) reader {
	r := jetStreamReader{b.connect(), make(chan jetstream.Msg, j.Count)}
	for _, name := range streamsOf(j) {
		consumer := must(r.js.OrderedConsumer(
			context.Background(), name, jetstream.OrderedConsumerConfig{}))
		must(consumer.Consume(func(message jetstream.Msg) { r.messages <- message }))
	}
	return r
}

func (r jetStreamReader) readUntil(c *checker, count int) {
	for c.seen < count {
		message := <-r.messages
		check(c, message.Headers().Get(keyHeader), message.Data())
	}
}

func (r jetStreamReader) close() { r.js.Conn().Close() }
