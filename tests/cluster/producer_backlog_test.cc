// A Producer sends a backlog ordered by shard. Every record must still be
// stored once, and each key must keep its order.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "client/producer.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

class ProducerBacklogTest : public ClusterTest {
 protected:
  static constexpr size_t kBurstRecords = 16'000;
  static constexpr size_t kOrderedRunMin = 15;

  ProducerBacklogTest() { options_.shards = 200; }

  void SetUp() override {
    ClusterTest::SetUp();
    client_ = cluster_.ClientOfAll();
    client::ProducerOptions options;
    options.stream_name = options_.stream;
    // Larger requests in flight could take the whole burst, and leave no
    // backlog.
    options.request_bytes_max = 128 << 10;
    options.on_send = [this](uint64_t id) {
      history_.Sent(id);
      const absl::MutexLock lock(&mu_);
      sent_.push_back(id);
    };
    producer_ = std::make_unique<client::Producer>(*client_, options);
  }

  void PutBurst() {
    for (size_t i = 0; i < kBurstRecords; ++i) {
      const uint64_t id =
          history_.Invoke(0, absl::StrCat("key", i % 1'999), 600);
      client::ProducerRecord record;
      record.partition_key = history_.key(id);
      record.data = history_.data(id);
      record.tag = id;
      ASSERT_OK(producer_->Put(
          std::move(record),
          [this, id](const absl::StatusOr<client::PutOutcome>& outcome) {
            ASSERT_TRUE(outcome.ok()) << outcome.status().ToString();
            history_.Acked(id, {outcome->shard_id, outcome->sequence_number});
            const absl::MutexLock lock(&mu_);
            shard_of_[id] = outcome->shard_id;
          }));
    }
  }

  // No node responds, so the whole burst waits in the producer.
  void PutBacklog() {
    for (int node = 0; node < 3; ++node) cluster_.Pause(node);
    PutBurst();
    for (int node = 0; node < 3; ++node) cluster_.Resume(node);
  }

  // The most records of one shard that were sent one after another.
  size_t LongestRun() {
    const absl::MutexLock lock(&mu_);
    size_t longest = 0;
    size_t run = 0;
    for (size_t i = 1; i < sent_.size(); ++i) {
      run = shard_of_.at(sent_[i]) == shard_of_.at(sent_[i - 1]) ? run + 1 : 1;
      longest = std::max(longest, run);
    }
    return longest;
  }

  absl::Mutex mu_;
  std::vector<uint64_t> sent_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<uint64_t, std::string> shard_of_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<client::Producer> producer_;
};

TEST_F(ProducerBacklogTest, KeepsEachKeysOrderThroughAReshardAndAFailover) {
  PutBurst();
  producer_->Flush();
  PutBacklog();
  ASSERT_OK(client_->UpdateShardCount(options_.stream, 300).status());
  PutBurst();
  ASSERT_OK(client_->WaitUntilActive(options_.stream, absl::Seconds(60)));
  producer_->Flush();
  // Whether the producer orders a backlog depends on timing. For example, it
  // does not order records that it has to route again.
  size_t bursts = 5;
  for (; LongestRun() < kOrderedRunMin && bursts < 10; ++bursts) {
    PutBacklog();
    producer_->Flush();
  }
  PutBacklog();
  cluster_.Kill(0);
  PutBurst();
  producer_->Close();
  cluster_.Start(0);

  ExpectEverythingIsRead();
  EXPECT_EQ(CountOf(stored_), bursts * kBurstRecords);
  ASSERT_EQ(history_.acked_count(), bursts * kBurstRecords);
  EXPECT_GE(LongestRun(), kOrderedRunMin)
      << "the producer never ordered its backlog";
}

}  // namespace
}  // namespace trireme
