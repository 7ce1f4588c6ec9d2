// Subscribe prints the records of one shard as they arrive, until the shard ends.
package main

import (
	"context"
	"errors"
	"flag"
	"log"

	pb "trireme.dev/examples/gen/trireme/v1"
	"trireme.dev/examples/trireme"
)

func subscribe(ctx context.Context, c *trireme.Connection) error {
	after := flag.String("after", "", "the sequence number to resume after")
	if flag.Parse(); flag.NArg() != 2 {
		return errors.New("usage: subscribe [--after SEQUENCE_NUMBER] STREAM SHARD")
	}
	stream, shardID := flag.Arg(0), flag.Arg(1)
	start := &pb.StartingPosition{Type: pb.ShardIteratorType_TRIM_HORIZON}
	if *after != "" {
		start = trireme.After(*after)
	}
	return c.Subscribe(ctx, stream, shardID, start, func(event *pb.SubscribeToShardEvent) error {
		for _, record := range event.Records {
			if err := trireme.PrintRecord(shardID, record); err != nil {
				return err
			}
		}
		for _, child := range event.ChildShards {
			log.Printf("the shard has ended and continues in %s", child.ShardId)
		}
		return nil
	})
}

func main() { trireme.Main(subscribe) }
