package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"trireme.dev/trireme"
)

func putLines(ctx context.Context, producer *trireme.Producer) (err error) {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 16<<20)
	for err == nil && lines.Scan() {
		words := strings.Fields(lines.Text())
		message := trireme.Message{Key: words[0], Data: []byte(words[1])}
		for _, word := range words[2:] {
			name, value, _ := strings.Cut(word, "=")
			message.Headers = append(message.Headers, trireme.Header{Name: name, Value: []byte(value)})
		}
		err = producer.Put(ctx, message, nil)
	}
	return errors.Join(err, lines.Err())
}

func upload(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	timeout := milliseconds(arguments[0])
	// The scenarios count the bytes on the link.
	producer := client.NewProducer(stream, &trireme.ProducerOptions{DeliveryTimeout: timeout, DisableCompression: true})
	return errors.Join(putLines(ctx, producer), producer.Close(ctx))
}

func share(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	producer := client.NewProducer(stream, nil)
	var havePut, callers sync.WaitGroup
	var turn sync.Mutex
	count := must(strconv.Atoi(arguments[0]))
	havePut.Add(count)
	for range count {
		callers.Go(func() {
			must(0, producer.Put(ctx, trireme.Message{Key: "k", Data: []byte("v")}, nil))
			havePut.Done()
			havePut.Wait()
			turn.Lock()
			defer turn.Unlock()
			for _, kind := range []string{"first", "second"} {
				result := "ok"
				if err := producer.Flush(ctx); err != nil {
					failure, _ := errors.AsType[*trireme.Error](err)
					result = failure.Reason
				}
				fmt.Println(kind, result)
			}
		})
	}
	callers.Wait()
	return producer.Close(ctx)
}

// forget leaves the producer to the client, or closes it as if after a signal.
func forget(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	producer := client.NewProducer(stream, nil)
	ctx, stop := context.WithCancel(ctx)
	if arguments[0] == "signal" {
		defer producer.Close(ctx)
	}
	defer stop()
	return putLines(ctx, producer)
}

func forward(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	producer := client.NewProducer(arguments[0], nil)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var left atomic.Int64
	left.Store(must(strconv.ParseInt(arguments[1], 10, 64)))
	return client.ConsumeBatches(ctx, stream, "forward", func(ctx context.Context, records []trireme.Record) error {
		var puts sync.WaitGroup
		for _, record := range records {
			puts.Go(func() { must(0, producer.Put(ctx, trireme.Message{Key: record.Key, Data: record.Data}, nil)) })
		}
		puts.Wait()
		err := producer.Flush(ctx)
		if err == nil && left.Add(-int64(len(records))) == 0 {
			stop()
		}
		return err
	}, nil)
}
