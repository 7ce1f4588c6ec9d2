// DeliveryHealth remembers how a channel's recent batches have ended on this
// node. It decides when to retry, when to look for the records that a
// transformer fails on (docs/guides/channels.md#transformers), and how large
// Parquet files may be.
//
// Thread-safe. Times are on the monotonic clock.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_HEALTH_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_HEALTH_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "proto/common/backoff.h"
#include "server/delivery/channels/record_stage.h"

namespace trireme {

class DeliveryHealth {
 public:
  // A transformer is left alone for so long before any record is suspected.
  static constexpr absl::Duration kFailingBeforeIsolation = absl::Seconds(30);

  // `blamed`: the batch rejected records that the transformer failed on.
  void Succeeded(absl::Duration now, std::string witness, bool blamed);
  void Failed(absl::Duration now, const absl::Status& failure);
  // Of a batch that is still running. Empty: there is no problem any more.
  void Report(absl::string_view problem);

  bool MayTry(absl::Duration now) const;
  Precautions NextPrecautions() const;
  std::string problem() const;

 private:
  mutable absl::Mutex mu_;
  std::string problem_ ABSL_GUARDED_BY(mu_);
  Backoff backoff_ ABSL_GUARDED_BY(mu_) = Backoff(absl::Seconds(1),
                                                  absl::Seconds(10));
  absl::Duration not_before_ ABSL_GUARDED_BY(mu_);
  std::optional<absl::Duration> transformer_fails_since_ ABSL_GUARDED_BY(mu_);
  // Until then, a failure is likely to be a record's fault again.
  absl::Duration suspicious_until_ ABSL_GUARDED_BY(mu_);
  int isolating_batches_left_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t file_row_memory_max_ ABSL_GUARDED_BY(mu_) = kFileRowMemoryMax;
  absl::Duration small_files_until_ ABSL_GUARDED_BY(mu_);
  std::string witness_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_HEALTH_H_
