// DictionaryTrainer watches how well the small bundles of encrypted streams
// compress. When a busy stream has no dictionary, or its records have changed,
// it samples them and stores a new dictionary
// (docs/internals/decisions/0024-compressing-encrypted-records.md).
//
// Owned by the Broker; thread-safe. Nothing of it survives a crash.
#ifndef TRIREME_SERVER_STREAMS_WRITING_DICTIONARY_TRAINER_H_
#define TRIREME_SERVER_STREAMS_WRITING_DICTIONARY_TRAINER_H_

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/work_pool.h"
#include "server/base/encryption/record_encryption.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/clock.h"

namespace trireme {

class DictionaryTrainer {
 public:
  // A stream is busy if its small bundles fill a window within this time.
  static constexpr absl::Duration kWindowTimeMax = absl::Minutes(5);
  // After a new dictionary, and after an attempt that has produced none.
  static constexpr absl::Duration kPause = absl::Minutes(1);
  static constexpr absl::Duration kPauseAfterNothing = absl::Minutes(10);

  // It takes an eighth of `window_bytes` as samples. All pointers must outlive
  // it.
  DictionaryTrainer(size_t window_bytes, DataKeyOperations* keys,
                    WorkPool* pool, Clock* clock)
      : window_bytes_(window_bytes), keys_(keys), pool_(pool), clock_(clock) {}

  // The records of a put have been encrypted, and `small` is what became of its
  // small bundles.
  void Observe(const Stream& stream, const Encryption& encryption,
               const CompressedBytes& small, std::span<const PutEntry> records);

 private:
  struct Watch {
    absl::Duration window_ends = -absl::InfiniteDuration();  // Monotonic.
    CompressedBytes window;
  };
  struct Sampling {
    absl::Duration ends;  // Monotonic.
    size_t seen = 0;
    size_t bytes = 0;
    std::vector<std::string> samples = {};
  };

  bool NeedsDictionary(StreamId stream, const Dictionary* current,
                       const CompressedBytes& small, absl::Duration now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Train(StreamId stream, const std::string& name,
             const Encryption& encryption,
             const std::vector<std::string>& samples);
  void Pause(StreamId stream, absl::Duration time);

  // Set at construction.
  const size_t window_bytes_;
  DataKeyOperations* const keys_;
  WorkPool* const pool_;
  Clock* const clock_;

  absl::Mutex mu_;
  absl::flat_hash_map<StreamId, Watch> watches_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<StreamId, Sampling> samplings_ ABSL_GUARDED_BY(mu_);
  // Until when, on the monotonic clock.
  absl::flat_hash_map<StreamId, absl::Duration> pauses_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_DICTIONARY_TRAINER_H_
