#include "server/streams/leader/dictionary_removal.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/encryption/data_keys.h"
#include "server/streams/reading/shard_extents.h"
#include "storage/base/logging.h"
#include "storage/shards/retention.h"
#include "storage/tables/system_tables.h"

namespace trireme {
namespace {

// From this level on, no node compresses with a dictionary.
constexpr uint32_t kNoDictionariesFormatLevel = 5;
constexpr absl::Duration kDictionaryStepTimeout = absl::Seconds(5);
constexpr int kDictionaryStepsMax = 32;  // Of one round.

void WarnOfKeptDictionary(const Stream& stream, const absl::Status& why) {
  if (why.ok()) return;
  LogWarning(absl::StrCat("cannot remove the dictionary of stream '",
                          stream.name, "' yet: ", why.message()));
}

}  // namespace

void DictionaryRemoval::RunOnce() const {
  const std::optional<FoundTable> table = tables_->Find(kDataKeyTable);
  const Catalog& catalog = logs_->catalog();
  if (!table.has_value() || catalog.format_level() < kNoDictionariesFormatLevel)
    return;
  const ItemRange all = {
      .table = table->number, .items_max = SIZE_MAX, .bytes_max = UINT64_MAX};
  int steps = 0;
  for (const FoundItem& item : tables_->List(all).items) {
    v1::DataKeyRow row;
    if (!row.ParseFromString(*item.item.bytes) || row.dictionary().empty())
      continue;
    StreamPtr stream = catalog.Find(ParseDataKeyRowName(item.key).stream);
    if (stream == nullptr || stream->status == StreamStatus::kDeleting)
      continue;
    if (StartNextStep(
            {std::move(stream), table->number, item, std::move(row)}) &&
        ++steps == kDictionaryStepsMax)
      return;
  }
}

bool DictionaryRemoval::StartNextStep(Found found) const {
  if (!found.row.has_dictionary_needed_until_ms()) {
    Start(NoteLastRecord(std::move(found)));
    return true;
  }
  const int64_t needed_until_ms = found.row.dictionary_needed_until_ms();
  if (found.stream->trimmed_until_ms > needed_until_ms) {
    LogInfo(absl::StrCat("removing a dictionary of stream '",
                         found.stream->name, "', which no record needs"));
    found.row.clear_dictionary();
    Start(Store(std::move(found)));
    return true;
  }
  const int64_t expired_until_ms = needed_until_ms + kExpirySlackMs;
  if (found.stream->TrimHorizonMs(tables_->clock()->ExpiryNow()) <
      expired_until_ms)
    return false;
  Start(TrimExpired(found.stream, expired_until_ms));
  return true;
}

// A restore with a longer retention period brings back expired records, but not
// trimmed ones.
Task<> DictionaryRemoval::TrimExpired(StreamPtr stream,
                                      int64_t until_ms) const {
  // The catalog here may have missed a longer retention period.
  const ExpiryTime before_barrier = tables_->clock()->ExpiryNow();
  const absl::StatusOr<StreamPtr> fresh =
      co_await tables_->router().FindFresh(stream->id, StepContext());
  if (!fresh.ok()) co_return WarnOfKeptDictionary(*stream, fresh.status());
  const ExpiryTime now =
      ExpiryTime::Earlier(before_barrier, tables_->clock()->ExpiryNow());
  if ((*fresh)->TrimHorizonMs(now) < until_ms) co_return;
  const std::string id = StreamIdToString(stream->id);
  const TrimStreamRequest request{{.id = id}, absl::FromUnixMillis(until_ms)};
  const absl::StatusOr<absl::Time> trimmed =
      co_await retention_->Trim(request, StepContext());
  WarnOfKeptDictionary(*stream, trimmed.status());
}

Task<> DictionaryRemoval::NoteLastRecord(Found found) const {
  const absl::Status fresh =
      co_await logs_->AwaitFresh(LogsOf(*found.stream), StepContext());
  if (!fresh.ok()) co_return WarnOfKeptDictionary(*found.stream, fresh);
  const std::optional<int64_t> last_ms = LastArrivalMs(*found.stream);
  if (!last_ms.has_value()) co_return;
  LogInfo(absl::StrCat(
      "stream '", found.stream->name,
      "' has a dictionary of release 0.4, with text from its records; "
      "it stays until the records up to ",
      absl::FormatTime(absl::FromUnixMillis(*last_ms), absl::UTCTimeZone()),
      " have expired or been trimmed"));
  found.row.set_dictionary_needed_until_ms(*last_ms);
  co_await Store(std::move(found));
}

std::optional<int64_t> DictionaryRemoval::LastArrivalMs(
    const Stream& stream) const {
  int64_t last_ms = 0;
  for (const LogPlace& place : LogsOf(stream)) {
    if (!logs_->Knows(place)) return std::nullopt;
    last_ms = std::max(last_ms, logs_->StateOf(place).last_arrival_ms);
  }
  return last_ms;
}

Task<> DictionaryRemoval::Store(Found found) const {
  std::vector<TableWrite> writes = {{found.table, found.item.key,
                                     found.item.item.version, WriteAction::kPut,
                                     found.row.SerializeAsString()}};
  const absl::StatusOr<std::vector<WriteConflict>> result =
      co_await tables_->Write(std::move(writes), StepContext());
  WarnOfKeptDictionary(*found.stream, result.status());
}

RequestContext DictionaryRemoval::StepContext() const {
  return {tables_->clock(), kDictionaryStepTimeout};
}

}  // namespace trireme
