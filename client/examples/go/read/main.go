// Read prints the records that a stream has now, in order for each partition key.
package main

import (
	"context"
	"errors"
	"os"
	"time"

	pb "trireme.dev/examples/gen/trireme/v1"
	"trireme.dev/examples/trireme"
)

const pollInterval = 200 * time.Millisecond

func listShards(ctx context.Context, streams pb.StreamsClient, stream string) ([]*pb.Shard, error) {
	var shards []*pb.Shard
	request := &pb.ListShardsRequest{StreamName: stream}
	for {
		response, err := streams.ListShards(ctx, request)
		if err != nil {
			return nil, err
		}
		shards = append(shards, response.Shards...)
		if response.NextToken == "" {
			return shards, nil
		}
		request = &pb.ListShardsRequest{NextToken: response.NextToken}
	}
}

// readShard reads a parent to its end, and any other shard to its newest record.
func readShard(ctx context.Context, records pb.RecordsClient, stream, shardID string, hasChildren bool) error {
	position := &pb.GetShardIteratorRequest{
		StreamName:        stream,
		ShardId:           shardID,
		ShardIteratorType: pb.ShardIteratorType_TRIM_HORIZON,
	}
	for iterator := ""; ; {
		if iterator == "" {
			response, err := records.GetShardIterator(ctx, position)
			if err != nil {
				return err
			}
			iterator = response.ShardIterator
		}
		response, err := records.GetRecords(ctx, &pb.GetRecordsRequest{ShardIterator: iterator})
		if trireme.Reason(err) == "ExpiredIteratorException" {
			iterator = ""
			continue
		} else if err != nil {
			return err
		}
		for _, record := range response.Records {
			if err := trireme.PrintRecord(shardID, record); err != nil {
				return err
			}
			position.ShardIteratorType = pb.ShardIteratorType_AFTER_SEQUENCE_NUMBER
			position.StartingSequenceNumber = record.SequenceNumber
		}
		iterator = response.NextShardIterator
		if iterator == "" || (response.MillisBehindLatest == 0 && !hasChildren) {
			return nil
		}
		if len(response.Records) == 0 {
			time.Sleep(pollInterval)
		}
	}
}

func read(ctx context.Context, c *trireme.Connection) error {
	if len(os.Args) != 2 {
		return errors.New("usage: read STREAM")
	}
	stream := os.Args[1]
	shards, err := listShards(ctx, pb.NewStreamsClient(c), stream)
	if err != nil {
		return err
	}
	parents := map[string]bool{}
	for _, shard := range shards {
		parents[shard.ParentShardId] = true
		parents[shard.AdjacentParentShardId] = true
	}
	// Shards are listed by ID, and a child has a higher ID than its parents.
	for _, shard := range shards {
		if err := readShard(ctx, pb.NewRecordsClient(c), stream, shard.ShardId, parents[shard.ShardId]); err != nil {
			return err
		}
	}
	return nil
}

func main() { trireme.Main(read) }
