// RecordOpener turns the stored records of a shard into the records that its
// processor gets: unpacked or whole, and without those that are done already.
//
// Owned by a ShardConsumer. Add is for its thread; the others are for any.
#ifndef TRIREME_CLIENT_INTERNAL_CONSUMER_RECORD_OPENER_H_
#define TRIREME_CLIENT_INTERNAL_CONSUMER_RECORD_OPENER_H_

#include <atomic>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "client/hash_key.h"
#include "client/user_record.h"

namespace trireme::client {

class RecordOpener {
 public:
  // The flags are those of ReadingOptions. `range` is the shard's.
  RecordOpener(bool unpack, bool decompress, std::optional<HashKeyRange> range,
               bool decompress_all = false)
      : unpack_(unpack),
        decompress_(decompress),
        decompress_all_(decompress_all),
        range_(range) {}

  // If not, Add would append the record as it is.
  bool MayBePacked(const UserRecord& record) const;
  // Appends what comes after `done`. After an error, the record was appended as
  // it is stored.
  absl::Status Add(UserRecord record, const std::optional<RecordPosition>& done,
                   std::vector<UserRecord>* to);

  // The user records that Add has left out, because they were put again.
  uint64_t resent_records() const { return resent_records_; }

  // The position of an appended record, as a checkpoint must store it.
  RecordPosition Stored(RecordPosition position) const;
  // The reverse, for a checkpoint that the processor is shown.
  std::optional<RecordPosition> Shown(
      std::optional<RecordPosition> stored) const;

 private:
  absl::Status AddUnpacked(const UserRecord& record,
                           const std::optional<RecordPosition>& done,
                           std::vector<UserRecord>* to);

  // Set at construction.
  const bool unpack_;
  const bool decompress_;
  const bool decompress_all_;
  const std::optional<HashKeyRange> range_;

  // A record that may hold several user records was appended whole.
  std::atomic<bool> gave_container_ = false;
  std::atomic<uint64_t> resent_records_ = 0;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_CONSUMER_RECORD_OPENER_H_
