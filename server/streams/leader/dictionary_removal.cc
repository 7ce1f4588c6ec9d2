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
    NoteLastRecord(std::move(found));
    return true;
  }
  const int64_t needed_until_ms = found.row.dictionary_needed_until_ms();
  if (found.stream->trimmed_until_ms > needed_until_ms) {
    LogInfo(absl::StrCat("removing a dictionary of stream '",
                         found.stream->name, "', which no record needs"));
    found.row.clear_dictionary();
    Store(found);
    return true;
  }
  const int64_t expired_until_ms = needed_until_ms + kExpirySlackMs;
  if (found.stream->TrimHorizonMs(tables_->clock()->ExpiryNow()) <
      expired_until_ms)
    return false;
  TrimExpired(found.stream, expired_until_ms);
  return true;
}

// A restore with a longer retention period brings back expired records, but not
// trimmed ones.
void DictionaryRemoval::TrimExpired(const StreamPtr& stream,
                                    int64_t until_ms) const {
  // The catalog here may have missed a longer retention period.
  const ExpiryTime before_barrier = tables_->clock()->ExpiryNow();
  tables_->router().FindFresh(
      stream->id, kDictionaryStepTimeout,
      [this, stream, until_ms,
       before_barrier](const absl::StatusOr<StreamPtr>& fresh) {
        if (!fresh.ok()) return WarnOfKeptDictionary(*stream, fresh.status());
        const ExpiryTime now =
            ExpiryTime::Earlier(before_barrier, tables_->clock()->ExpiryNow());
        if ((*fresh)->TrimHorizonMs(now) < until_ms) return;
        const std::string id = StreamIdToString(stream->id);
        retention_->Trim({{.id = id}, absl::FromUnixMillis(until_ms)},
                         kDictionaryStepTimeout,
                         [stream](const absl::StatusOr<absl::Time>& trimmed) {
                           WarnOfKeptDictionary(*stream, trimmed.status());
                         });
      });
}

void DictionaryRemoval::NoteLastRecord(Found found) const {
  const std::vector<LogPlace> places = LogsOf(*found.stream);
  logs_->AwaitFresh(
      places, kDictionaryStepTimeout,
      [this, found = std::move(found)](const absl::Status& fresh) mutable {
        if (!fresh.ok()) return WarnOfKeptDictionary(*found.stream, fresh);
        const std::optional<int64_t> last_ms = LastArrivalMs(*found.stream);
        if (!last_ms.has_value()) return;
        LogInfo(absl::StrCat(
            "stream '", found.stream->name,
            "' has a dictionary of release 0.4, with text from its records; "
            "it stays until the records up to ",
            absl::FormatTime(absl::FromUnixMillis(*last_ms),
                             absl::UTCTimeZone()),
            " have expired or been trimmed"));
        found.row.set_dictionary_needed_until_ms(*last_ms);
        Store(found);
      });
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

void DictionaryRemoval::Store(const Found& found) const {
  tables_->Write({{found.table, found.item.key, found.item.item.version,
                   WriteAction::kPut, found.row.SerializeAsString()}},
                 kDictionaryStepTimeout,
                 [stream = found.stream](
                     const absl::StatusOr<std::vector<WriteConflict>>& result) {
                   WarnOfKeptDictionary(*stream, result.status());
                 });
}

}  // namespace trireme
