#include "storage/shards/producer_row.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "storage/base/producer_stamp.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

void Encode(const ProducerRow& row, v1::ProducerRow* message) {
  message->set_stamp_ms(row.stamp_ms);
  message->set_shard(row.shard.value());
  message->set_shard_created_s(row.shard_created_s);
  message->set_index(row.index);
  auto end = row.records.end();
  // Only format level 5 has both that flag and `following_count`.
  while (row.is_of_one_epoch && end - row.records.begin() > 1 &&
         end[-1] == NumberedRecord{end[-2].number + 1, end[-2].position + 1})
    --end;
  message->set_following_count(static_cast<uint32_t>(row.records.end() - end));
  const int count = static_cast<int>(end - row.records.begin());
  message->mutable_numbers()->Reserve(count);
  message->mutable_positions()->Reserve(count);
  for (const NumberedRecord& record : std::span(row.records.begin(), end)) {
    message->add_numbers(record.number);
    message->add_positions(record.position);
  }
}

// `known` says who the row is of: the message itself, or what is around it.
template <typename Known>
absl::StatusOr<ProducerRow> Decode(const Known& known,
                                   const v1::ProducerRow& message) {
  if (message.numbers_size() != message.positions_size() ||
      known.producer().empty() == message.archive().empty() ||
      known.producer().size() > kProducerIdBytesMax)
    return absl::DataLossError("malformed producer row");
  ProducerRow row;
  row.producer = known.producer();
  row.epoch = known.epoch();
  row.oldest_number = known.oldest_number();
  row.stamp_ms = message.stamp_ms();
  row.shard = ShardIndex(message.shard());
  row.shard_created_s = message.shard_created_s();
  row.index = message.index();
  row.is_of_one_epoch = message.is_of_one_epoch();
  row.is_released = message.is_released();
  row.is_transient = message.is_transient();
  row.archive = message.archive();
  row.records.reserve(static_cast<size_t>(message.numbers_size()));
  for (int i = 0; i < message.numbers_size(); ++i) {
    if (message.positions(i) >= kEntryPositionsMax)
      return absl::DataLossError("malformed position in a producer row");
    row.records.push_back({message.numbers(i), message.positions(i)});
  }
  if (message.following_count() == 0) return row;
  if (row.records.empty() ||
      message.following_count() >=
          kEntryPositionsMax - row.records.back().position)
    return absl::DataLossError("malformed count in a producer row");
  const NumberedRecord last = row.records.back();
  for (uint32_t i = 1; i <= message.following_count(); ++i)
    row.records.push_back({last.number + i, last.position + i});
  return row;
}

}  // namespace

std::string EncodeProducerRow(const ProducerRow& row) {
  // Kept for its memory: every batch of an entry has a row.
  thread_local v1::ProducerRow message;
  message.Clear();
  message.set_producer(row.producer);
  message.set_epoch(row.epoch);
  message.set_oldest_number(row.oldest_number);
  message.set_is_of_one_epoch(row.is_of_one_epoch);
  message.set_is_released(row.is_released);
  message.set_is_transient(row.is_transient);
  if (row.is_archive()) message.set_archive(row.archive);
  Encode(row, &message);
  return message.SerializeAsString();
}

absl::StatusOr<ProducerRow> DecodeProducerRow(absl::string_view bytes) {
  v1::ProducerRow message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return absl::DataLossError("malformed producer row");
  return Decode(message, message);
}

void EncodeImport(std::vector<ProducerRow> rows,
                  v1::ImportProducersCommand* command) {
  std::stable_sort(rows.begin(), rows.end(),
                   [](const ProducerRow& a, const ProducerRow& b) {
                     return a.stamp_ms < b.stamp_ms;
                   });
  struct Known {
    uint64_t epoch = 0;
    uint64_t oldest_number = 0;
    std::vector<const ProducerRow*> rows;  // Oldest first.
  };
  absl::flat_hash_map<absl::string_view, Known> producers;
  for (const ProducerRow& row : rows) {
    Known& known = producers[row.producer];
    known.epoch = std::max(known.epoch, row.epoch);
    known.oldest_number = std::max(known.oldest_number, row.oldest_number);
    known.rows.push_back(&row);
  }
  // Each at its newest row, so that who is idle longest comes first.
  for (const ProducerRow& row : rows) {
    const Known& known = producers[row.producer];
    if (known.rows.back() != &row) continue;
    v1::KnownProducer& told = *command->add_producers();
    told.set_producer(row.producer);
    told.set_epoch(known.epoch);
    told.set_oldest_number(known.oldest_number);
    for (const ProducerRow* of_it : known.rows) Encode(*of_it, told.add_rows());
  }
}

absl::StatusOr<std::vector<PlacedProducerRow>> DecodeImport(
    const v1::ImportProducersCommand& command, LogIndex index) {
  const ShardKey shard{StreamId(command.stream_id()),
                       ShardIndex(command.shard())};
  std::vector<PlacedProducerRow> rows;
  for (const v1::KnownProducer& known : command.producers()) {
    for (const v1::ProducerRow& encoded : known.rows()) {
      ASSIGN_OR_RETURN(ProducerRow row, Decode(known, encoded));
      const auto ordinal = static_cast<uint32_t>(rows.size());
      rows.push_back(
          {shard, {index, ordinal}, std::move(row), /*evicts_idle=*/true});
    }
  }
  return rows;
}

void AddArchiveToImport(const ProducerRow& archive,
                        v1::ImportProducersCommand* command) {
  v1::ProducerRow& message = *command->add_archives();
  message.set_stamp_ms(archive.stamp_ms);
  message.set_is_released(archive.is_released);
  message.set_is_transient(archive.is_transient);
  message.set_archive(archive.archive);
}

absl::StatusOr<std::vector<ProducerRow>> ArchivesOfImport(
    const v1::ImportProducersCommand& command) {
  std::vector<ProducerRow> archives;
  for (const v1::ProducerRow& message : command.archives()) {
    if (message.archive().empty())
      return absl::DataLossError("an archive of producers is empty");
    ASSIGN_OR_RETURN(archives.emplace_back(), Decode(message, message));
  }
  return archives;
}

}  // namespace trireme
