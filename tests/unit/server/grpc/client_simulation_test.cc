// The real Producer and Consumer against a real server whose replication fails
// as a seed decides (docs/internals/testing.md#the-client-library). Threads are
// not scheduled by the seed, so a failure may take several runs to recur.
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <iostream>
#include <map>
#include <random>
#include <thread>

#include "absl/container/flat_hash_set.h"
#include "client/consumer.h"
#include "client/producer.h"
#include "client/shard_reader.h"
#include "client/unpack.h"
#include "gmock/gmock.h"
#include "server/grpc/grpc_server.h"
#include "server/streams/leader/lease_assigner.h"
#include "tests/sanitizers/slowdown.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

constexpr int kSimulatedKeys = 23;
constexpr int kSimulatedRecords = 6'000;
constexpr int kRecordsPerHeader = 50;
constexpr int kRecordsBetweenChanges = 750;

// The numbers of each key's records.
using KeyLogs = std::map<std::string, std::vector<int>>;

KeyLogs SubmittedLogs() {
  KeyLogs logs;
  for (int i = 0; i < kSimulatedRecords; ++i)
    logs[absl::StrCat("key", i % kSimulatedKeys)].push_back(i);
  return logs;
}

// Notes each record the first time that a worker gets it.
class FirstDeliveries {
 public:
  client::RecordProcessorFactory Factory() {
    return [this](const client::ShardLease&) {
      return std::make_unique<Processor>(this);
    };
  }
  KeyLogs AwaitAll() {
    const absl::MutexLock lock(&mu_);
    const auto has_all = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
      return seen_.size() == kSimulatedRecords;
    };
    mu_.AwaitWithTimeout(absl::Condition(&has_all),
                         absl::Seconds(60 * kSlowdown));
    return logs_;
  }

 private:
  class Processor : public client::RecordProcessor {
   public:
    explicit Processor(FirstDeliveries* all) : all_(all) {}
    absl::Status Process(const client::RecordBatch& batch,
                         client::Checkpointer& /*checkpointer*/) override {
      const absl::MutexLock lock(&all_->mu_);
      if (++all_->batches_ % 50 == 0) return absl::AbortedError("as planned");
      for (const client::UserRecord& record : batch.records) {
        const int number = std::stoi(record.data);
        if (all_->seen_.insert(number).second)
          all_->logs_[record.partition_key].push_back(number);
      }
      return absl::OkStatus();
    }

   private:
    FirstDeliveries* const all_;
  };

  absl::Mutex mu_;
  int batches_ ABSL_GUARDED_BY(mu_) = 0;
  absl::flat_hash_set<int> seen_ ABSL_GUARDED_BY(mu_);
  KeyLogs logs_ ABSL_GUARDED_BY(mu_);
};

class ClientSimulationTest : public ::testing::TestWithParam<uint32_t> {
 protected:
  ClientSimulationTest()
      : node_(/*threads=*/2),
        assigner_(&node_.replica.state().leases(), &node_.replicas,
                  &node_.timers, &node_.clock),
        plan_(GetParam()),
        faults_(GetParam()) {
    node_.FinishUpgrade();
    node_.replicas.intercept = [this](Proposal& put) { return Disturb(put); };
    node_.lifecycle.Start();
    node_.timers.Start();
    assigner_.Start();
    ticker_ = std::thread([this] {
      constexpr absl::Duration kTick = absl::Milliseconds(2);
      while (stop_.WaitFor(kTick)) {
        node_.clock.Advance(kTick);
        node_.timers.After(absl::ZeroDuration(), [] {});  // Wakes the timers.
      }
    });
    for (std::unique_ptr<GrpcServer>& server : servers_) {
      GrpcServerOptions options;
      options.address = "127.0.0.1:0";
      server = GrpcServer::Start(options).value();
      server->Serve(&node_.broker);
    }
    client_ = NewClient();
    EXPECT_OK(client_->CreateStream("s", 3));
    EXPECT_OK(client_->WaitUntilActive("s", absl::Minutes(1)));
  }
  ~ClientSimulationTest() override {
    servers_ = {};
    stop_.Cancel();
    ticker_.join();
    node_.timers.Stop();
  }

  uint32_t Below(uint32_t end) { return plan_() % end; }
  std::unique_ptr<client::Client> NewClient() {
    client::ClientOptions options;
    for (const std::unique_ptr<GrpcServer>& server : servers_)
      options.endpoints.push_back(absl::StrCat("127.0.0.1:", server->port()));
    return client::Client::Create(std::move(options)).value();
  }
  client::ProducerOptions AnyProducerOptions() {
    client::ProducerOptions options;
    options.stream_name = "s";
    options.lanes = 1 + static_cast<int>(Below(2));
    options.request_records_max = 10 + static_cast<int>(Below(60));
    options.unanswered_records_max = 600;
    if (GetParam() % 3 == 1)
      options.aggregation.emplace().aggregate_records_max = 2 + Below(10);
    return options;
  }
  // Puts all records, and calls `change` now and then.
  void Produce(const client::ProducerOptions& options,
               absl::FunctionRef<void()> change) {
    const auto own = NewClient();
    client::Producer producer(*own, options);
    const bool has_hash_keys = GetParam() % 4 == 2;
    for (int i = 0; i < kSimulatedRecords; ++i) {
      if (i % kRecordsBetweenChanges == kRecordsBetweenChanges / 2) change();
      const int key = i % kSimulatedKeys;
      client::ProducerRecord record{absl::StrCat("key", key), absl::StrCat(i)};
      // Large enough for batches to be compressed.
      if (GetParam() % 2 == 1) record.data.resize(1'000, ' ');
      if (i % kRecordsPerHeader == 0) record.headers = {{"n", absl::StrCat(i)}};
      if (has_hash_keys && key % 2 == 0) {
        record.explicit_hash_key =
            client::HashKeyText(absl::Uint128Max() / kSimulatedKeys * key);
      }
      const absl::Status taken =
          producer.Put(std::move(record), [](const auto& outcome) {
            EXPECT_OK(outcome);
            EXPECT_FALSE(outcome.ok() && outcome->content_differs);
          });
      ASSERT_OK(taken);
    }
    producer.Close();
  }
  // Each may be rejected, because the previous one has not ended.
  void ChangeShards() {
    if (Below(3) != 0) {
      client_->UpdateShardCount("s", 2 + static_cast<int>(Below(3)))
          .IgnoreError();
      return;
    }
    v1::BalanceGroupsRequest request;
    v1::ShardPlacement& move = *request.add_placements();
    move.set_stream_name("s");
    move.set_shard_id(client_->ListShards("s").value().back().shard_id());
    move.set_group_id(1 + Below(2));
    client_->BalanceGroups(request).IgnoreError();
  }
  // Those to one of the two servers, with the calls on them.
  void BreakConnections() {
    const int port = servers_[Below(2)]->port();
    for (const auto& file :
         std::filesystem::directory_iterator("/proc/self/fd")) {
      const int socket = std::stoi(file.path().filename());
      sockaddr_in6 peer{};  // Its port is where that of sockaddr_in is.
      socklen_t size = sizeof peer;
      if (getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &size) == 0 &&
          ntohs(peer.sin6_port) == port)
        shutdown(socket, SHUT_RDWR);
    }
  }
  KeyLogs StoredLogs() {
    EXPECT_OK(client_->WaitUntilActive("s", absl::Minutes(1)));
    std::vector<client::UserRecord> records;
    const std::vector<v1::Shard> shards = client_->ListShards("s").value();
    for (const v1::Shard& shard : shards) {  // Parents before children.
      client::ShardReader reader(*client_, "s", shard.shard_id(),
                                 client::FromTrimHorizon());
      while (!reader.at_end() && !reader.caught_up()) {
        const v1::GetRecordsResponse page = reader.Next().value();
        for (const v1::Record& record : page.records())
          EXPECT_OK(client::Unpack(record, /*range=*/nullptr, &records));
      }
    }
    KeyLogs logs;
    for (const client::UserRecord& record : records) {
      const int number = std::stoi(record.data);
      logs[record.partition_key].push_back(number);
      std::vector<client::Header> headers;
      if (number % kRecordsPerHeader == 0)
        headers = {{"n", absl::StrCat(number)}};
      EXPECT_TRUE(record.headers == headers) << number;
    }
    return logs;
  }

 private:
  // True if it has taken the proposal.
  bool Disturb(Proposal& put) {
    if (put.body->puts.empty()) return false;
    absl::ReleasableMutexLock lock(&mu_);
    const uint32_t fault = faults_() % 60;
    const absl::Duration delay = absl::Milliseconds(faults_() % 200);
    lock.Release();
    if (fault > 3) return false;
    // 0: it is rejected. 1: its response is lost. 2: it is late. 3: both.
    const auto fail = [&put](ErrorReason reason) {
      ProposalOutcome outcome;
      outcome.status = MakeError(reason, "as planned");
      std::exchange(put.done,
                    [](const ProposalOutcome&) {})(std::move(outcome));
    };
    if (fault == 0) {
      fail(ErrorReason::kDiskFull);
      return true;
    }
    if (fault != 2) fail(ErrorReason::kOutcomeUnknown);
    if (fault == 1) return false;
    node_.timers.After(delay, [this, late = std::move(put)]() mutable {
      node_.replicas.Commit(std::move(late));
    });
    return true;
  }

  TestNode node_;
  LeaseAssigner assigner_;
  std::mt19937 plan_;  // The test's thread's.
  absl::Mutex mu_;
  std::mt19937 faults_ ABSL_GUARDED_BY(mu_);
  client::Cancellation stop_;
  std::thread ticker_;
  std::array<std::unique_ptr<GrpcServer>, 2> servers_;
  std::unique_ptr<client::Client> client_;
};

TEST_P(ClientSimulationTest, EachKeyIsStoredAndConsumedInOrder) {
  FirstDeliveries deliveries;
  const auto workers_client = NewClient();
  std::array<std::unique_ptr<client::Consumer>, 2> workers;
  const auto replace_worker = [&](size_t index) {
    client::ConsumerOptions options;
    options.stream_name = "s";
    options.group_name = "g";
    options.lease_duration = absl::Seconds(2 * kSlowdown);
    options.reading.poll_interval = absl::Milliseconds(50);
    options.on_error = [index](absl::string_view shard,
                               const absl::Status& why) {
      std::cerr << absl::StrCat("worker ", index, " ", shard, ": ",
                                why.ToString(), "\n");
    };
    if (Below(2) == 0) options.reading.mode = client::ReadMode::kPoll;
    workers[index] = std::make_unique<client::Consumer>(
        *workers_client, options, deliveries.Factory());
  };
  replace_worker(0);
  Produce(AnyProducerOptions(), [&] {
    ChangeShards();
    if (Below(3) == 0) BreakConnections();
    if (Below(3) == 0) replace_worker(Below(2));
  });
  EXPECT_EQ(StoredLogs(), SubmittedLogs());
  EXPECT_TRUE(deliveries.AwaitAll() == SubmittedLogs())
      << workers_client->DescribeConsumerGroup("s", "g").value().DebugString();
}

uint32_t SimulatedSeeds() {
  const char* const count = std::getenv("TRIREME_CLIENT_SEEDS");
  return count == nullptr ? 12 : std::stoul(count);
}
INSTANTIATE_TEST_SUITE_P(Seeds, ClientSimulationTest,
                         ::testing::Range(0U, SimulatedSeeds()));

class UnorderedSimulationTest : public ClientSimulationTest {};

TEST_P(UnorderedSimulationTest, TheFaultsReorderRecordsButLoseNone) {
  client::ProducerOptions options = AnyProducerOptions();
  options.ordered = false;
  // A request can only be overtaken while others are in flight.
  options.request_records_max = 3;
  Produce(options, [this] { ChangeShards(); });
  KeyLogs stored = StoredLogs();
  EXPECT_NE(stored, SubmittedLogs());
  for (auto& [key, numbers] : stored) std::ranges::sort(numbers);
  EXPECT_EQ(stored, SubmittedLogs());
}

TEST_P(UnorderedSimulationTest, AtLeastOnceLosesNoRecord) {
  client::ProducerOptions options = AnyProducerOptions();
  options.delivery = client::Delivery::kAtLeastOnce;
  Produce(options, [this] {
    ChangeShards();
    BreakConnections();
  });
  KeyLogs stored = StoredLogs();
  for (auto& [key, numbers] : stored) {
    std::ranges::sort(numbers);
    numbers.erase(std::ranges::unique(numbers).begin(), numbers.end());
  }
  EXPECT_EQ(stored, SubmittedLogs());
}

INSTANTIATE_TEST_SUITE_P(Seeds, UnorderedSimulationTest,
                         ::testing::Values(0U, 1U));

}  // namespace
}  // namespace trireme
