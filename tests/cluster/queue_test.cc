// A queue over the whole cluster: each record is given until it is acknowledged
// and never after, whatever becomes of the nodes.
#include <atomic>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

constexpr char kQueue[] = "work";

// What receivers were given and have acknowledged, by sequence number.
class Receipts {
 public:
  // `asked_at`: before the call that gave the record was made.
  void Given(const std::string& number, absl::Time asked_at) {
    absl::MutexLock lock(&mu_);
    const auto done = done_.find(number);
    if (done != done_.end() && done->second < asked_at)
      wrong_ = absl::StrCat("record ", number, " was given when it was done");
  }
  void Done(const std::string& number) {
    absl::MutexLock lock(&mu_);
    done_.try_emplace(number, absl::Now());
  }
  size_t count() const {
    absl::MutexLock lock(&mu_);
    return done_.size();
  }
  bool Has(const std::string& number) const {
    absl::MutexLock lock(&mu_);
    return done_.contains(number);
  }
  std::string wrong() const {
    absl::MutexLock lock(&mu_);
    return wrong_;
  }

 private:
  mutable absl::Mutex mu_;
  std::map<std::string, absl::Time> done_ ABSL_GUARDED_BY(mu_);
  std::string wrong_ ABSL_GUARDED_BY(mu_);
};

// Takes records and acknowledges most of them; what it drops is given again.
class Receiver {
 public:
  Receiver(std::unique_ptr<client::Client> client, Receipts* receipts)
      : client_(std::move(client)),
        receipts_(receipts),
        thread_([this] { Run(); }) {}
  ~Receiver() {
    stopped_ = true;
    thread_.join();
  }

 private:
  void Run() {
    for (int turn = 0; !stopped_; ++turn) {
      const absl::Time asked_at = absl::Now();
      v1::ReceiveQueueRecordsRequest request;
      request.set_queue(kQueue);
      request.set_wait_time_seconds(1);
      const auto records = client_->ReceiveQueueRecords(request);
      if (!records.ok() || records->empty()) continue;
      v1::SettleQueueRecordsRequest done;
      done.set_queue(kQueue);
      for (const v1::QueueRecord& record : *records) {
        receipts_->Given(record.sequence_number(), asked_at);
        done.add_receipt_handles(record.receipt_handle());
      }
      if (turn % 10 == 9) continue;  // As one that crashed.
      // Whether it was heard is not known when it fails.
      auto failed = client_->AcknowledgeQueueRecords(done);
      while (!failed.ok() && !stopped_)
        failed = client_->AcknowledgeQueueRecords(done);
      if (!failed.ok() || !failed->empty()) continue;
      for (const v1::QueueRecord& record : *records)
        receipts_->Done(record.sequence_number());
    }
  }

  const std::unique_ptr<client::Client> client_;
  Receipts* const receipts_;
  std::atomic<bool> stopped_ = false;
  std::thread thread_;  // Last.
};

class QueueTest : public ClusterTest {
 protected:
  void SetUp() override {
    // Not much more than the receivers keep up with.
    options_.batchers = 0;
    options_.producers = 0;
    options_.streamers = 0;
    ClusterTest::SetUp();
    v1::CreateQueueRequest request;
    request.set_queue_name(kQueue);
    request.set_stream_name(options_.stream);
    request.set_start(v1::CreateQueueRequest::TRIM_HORIZON);
    request.set_visibility_timeout_seconds(3);
    request.set_max_receive_count(0);
    const auto client = cluster_.ClientOfAll();
    ASSERT_OK(client->CreateQueue(request).status());
    ASSERT_TRUE(Await([&] {
      const auto queue = client->DescribeQueue(kQueue);
      return queue.ok() && queue->queue_status() == v1::Queue::ACTIVE;
    }));
  }
  // However long a pile takes on this machine: only a standstill fails.
  void AwaitDone(size_t records, const char* after) {
    for (size_t done = 0; done < records; done = receipts_.count()) {
      ASSERT_TRUE(Await([&] { return receipts_.count() > done; }))
          << done << " of " << records << " records were done after " << after;
    }
  }

  Receipts receipts_;
};

TEST_F(QueueTest, RecordsAreGivenUntilTheyAreDoneWhateverDies) {
  std::vector<std::unique_ptr<Receiver>> receivers;
  receivers.reserve(3);
  for (int i = 0; i < 3; ++i) {
    receivers.push_back(
        std::make_unique<Receiver>(cluster_.ClientOfAll(), &receipts_));
  }
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  AwaitDone(kSomeRecords, "the start");
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    cluster_.Kill(node);
    AwaitDone(receipts_.count() + kSomeRecords, "a node died");
    cluster_.Start(node);
    ASSERT_OK(cluster_.WaitReady());
  }
  CheckAll(&load);
  AwaitDone(CountOf(stored_), "all was put");
  receivers.clear();
  EXPECT_EQ(receipts_.wrong(), "");
  for (const auto& [shard, records] : stored_) {
    for (const auto& record : records)
      EXPECT_TRUE(receipts_.Has(record.sequence_number())) << shard;
  }
}

}  // namespace
}  // namespace trireme
