// The driver runs the Go library for the scenarios (../drivers.py has the commands).
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"sync/atomic"
	"syscall"

	"trireme.dev/trireme"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func produce(ctx context.Context, client *trireme.Client, stream string, _ []string) error {
	producer := client.NewProducer(stream, nil)
	return errors.Join(putLines(ctx, producer), producer.Close(ctx))
}

func printRecord(record trireme.Record) {
	words := []any{"record", record.Key, string(record.Data)}
	for _, header := range record.Headers {
		words = append(words, header.Name+"="+string(header.Value))
	}
	fmt.Println(words...)
}

func consume(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	options := trireme.ConsumerOptions{
		LeaseDuration: milliseconds(arguments[1]),
		OnLeaseLost:   func(shard string) { fmt.Println("lost", shard) },
	}
	options.OnRecordsExpired = func(shard string) { fmt.Println("expired", shard) }
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	limit := must(strconv.ParseInt(arguments[2], 10, 64))
	var count atomic.Int64
	return client.Consume(ctx, stream, arguments[0], func(_ context.Context, record trireme.Record) error {
		printRecord(record)
		if count.Add(1) == limit {
			stop()
		}
		return nil
	}, &options)
}

func subscribe(ctx context.Context, client *trireme.Client, stream string, arguments []string) error {
	var options trireme.SubscriberOptions
	if err := json.Unmarshal(must(os.ReadFile(arguments[0])), &options.Positions); err != nil {
		return err
	}
	subscriber := must(client.Subscribe(ctx, stream, &options))
	defer subscriber.Close()
	for range must(strconv.Atoi(arguments[1])) {
		record := must(subscriber.Next(ctx))
		printRecord(record)
	}
	return os.WriteFile(arguments[0], must(json.Marshal(subscriber.Positions())), 0o600)
}

func main() {
	commands := map[string]func(context.Context, *trireme.Client, string, []string) error{
		"produce": produce, "consume": consume, "subscribe": subscribe,
		"upload": upload, "share": share, "forget": forget, "forward": forward,
		"relay": relay, "drain": drain, "retry": retry, "hang": hang,
	}
	client := must(trireme.NewClient(trireme.Config{}))
	defer client.Close()
	if err := commands[os.Args[1]](context.Background(), client, os.Args[2], os.Args[3:]); err != nil {
		log.Fatal(err)
	}
}
