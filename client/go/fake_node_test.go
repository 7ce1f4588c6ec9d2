package trireme

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net"
	"strconv"
	"sync/atomic"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "trireme.dev/trireme/triremev1"
)

// fakeNode has one stream, whose shards are named by their numbers.
type fakeNode struct {
	pb.UnimplementedRecordsServer
	pb.UnimplementedStreamsServer
	pb.UnimplementedConsumersServer

	shards  int
	isMixed func() bool  // Whether any node runs release 0.4. Nil: never.
	asked   atomic.Int32 // The streaming calls without a request.
	put     func(*pb.PutRecordsRequest) error
	consume func(*pb.ConsumeOpen, pb.Consumers_ConsumeServer) error
	log     *slog.Logger
}

func (n *fakeNode) connect(t testing.TB) *Client {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	server := grpc.NewServer()
	pb.RegisterRecordsServer(server, n)
	pb.RegisterStreamsServer(server, n)
	pb.RegisterConsumersServer(server, n)
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	client, err := NewClient(Config{Endpoints: []string{listener.Addr().String()}, Logger: n.log})
	check(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func rejection(reason, message string) error {
	rejected, _ := status.New(codes.FailedPrecondition, message).WithDetails(&errdetails.ErrorInfo{Reason: reason})
	return rejected.Err()
}

// numberOf returns the sequence number of a shard's record.
func numberOf(place int) string {
	number := new(big.Int).Lsh(big.NewInt(int64(place)), 80)
	return fmt.Sprintf("49%054d", number)
}

func (n *fakeNode) ListShards(context.Context, *pb.ListShardsRequest) (*pb.ListShardsResponse, error) {
	listed := &pb.ListShardsResponse{StreamId: "1"}
	for shard := range int64(n.shards) {
		start := new(big.Int).Lsh(big.NewInt(shard), 128)
		keys := &pb.HashKeyRange{StartingHashKey: start.Div(start, big.NewInt(int64(n.shards))).String()}
		listed.Shards = append(listed.Shards, &pb.Shard{ShardId: fmt.Sprint(shard), HashKeyRange: keys})
	}
	return listed, nil
}

// PutRecords uses the producer's numbers as the places of the records.
func (n *fakeNode) PutRecords(_ context.Context, request *pb.PutRecordsRequest) (*pb.PutRecordsResponse, error) {
	if err := n.put(request); err != nil {
		return nil, err
	}
	response := &pb.PutRecordsResponse{EnforcesOrder: true}
	for _, entry := range request.Records {
		response.Records = append(response.Records, &pb.PutRecordsResult{SequenceNumber: numberOf(int(entry.Number))})
	}
	for _, run := range request.Batches {
		result := &pb.RecordBatchResult{ShardId: run.ShardId, FirstSequenceNumber: numberOf(int(run.Numbers[0]))}
		response.Batches = append(response.Batches, result)
	}
	return response, nil
}

// PutRecordsStream sends its headers only with its first response or its status, as nginx does.
func (n *fakeNode) PutRecordsStream(call pb.Records_PutRecordsStreamServer) error {
	headers := metadata.Pairs("trireme-encoded-records", "zstd")
	if n.isMixed == nil || !n.isMixed() {
		headers.Set("trireme-stores-headers", "1")
	}
	_ = call.SetHeader(headers) // If it fails, so does Recv.
	for isEmpty := true; ; isEmpty = false {
		request, err := call.Recv()
		if err == io.EOF && isEmpty {
			n.asked.Add(1)
			return nil
		}
		if err != nil {
			return err
		}
		response, err := n.PutRecords(call.Context(), request)
		if err != nil {
			return err
		}
		_ = call.Send(response) // The next Recv fails too.
	}
}

// Consume assigns the shards that the client does not hold, with leases that never lapse.
func (n *fakeNode) Consume(call pb.Consumers_ConsumeServer) error {
	request, err := call.Recv()
	if err != nil {
		return err
	}
	open := request.GetOpen()
	opened := &pb.ConsumeOpened{ProgressIntervalMs: 1000, Settings: &pb.ConsumerGroupSettings{LeaseDurationMs: 60_000}}
	_ = call.Send(&pb.ConsumeResponse{Response: &pb.ConsumeResponse_Opened{Opened: opened}}) // Recv fails too.
	for shard := len(open.Shards); shard < n.shards; shard++ {
		assigned := &pb.ShardAssigned{ShardId: strconv.Itoa(shard), LeaseCounter: 1}
		_ = call.Send(&pb.ConsumeResponse{Response: &pb.ConsumeResponse_Assigned{Assigned: assigned}})
	}
	confirm(call, 0)
	return n.consume(open, call)
}

func confirm(call pb.Consumers_ConsumeServer, committed uint64) {
	confirmed := &pb.ConsumeConfirmed{Committed: committed, ValidUntilMs: new(int64(1 << 53))}
	_ = call.Send(&pb.ConsumeResponse{Response: &pb.ConsumeResponse_Confirmed{Confirmed: confirmed}})
}

func sendBatch(call pb.Consumers_ConsumeServer, batch *pb.ConsumeBatch) {
	_ = call.Send(&pb.ConsumeResponse{Response: &pb.ConsumeResponse_Batch{Batch: batch}})
}

// blockOf compresses the records if a producer would.
func blockOf(firstPlace int, messages ...Message) *pb.RecordBlock {
	var run pb.RecordBatch
	for _, message := range messages {
		run.EncodedRecords = appendRecord(run.EncodedRecords, &message)
	}
	newCompressor(&ProducerOptions{}).compress(&run)
	return &pb.RecordBlock{
		FirstSequenceNumber: numberOf(firstPlace), ArrivalMs: 1234, RecordCount: uint32(len(messages)),
		Compression: run.Compression, EncodedRecords: run.EncodedRecords,
	}
}
