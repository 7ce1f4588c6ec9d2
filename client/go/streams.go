package trireme

import (
	"context"
	"errors"
	"time"

	pb "trireme.dev/trireme/triremev1"
)

const statusPollPeriod = 100 * time.Millisecond

// CreateStream returns once the stream accepts records. It fails with [ErrInUse]
// if the name is taken.
func (c *Client) CreateStream(ctx context.Context, name string, shards int32) error {
	request := &pb.CreateStreamRequest{StreamName: name, ShardCount: shards}
	if _, err := pb.NewStreamsClient(c).CreateStream(ctx, request); err != nil {
		return err
	}
	return c.waitWhile(ctx, name, pb.StreamStatus_CREATING)
}

// CreateEncryptedStream is like [Client.CreateStream], but the stream is
// encrypted at rest from its first record on. The nodes need a master key.
func (c *Client) CreateEncryptedStream(ctx context.Context, name string, shards int32) error {
	request := &pb.CreateEncryptedStreamRequest{StreamName: name, ShardCount: shards}
	if _, err := pb.NewStreamsClient(c).CreateEncryptedStream(ctx, request); err != nil {
		return err
	}
	return c.waitWhile(ctx, name, pb.StreamStatus_CREATING)
}

// DescribeStream returns a stream's status and settings.
func (c *Client) DescribeStream(ctx context.Context, name string) (*pb.StreamDescriptionSummary, error) {
	request := &pb.DescribeStreamSummaryRequest{StreamName: name}
	response, err := pb.NewStreamsClient(c).DescribeStreamSummary(ctx, request)
	return response.GetStreamDescriptionSummary(), err
}

// ListStreams returns the names of all streams.
func (c *Client) ListStreams(ctx context.Context) ([]string, error) {
	var names []string
	for request := new(pb.ListStreamsRequest); ; {
		page, err := pb.NewStreamsClient(c).ListStreams(ctx, request)
		if err != nil {
			return nil, err
		}
		names = append(names, page.StreamNames...)
		if request.NextToken = page.NextToken; page.NextToken == "" {
			return names, nil
		}
	}
}

// DeleteStream returns once the stream is gone.
func (c *Client) DeleteStream(ctx context.Context, name string) error {
	request := &pb.DeleteStreamRequest{StreamName: name}
	if _, err := pb.NewStreamsClient(c).DeleteStream(ctx, request); err != nil {
		return err
	}
	if err := c.waitWhile(ctx, name, pb.StreamStatus_DELETING); !errors.Is(err, ErrNotFound) {
		return err
	}
	return nil
}

func (c *Client) waitWhile(ctx context.Context, name string, status pb.StreamStatus) error {
	ctx, cancel := c.withTimeout(ctx)
	defer cancel()
	for {
		summary, err := c.DescribeStream(ctx, name)
		if err != nil || summary.GetStreamStatus() != status {
			return err
		}
		select {
		case <-time.After(statusPollPeriod):
		case <-ctx.Done():
			failure := unknown("stream '%s' is still %v", name, status)
			failure.cause = ctx.Err()
			return failure
		}
	}
}

// listShards returns all pages as one.
func (c *Client) listShards(ctx context.Context, stream string) (*pb.ListShardsResponse, error) {
	var shards []*pb.Shard
	for request := (&pb.ListShardsRequest{StreamName: stream}); ; {
		page, err := pb.NewStreamsClient(c).ListShards(ctx, request)
		if err != nil {
			return nil, err
		}
		if shards = append(shards, page.Shards...); page.NextToken == "" {
			page.Shards = shards
			return page, nil
		}
		request = &pb.ListShardsRequest{NextToken: page.NextToken}
	}
}
