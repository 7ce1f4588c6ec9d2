// Nodes that may take little of their machine (`disk`, `memory`): they stay
// below it however much they are given, and go on with more.
#include <fcntl.h>
#include <grpcpp/grpcpp.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "client/error.h"
#include "tests/cluster/cluster_test.h"
#include "trireme/v1/records.grpc.pb.h"

namespace trireme {
namespace {

constexpr uint64_t kMiB = 1u << 20;

// Space that others take beside a node's own files: less has to be put.
void TakeSpace(const std::string& folder, uint64_t bytes) {
  std::filesystem::create_directories(folder);
  const int file = ::open((folder + "/of-others").c_str(),
                          O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  ASSERT_GE(file, 0);
  ASSERT_EQ(::posix_fallocate(file, 0, static_cast<off_t>(bytes)), 0);
  ::close(file);
}

class DiskLimitTest : public ClusterTest {
 protected:
  static constexpr uint64_t kDiskBytes = 1024 * kMiB;
  static constexpr uint64_t kOthersBytes = 560 * kMiB;
  // docs/operate/sizing.md: what small files may take beyond it.
  static constexpr uint64_t kMarginBytes = 64 * kMiB;

  void SetUp() override {
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      ASSERT_NO_FATAL_FAILURE(TakeSpace(cluster_.data_dir(node), kOthersBytes));
      cluster_.Configure(node, "disk: 1GiB\n");
    }
    options_.data_bytes = 20'000;
    options_.write_timeout = absl::Seconds(2);
    ClusterTest::SetUp();
  }

  void NoteSizes() {
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      largest_ = std::max(largest_, BytesOnDisk(cluster_.data_dir(node)));
    }
  }

  uint64_t largest_ = 0;
};

TEST_F(DiskLimitTest, AFloodIsRefusedBelowTheLimitAndGoesOnAboveIt) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  // Each tells of it while the flood goes on.
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    EXPECT_TRUE(Await([&] {
      NoteSizes();
      return client::Reason(PutOne(node)) == "DiskFull";
    }));
  }
  load.Stop();
  ExpectEverythingIsRead();
  NoteSizes();
  EXPECT_LE(largest_, kDiskBytes + kMarginBytes);
  const auto status = cluster_.ClientOf(0)->GetClusterStatus();
  ASSERT_OK(status.status());
  for (const v1::NodeStatus& node : status->nodes()) {
    EXPECT_GT(node.disk_used_bytes(), kOthersBytes);
    EXPECT_LE(node.disk_used_bytes() + node.disk_free_bytes(), kDiskBytes);
  }

  ASSERT_OK(cluster_.TerminateAll());
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    cluster_.Configure(node, "disk: 2GiB\n");
  }
  cluster_.StartAll();
  ASSERT_OK(cluster_.WaitReady());
  EXPECT_TRUE(Await([&] { return PutOne(0).ok(); }));
  ExpectEverythingIsRead();
}

class MemoryLimitTest : public ClusterTest {
 protected:
  static constexpr uint64_t kMemoryBytes = 512 * kMiB;

  void SetUp() override {
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      cluster_.Configure(node, "memory: 512MiB\n");
    }
    options_.data_bytes = 200'000;
    ClusterTest::SetUp();
  }
};

TEST_F(MemoryLimitTest, RecordsOfAllSizesAndTheirReadersStayBelowTheLimit) {
  constexpr uint64_t kLargeBytes = 180 * kMiB;
  LoadOptions small = options_;
  small.stream = "small";
  small.data_bytes = 20;
  small.batch_records = 500;
  ASSERT_OK(MakeStream(cluster_, small));
  History of_small;
  std::array<std::unique_ptr<PushedReader>, 4> readers;
  for (size_t i = 0; i < readers.size(); ++i) {
    readers[i] = std::make_unique<PushedReader>(
        cluster_.addresses(static_cast<int>(i) % ClusterProcess::kNodes),
        i % 2 == 0 ? small.stream : options_.stream);
  }
  Load load_of_small(cluster_, small, &of_small);
  Load load(cluster_, options_, &history_);
  EXPECT_TRUE(Await([&] {
    return history_.acked_count() * options_.data_bytes > kLargeBytes;
  }));
  load_of_small.Stop();
  load.Stop();
  EXPECT_TRUE(cluster_.Ended().empty());
  ExpectEverythingIsRead();
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    const uint64_t peak = cluster_.PeakMemoryBytes(node);
    std::printf("  node %d took %llu MiB at most\n", node,
                static_cast<unsigned long long>(peak / kMiB));
    EXPECT_GT(peak, 0u);
    EXPECT_LE(peak, kMemoryBytes);
  }
}

TEST_F(MemoryLimitTest, ANodeServesAgainRightAfterABurstOfHugeRequests) {
  constexpr int kCallers = 48;
  // Each call has a new connection, and is not retried.
  const auto put = [this](const v1::PutRecordRequest& request) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    const auto records = v1::Records::NewStub(grpc::CreateCustomChannel(
        cluster_.address(0), grpc::InsecureChannelCredentials(), arguments));
    grpc::ClientContext context;
    v1::PutRecordResponse response;
    return records->PutRecord(&context, request, &response);
  };
  v1::PutRecordRequest small;
  small.set_stream_name(options_.stream);
  small.set_partition_key("key");
  ASSERT_TRUE(Await([&] { return put(small).ok(); }));
  v1::PutRecordRequest huge = small;
  huge.mutable_data()->assign(15 * kMiB, 'x');
  std::vector<std::jthread> callers(kCallers);
  for (std::jthread& caller : callers)
    caller = std::jthread([&] { EXPECT_FALSE(put(huge).ok()); });
  callers.clear();

  const grpc::Status after = put(small);
  EXPECT_TRUE(after.ok()) << after.error_message();
  const uint64_t peak = cluster_.PeakMemoryBytes(0);
  std::printf("  the node took %llu MiB at most\n",
              static_cast<unsigned long long>(peak / kMiB));
  EXPECT_LE(peak, kMemoryBytes);
}

}  // namespace
}  // namespace trireme
