package main

import (
	"context"

	"trireme.dev/trireme"
)

type triremeBroker struct {
	addresses []string
	authority string
}

func (b triremeBroker) connect() *trireme.Client {
	return must(trireme.NewClient(trireme.Config{Endpoints: b.addresses, TLSCA: b.authority}))
}

type triremeProducer struct {
	client   *trireme.Client
	producer *trireme.Producer
	keys     []string
}

func (b triremeBroker) producer(j *job, keys []string) producer {
	client := b.connect()
	return &triremeProducer{client, client.NewProducer(j.Stream, nil), keys}
}

func (p *triremeProducer) put(key int, data []byte) {
	message := trireme.Message{Key: p.keys[key], Data: data}
	succeed(p.producer.Put(context.Background(), message, nil))
}

func (p *triremeProducer) flush() { succeed(p.producer.Flush(context.Background())) }
func (p *triremeProducer) close() { succeed(p.client.Close()) }

type triremeReader struct {
	client     *trireme.Client
	subscriber *trireme.Subscriber
}

func (b triremeBroker) reader(j *job) reader {
	client := b.connect()
	var options trireme.SubscriberOptions
	options.Start = trireme.TrimHorizon()
	return triremeReader{client, must(client.Subscribe(context.Background(), j.Stream, &options))}
}

func (r triremeReader) readUntil(c *checker, count int) {
	for c.seen < count {
		record, err := r.subscriber.Next(context.Background())
		succeed(err)
		check(c, record.Key, record.Data)
	}
}

func (r triremeReader) close() {
	r.subscriber.Close()
	succeed(r.client.Close())
}
