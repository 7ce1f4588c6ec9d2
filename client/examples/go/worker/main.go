// Worker prints a stream's records as one worker of a consumer group.
// SIGINT or SIGTERM makes it checkpoint and leave the group.
package main

import (
	"context"
	"errors"
	"flag"
	"os/signal"
	"syscall"

	pb "trireme.dev/examples/gen/trireme/v1"
	"trireme.dev/examples/trireme"
)

func work(ctx context.Context, c *trireme.Connection) error {
	leaseMs := flag.Int64("lease-ms", 10_000, "the lease duration of a new group")
	if flag.Parse(); flag.NArg() != 2 {
		return errors.New("usage: worker [--lease-ms MILLISECONDS] STREAM GROUP")
	}
	w := &worker{
		connection: c,
		groups:     pb.NewConsumerGroupsClient(c),
		process:    trireme.PrintRecord,
		joinRequest: &pb.JoinConsumerGroupRequest{
			StreamName: flag.Arg(0),
			GroupName:  flag.Arg(1),
			WorkerId:   trireme.RandomID(),
			Settings:   &pb.ConsumerGroupSettings{LeaseDurationMs: *leaseMs},
		},
	}
	signaled, cancel := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer cancel()
	return w.run(ctx, signaled.Done())
}

func main() { trireme.Main(work) }
