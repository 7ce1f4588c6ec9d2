// BatchMemory keeps one batch of a channel within its share of the node's
// MemoryBudget. The share grows with the batch while the budget has room, and
// otherwise the batch ends early.
//
// One thread.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_BATCH_MEMORY_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_BATCH_MEMORY_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/api/decompression.h"
#include "server/base/limits/memory_budget.h"

namespace trireme {

// An upload to S3 holds one part of this size.
inline constexpr size_t kUploadPartBytes = 8U << 20;

// What a batch cannot do without. The channel's next batch asks for it in
// advance.
struct BatchNeeds {
  uint64_t record_bytes = 0;  // Of the largest record, once decompressed.
  uint64_t writer_bytes = 0;  // Of the Parquet writer.

  uint64_t ShareBytes() const;
};

class BatchMemory {
 public:
  // A buffer of the batch. The destructor releases it.
  class Charge {
   public:
    explicit Charge(BatchMemory* memory) : memory_(memory) {}
    ~Charge() { Set(0); }
    Charge(const Charge&) = delete;
    Charge& operator=(const Charge&) = delete;

    // It never fails, but the batch may be full afterwards.
    void Set(uint64_t bytes);
    // Returns false, and changes nothing, if the budget has no room.
    bool TrySet(uint64_t bytes);

   private:
    BatchMemory* const memory_;
    uint64_t bytes_ = 0;
  };

  // `share` was granted for `needs`, and must outlive this. Unless the batch
  // `may_restart`, it overdraws the budget where it would otherwise fail.
  BatchMemory(MemoryBudget::Share* share, BatchNeeds needs, bool may_restart);

  // The batch should take no further record.
  bool is_full() const { return is_denied_ || used() > secured_; }
  bool must_yield() const { return !is_committing_ && share_->must_yield(); }
  uint64_t capacity() const { return share_->capacity(); }
  // What the batch has asked for so far.
  BatchNeeds needs() const { return seen_; }

  // Errors of these: one that IsWaitingForMemory. The batch must then start
  // again, with a share for needs().
  absl::Status FitRecord(uint64_t bytes);
  absl::Status FitWriter(uint64_t bytes);
  // Other errors: those of trireme::Decompress. ResourceExhausted names the
  // limit.
  absl::StatusOr<std::string> Decompress(CompressedFormat format,
                                         absl::string_view data);
  // The same, for a zstd frame that the caller decompresses.
  absl::Status FitZstdFrame(absl::string_view frame);

  // The batch only waits for its destination from here on, so it gives back all
  // but its buffers.
  void Trim();
  // A cancelled request may still store its object, whose records would then be
  // delivered twice. So while a batch commits its objects, it yields only right
  // after a request has failed, and not after the first one.
  void SetCommitting(bool is_committing);
  // Any thread may call it.
  void NoteFailure();

 private:
  uint64_t used() const;
  uint64_t decompressed_bytes_max() const;
  absl::Status Reserve(BatchNeeds needs);
  absl::Status TooLarge() const;

  // Set at construction.
  MemoryBudget::Share* const share_;
  const bool may_restart_;

  BatchNeeds reserved_;
  BatchNeeds seen_;
  uint64_t charged_ = 0;
  uint64_t secured_ = 0;  // What it may use without asking.
  bool is_denied_ = false;
  bool is_trimmed_ = false;
  std::atomic<bool> is_committing_ = false;
};

bool IsWaitingForMemory(const absl::Status& status);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_BATCH_MEMORY_H_
