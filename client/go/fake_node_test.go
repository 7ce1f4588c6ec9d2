package trireme

import (
	"context"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"os"
	"strconv"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "trireme.dev/trireme/triremev1"
)

// TestMain keeps the user's own connection settings from the tests' clients.
func TestMain(m *testing.M) {
	for _, name := range []string{"TRIREME_ENDPOINT", "TRIREME_CONTEXT", "TRIREME_TLS_CA", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"} {
		os.Unsetenv(name)
	}
	m.Run()
}

// fakeNode has one stream, whose shards are named by their numbers.
type fakeNode struct {
	pb.UnimplementedRecordsServer
	pb.UnimplementedStreamsServer
	pb.UnimplementedConsumerGroupsServer

	shards    int
	isOld     func() bool // Whether it runs release 0.4. Nil: never.
	put       func(*pb.PutRecordsRequest) error
	subscribe func(*pb.SubscribeToShardRequest, grpc.ServerStream) error
	log       *slog.Logger
}

func (n *fakeNode) connect(t testing.TB) *Client {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	server := grpc.NewServer()
	pb.RegisterRecordsServer(server, n)
	pb.RegisterStreamsServer(server, n)
	pb.RegisterConsumerGroupsServer(server, n)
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

func (n *fakeNode) PutRecordsStream(call pb.Records_PutRecordsStreamServer) error {
	headers := metadata.Pairs("trireme-batched-records", "5000")
	if n.isOld == nil || !n.isOld() {
		headers.Set("trireme-encoded-records", "1")
	}
	_ = call.SendHeader(headers) // If it fails, so does Recv.
	for {
		request, err := call.Recv()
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

func (n *fakeNode) SubscribeToShard(request *pb.SubscribeToShardRequest, call pb.Records_SubscribeToShardServer) error {
	if err := n.subscribe(request, call); err != nil {
		return err
	}
	<-call.Context().Done()
	return nil
}

func (n *fakeNode) JoinConsumerGroup(_ context.Context, request *pb.JoinConsumerGroupRequest,
) (*pb.JoinConsumerGroupResponse, error) {
	return &pb.JoinConsumerGroupResponse{Worker: &pb.WorkerHandle{}, Settings: request.Settings}, nil
}

func (n *fakeNode) Heartbeat(context.Context, *pb.HeartbeatRequest) (*pb.HeartbeatResponse, error) {
	response := new(pb.HeartbeatResponse)
	for shard := range n.shards {
		response.Leases = append(response.Leases, &pb.WorkerLease{ShardId: strconv.Itoa(shard), Details: &pb.LeaseDetails{}})
	}
	return response, nil
}

func (n *fakeNode) Checkpoint(_ context.Context, request *pb.CheckpointRequest) (*pb.CheckpointResponse, error) {
	response := new(pb.CheckpointResponse)
	for range request.Checkpoints {
		response.Results = append(response.Results, &pb.LeaseResult{})
	}
	return response, nil
}

func (n *fakeNode) LeaveConsumerGroup(context.Context, *pb.LeaveConsumerGroupRequest,
) (*pb.LeaveConsumerGroupResponse, error) {
	return &pb.LeaveConsumerGroupResponse{}, nil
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
