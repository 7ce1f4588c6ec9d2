package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"syscall"
	"time"

	"trireme.dev/trireme"
)

func milliseconds(text string) time.Duration { return must(time.ParseDuration(text + "ms")) }

func relay(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	double := func(_ context.Context, record trireme.Record) ([]trireme.Message, error) {
		if string(record.Data) == "drop" {
			return nil, nil
		}
		return []trireme.Message{{Data: append(bytes.Clone(record.Data), 'a')}, {Data: append(record.Data, 'b')}}, nil
	}
	options := &trireme.ConsumerOptions{LeaseDuration: milliseconds(arguments[2])}
	return client.Relay(ctx, stream, arguments[0], arguments[1], double, options)
}

func drain(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	options := trireme.ReaderOptions{UntilEnd: true, Filter: trireme.Filter{Keys: arguments[1:]}}
	if group := arguments[0]; group != "-" {
		return client.Consume(ctx, stream, group, func(_ context.Context, record trireme.Record) error {
			printRecord(record)
			return nil
		}, &trireme.ConsumerOptions{ReaderOptions: options})
	}
	subscriber := must(client.Subscribe(ctx, stream, &trireme.SubscriberOptions{ReaderOptions: options}))
	defer subscriber.Close()
	for {
		record, err := subscriber.Next(ctx)
		if err == io.EOF {
			return nil
		}
		printRecord(must(record, err))
	}
}

func retry(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	options := &trireme.ConsumerOptions{MaxAttempts: 3, RetryBackoff: 10 * time.Millisecond, DeadLetterStream: arguments[1]}
	options.UntilEnd = true
	return client.Consume(ctx, stream, arguments[0], func(_ context.Context, record trireme.Record) error {
		if string(record.Data) == "bad" {
			fmt.Println("attempt", record.Key, string(record.Data))
			return errors.New("bad record")
		}
		printRecord(record)
		return nil
	}, options)
}

func hang(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	stall := milliseconds(arguments[1])
	options := &trireme.ConsumerOptions{LeaseDuration: 3 * time.Second, StallWarning: stall / 2, StallTimeout: stall}
	options.OnLeaseLost = func(shard string) { fmt.Println("lost", shard) }
	return client.Consume(ctx, stream, arguments[0], func(ctx context.Context, record trireme.Record) error {
		if string(record.Data) == "hang" {
			fmt.Println("hanging", record.ShardID)
			// OnLeaseLost would wait until this handler has returned.
			context.AfterFunc(ctx, func() { options.OnLeaseLost(record.ShardID) })
			select {}
		}
		printRecord(record)
		return nil
	}, options)
}
