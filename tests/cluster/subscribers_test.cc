// Subscribers that stop reading, and stopping a node that serves local reads.
#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <thread>

#include "grpcpp/grpcpp.h"
#include "tests/cluster/cluster_test.h"
#include "trireme/v1/records.grpc.pb.h"

namespace trireme {
namespace {

class SubscribersTest : public ClusterTest {
 protected:
  static constexpr uint64_t kMemoryBytes = 512u << 20;

  // One SubscribeToShard call for the whole first shard.
  struct Call {
    grpc::ClientContext context;
    std::unique_ptr<grpc::ClientReader<v1::SubscribeToShardEvent>> events;
  };

  void SetUp() override {
    for (int node = 0; node < ClusterProcess::kNodes; ++node)
      cluster_.Configure(node, "memory: 512MiB\nread: nearest\n");
    options_.shards = 1;
    ClusterTest::SetUp();
  }
  void TearDown() override {
    for (Call& call : calls_) call.context.TryCancel();
    ClusterTest::TearDown();
  }

  void PutRecords(int calls, int records, size_t bytes) {
    v1::PutRecordsRequest request;
    request.set_stream_name(options_.stream);
    for (int i = 0; i < records; ++i) {
      v1::PutRecordsEntry& record = *request.add_records();
      record.set_partition_key("k");
      record.set_data(std::string(bytes, 'x'));
    }
    const auto client = cluster_.ClientOf(0);
    for (int i = 0; i < calls; ++i) {
      const auto response = client->PutRecords(request);
      ASSERT_OK(response.status());
      ASSERT_EQ(response->failed_record_count(), 0);
    }
  }

  // Its flow-control window stays small, so what it does not read stays on the
  // node.
  std::unique_ptr<v1::Records::Stub> Connect() {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    return v1::Records::NewStub(grpc::CreateCustomChannel(
        cluster_.address(0), grpc::InsecureChannelCredentials(), arguments));
  }

  Call& Subscribe(v1::Records::Stub& stub) {
    v1::SubscribeToShardRequest request;
    request.set_stream_name(options_.stream);
    request.set_shard_id("shardId-000000000000");
    request.mutable_starting_position()->set_type(v1::TRIM_HORIZON);
    Call& call = calls_.emplace_back();
    call.events = stub.SubscribeToShard(&call.context, request);
    return call;
  }

  // One subscriber reads everything while 1,000 others read nothing. It has a
  // thread of its own, or the node would take it for stalled too.
  void ExpectBoundedMemory(int records_per_call, size_t bytes) {
    constexpr int kCalls = 20;
    ASSERT_NO_FATAL_FAILURE(PutRecords(kCalls, records_per_call, bytes));
    const int records = 2 * kCalls * records_per_call;
    const auto own = Connect();
    Call& reading = Subscribe(*own);
    int received = 0;
    std::thread reader([&] {
      v1::SubscribeToShardEvent event;
      while (received < records && reading.events->Read(&event))
        received += event.records_size();
    });
    for (int connection = 0; connection < 20; ++connection) {
      const auto stub = Connect();
      for (int i = 0; i < 50; ++i) Subscribe(*stub);
      // Each has had its first event once the node has sent its headers.
      calls_.back().events->WaitForInitialMetadata();
    }
    PutRecords(kCalls, records_per_call, bytes);
    if (HasFailure()) reading.context.TryCancel();
    reader.join();
    EXPECT_EQ(received, records);
    EXPECT_GT(cluster_.PeakMemoryBytes(0), 0u);
    EXPECT_LE(cluster_.PeakMemoryBytes(0), kMemoryBytes);
  }

  std::deque<Call> calls_;
};

TEST_F(SubscribersTest, StalledReadersOfSmallRecordsStayWithinTheMemoryLimit) {
  ExpectBoundedMemory(500, 1000);
}

TEST_F(SubscribersTest, StalledReadersOfLargeRecordsStayWithinTheMemoryLimit) {
  ExpectBoundedMemory(1, 1'000'000);
}

TEST_F(SubscribersTest, ANodeThatServesLocalReadsStopsWithExitCodeZero) {
  Subscribe(*Connect()).events->WaitForInitialMetadata();
  ASSERT_OK(cluster_.TerminateAll());
}

}  // namespace
}  // namespace trireme
