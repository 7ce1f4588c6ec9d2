// What a producer says of records that it puts exactly once
// (docs/internals/decisions/0009): who it is, and the number it gave each of
// them.
#ifndef TRIREME_STORAGE_BASE_PRODUCER_STAMP_H_
#define TRIREME_STORAGE_BASE_PRODUCER_STAMP_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"

namespace trireme {

namespace v1 {
class ProducerStamp;
}

// From the stamp's record at `position` on, no new record is written unless the
// shard has the record `number`, or that is below the oldest number.
struct Predecessor {
  // No record has it, so only duplicates succeed.
  static constexpr uint64_t kNever = UINT64_MAX;

  uint32_t position = 0;
  uint64_t number = 0;
};

struct ProducerStamp {
  std::string producer;  // Its id: 1..kProducerIdBytesMax bytes.
  uint64_t epoch = 0;    // Of its runs, ascending: a newer one fences older.
  // It knows the outcome of all its records below this number, or has given
  // them up: it sends none of them again.
  uint64_t oldest_number = 0;
  std::vector<uint64_t> numbers;  // One a record.
  // By position. Most stamps have one at most. Since format level 4.
  absl::InlinedVector<Predecessor, 1> predecessors = {};
  // The cluster has format level 5, so the shard's idle producers get archived.
  // Otherwise they count against its limits until this put evicts them.
  bool archives_idle = false;
  bool is_transient = false;  // No later run resumes it. Format level 5.
};

inline constexpr size_t kProducerIdBytesMax = 128;
// A number is less than the oldest one plus this.
inline constexpr uint64_t kProducerWindow = 65'536;

// Records of a batch that one producer stamped: one for each number, from
// `first` on.
struct StampedRecords {
  uint32_t first = 0;
  std::shared_ptr<const ProducerStamp> stamp;
};

// To and from what is sent and stored (proto/trireme/internal/command.proto).
void EncodeStamp(const ProducerStamp& stamp, v1::ProducerStamp* message);
ProducerStamp DecodeStamp(v1::ProducerStamp* message);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_PRODUCER_STAMP_H_
