package main

import (
	"context"
	"sync"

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

func (b triremeBroker) group(j *job) {
	client, c := b.connect(), newChecker(j)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var mu sync.Mutex
	awaitStart()
	succeed(client.ConsumeBatches(ctx, j.Stream, "group", func(_ context.Context, records []trireme.Record) error {
		mu.Lock()
		defer mu.Unlock()
		for i := range records {
			check(c, records[i].Key, records[i].Data)
		}
		if c.seen == j.Count {
			finish(map[string]float64{})
			stop()
		}
		return nil
	}, nil))
	succeed(client.Close())
}

func (b triremeBroker) relay(j *job) {
	client := b.connect()
	var options trireme.ConsumerOptions
	options.UntilEnd = true
	awaitStart()
	succeed(client.Relay(context.Background(), j.Stream, "relay", j.Target,
		func(_ context.Context, record trireme.Record) ([]trireme.Message, error) {
			return []trireme.Message{{Data: record.Data}}, nil
		}, &options))
	finish(map[string]float64{})
	succeed(client.Close())
}

func (r triremeReader) close() {
	r.subscriber.Close()
	succeed(r.client.Close())
}
