#include "client/internal/consumer/record_opener.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "client/internal/format/aggregation.h"
#include "client/internal/format/compression.h"
#include "client/status_macros.h"
#include "client/unpack.h"

namespace trireme::client {

bool RecordOpener::MayBePacked(const UserRecord& record) const {
  if (!MayBeCompressed(record.data)) return MayBeAggregated(record.data);
  return decompress_all_ || IsProducerFrame(record.partition_key, record.data);
}

absl::Status RecordOpener::Add(UserRecord record,
                               const std::optional<RecordPosition>& done,
                               std::vector<UserRecord>* to) {
  if (!MayBePacked(record)) {
    if (record.position > done) to->push_back(std::move(record));
    return absl::OkStatus();
  }
  if (unpack_) return AddUnpacked(record, done, to);
  if (record.position <= done) {
    // It is left out if all of its user records are done.
    std::vector<UserRecord> members;
    AddUnpacked(record, done, &members).IgnoreError();
    if (members.empty()) return absl::OkStatus();
  }
  gave_container_ = true;
  UserRecord& whole = to->emplace_back(std::move(record));
  if (!decompress_ || !MayBeCompressed(whole.data)) return absl::OkStatus();
  CLIENT_ASSIGN_OR_RETURN(whole.data, Decompress(whole.data));
  return absl::OkStatus();
}

absl::Status RecordOpener::AddUnpacked(
    const UserRecord& record, const std::optional<RecordPosition>& done,
    std::vector<UserRecord>* to) {
  const auto before = static_cast<ptrdiff_t>(to->size());
  v1::Record stored;
  stored.set_sequence_number(record.position.sequence_number);
  stored.set_partition_key(record.partition_key);
  stored.set_data(record.data);
  for (const Header& header : record.headers) {
    v1::RecordHeader& message = *stored.add_headers();
    message.set_name(header.name);
    message.set_value(header.value);
  }
  uint64_t resent = 0;
  absl::Status status =
      Unpack(std::move(stored), range_.has_value() ? &*range_ : nullptr, to,
             &resent, decompress_all_);
  if (unpack_ && record.position > done) resent_records_ += resent;
  // Given as it is: somebody who knows better may read it.
  if (!status.ok()) to->push_back(record);
  for (auto added = to->begin() + before; added != to->end(); ++added) {
    added->approximate_arrival_timestamp = record.approximate_arrival_timestamp;
  }
  const auto is_done = [&done](const UserRecord& added) {
    return done.has_value() && added.position <= *done;
  };
  to->erase(std::remove_if(to->begin() + before, to->end(), is_done),
            to->end());
  return status;
}

RecordPosition RecordOpener::Stored(RecordPosition position) const {
  if (gave_container_) position.sub_sequence_number = kWholeRecord;
  return position;
}

std::optional<RecordPosition> RecordOpener::Shown(
    std::optional<RecordPosition> stored) const {
  if (!unpack_ && stored.has_value() &&
      stored->sub_sequence_number == kWholeRecord) {
    stored->sub_sequence_number = 0;
  }
  return stored;
}

}  // namespace trireme::client
