// One lease of a Consumer: a thread that decodes the shard's batches and gives
// the records to a processor or a handler.
#ifndef TRIREME_CLIENT_INTERNAL_CONSUMER_SHARD_CONSUMER_H_
#define TRIREME_CLIENT_INTERNAL_CONSUMER_SHARD_CONSUMER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/client_class.h"
#include "client/consumer.h"
#include "client/internal/consumer/held_shard.h"
#include "client/internal/consumer/record_opener.h"
#include "client/internal/rpc/backoff.h"
#include "client/record_processor.h"
#include "client/record_views.h"

namespace trireme::client {

// The memory for decoding. Shards pass it on, so that a record allocates
// nothing and an idle shard holds nothing. Thread-safe.
class SpareBuffers {
 public:
  struct Buffers {
    RecordViews views;
    RecordBatch batch;
  };

  std::unique_ptr<Buffers> Take();
  void Return(std::unique_ptr<Buffers> buffers);

 private:
  absl::Mutex mu_;
  std::vector<std::unique_ptr<Buffers>> spare_ ABSL_GUARDED_BY(mu_);
};

// What all shards of a worker have in common. It outlives them.
struct ShardContext {
  Client& client;
  ConsumerOptions options;
  RecordProcessorFactory factory;
  RecordHandler handler;  // Instead of the factory.
  std::function<void(absl::string_view shard_id, const absl::Status&)> on_error;
  std::function<void(const absl::Status&)> stop;
  SpareBuffers buffers;
};

class ShardConsumer : private Checkpointer {
 public:
  // It begins at once.
  ShardConsumer(ShardContext* context, std::shared_ptr<HeldShard> shard);
  ~ShardConsumer() override { thread_.join(); }

  const HeldShard& shard() const { return *shard_; }
  ShardProgress progress() const;
  void ForgetLag();

 private:
  // The records that are decoded and not yet delivered.
  struct Delivery {
    std::unique_ptr<SpareBuffers::Buffers> buffers;
    size_t count = 0;  // The batch's other records are spare.
    uint64_t bytes = 0;
    std::string position;  // Of the last message that it has all of.
    bool is_urgent = false;
  };

  absl::Status Checkpoint(const RecordPosition& position) override;
  absl::Status Checkpoint() override;
  absl::Status Prepare(const RecordPosition& position,
                       absl::string_view state) override;
  bool holds_lease() const override { return shard_->is_held(); }
  bool is_ending() const override {
    return shard_->mode() >= HeldShard::Mode::kEnding;
  }
  bool CheckpointLater(const RecordPosition& position) override;
  bool HasDeliveredUntil(absl::Time time) override;
  void SetWorking(bool is_working) override { shard_->SetWorking(is_working); }
  void NoteProgress() override { shard_->NoteProgress(); }
  absl::Status CheckMayCheckpoint(const RecordPosition& position) const;
  // Lets the checkpoint follow `position` if no record before it is unfinished.
  void FollowWithCheckpoint(absl::string_view position);
  // With the call Checkpoint. A state makes it a pending checkpoint.
  absl::Status Store(const RecordPosition& position,
                     std::optional<absl::string_view> state);
  void Mark(const RecordPosition& position);

  // The functions that return bool return false when processing is to end.
  void Run();
  bool ChooseStart();
  void Consume();
  bool Take(v1::ConsumeBatch first);
  bool Decode(v1::ConsumeBatch& message, Delivery& delivery);
  bool Add(bool may_be_packed, Delivery& delivery);
  bool Deliver(Delivery& delivery);
  bool Process(RecordBatch& batch, uint64_t bytes);
  bool ReportSkip(const v1::ConsumeBatch& message, const RecordViews& views);
  // Calls it until it returns OK.
  bool Retry(absl::FunctionRef<absl::Status()> call);
  void OnFailure(const absl::Status& status);
  void EndShard(const std::string& end);

  // In shard_consumer_handler.cc.
  bool HandleEach(const RecordBatch& batch);
  bool Handle(const UserRecord& record, RecordContext& context,
              std::vector<v1::Output>* outputs);

  // Set at construction.
  ShardContext& context_;
  const ConsumerOptions& options_;
  const std::shared_ptr<HeldShard> shard_;

  // Owned by the thread.
  ShardLease lease_;
  Backoff backoff_ =
      JitteredBackoff(absl::Milliseconds(100), absl::Seconds(10));
  std::optional<RecordPosition> decoded_;  // Earlier records are left out.
  std::string read_through_;  // The last record that was given or passed over.
  bool is_at_end_ = false;
  std::unique_ptr<RecordProcessor> processor_;

  RecordOpener opener_;  // It says which of its methods are for which thread.

  mutable absl::Mutex mu_;
  bool is_automatic_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<RecordPosition> given_ ABSL_GUARDED_BY(mu_);
  // The same without a batch that was refused.
  std::optional<RecordPosition> accepted_ ABSL_GUARDED_BY(mu_);
  // The newest position that the processor has checkpointed itself.
  std::optional<RecordPosition> marked_ ABSL_GUARDED_BY(mu_);
  bool has_pending_ ABSL_GUARDED_BY(mu_);
  // When the first record arrived of those that are being processed.
  std::optional<absl::Time> in_hand_since_ ABSL_GUARDED_BY(mu_);
  ShardProgress progress_ ABSL_GUARDED_BY(mu_);

  std::thread thread_;  // It comes last, because it uses all of the above.
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_CONSUMER_SHARD_CONSUMER_H_
