#include "server/base/encryption/data_keys.h"

#include <zstd.h>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/text/quantity.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// How long a stream's current key is not looked up again, if nothing changes.
constexpr absl::Duration kRemember = absl::Seconds(1);
constexpr absl::Duration kRetryAfter = absl::Milliseconds(100);

absl::Duration AgeOf(const v1::DataKeyRow& row, absl::Time now) {
  return now - absl::FromUnixMillis(row.created_ms());
}

bool IsFresh(const v1::DataKeyRow& row, absl::Time now) {
  return AgeOf(row, now) < DataKeys::kLife &&
         row.uses() < DataKeys::kUsesBeforeRenewal;
}

bool IsUsable(const v1::DataKeyRow& row, absl::Time now) {
  return AgeOf(row, now) < DataKeys::kUsableFor &&
         row.uses() < DataKeys::kUsesMax;
}

}  // namespace

DataKeyName ParseDataKeyRowName(const std::string& name) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(name, '/');
  uint32_t stream = 0;
  DataKeyName row;
  if (absl::SimpleAtoi(parts.first, &stream) &&
      absl::SimpleAtoi(parts.second, &row.number)) {
    row.stream = StreamId(stream);
  }
  return row;
}

absl::Status DataKeyIsLost(StreamId stream, DataKeyNumber number) {
  return MakeError(
      ErrorReason::kKmsNotFound,
      absl::StrCat("the data key ", DataKeyRowName(stream, number),
                   " that encrypted it no longer exists; restore the stream "
                   "from an earlier backup, or read from a later position"));
}

void DataKeys::Attach(const ItemTableSet* tables, Clock* clock) {
  absl::MutexLock lock(&mu_);
  tables_ = tables;
  clock_ = clock;
}

void DataKeys::ReplaceMasterKeys(MasterKeys keys) {
  absl::MutexLock lock(&mu_);
  master_keys_ = std::move(keys);
  opened_.clear();
  dictionaries_.clear();
  current_.clear();
}

absl::Status DataKeys::CheckMasterKeys() {
  const ItemTableSet* tables = nullptr;
  MasterKeys known;
  {
    absl::MutexLock lock(&mu_);
    if (tables_ == nullptr) return absl::OkStatus();
    tables = tables_;
    known = master_keys_;
  }
  size_t closed = 0;
  std::string missing;
  tables->Read([&](const ItemTables& all) {
    const auto* const table = all.Find(kDataKeyTable);
    if (table == nullptr) return;
    for (const auto& [name, item] : table->second.items) {
      v1::DataKeyRow row;
      if (!row.ParseFromString(*item.bytes) || known.Has(row.master_key())) {
        continue;
      }
      ++closed;
      missing = row.master_key();
    }
  });
  {
    absl::MutexLock lock(&mu_);
    closed_count_ = closed;
  }
  if (closed == 0) return absl::OkStatus();
  return MakeError(
      ErrorReason::kKmsNotFound,
      absl::StrCat(
          "this node lacks the master key ", missing, " and cannot decrypt ",
          Quantity(closed, "data key"), ", so puts and reads of ",
          closed == 1 ? "its stream" : "their streams",
          " fail on it; add the key to `master_keys` and send SIGHUP"));
}

absl::StatusOr<DataKeys::Current> DataKeys::CurrentOf(StreamId stream) const {
  const ItemTableSet* tables = nullptr;
  uint64_t changes = 0;
  absl::Time now;
  {
    absl::MutexLock lock(&mu_);
    if (tables_ == nullptr) return Current();
    tables = tables_;
    changes = tables->changes();
    now = clock_->WallNow();
    const auto known = current_.find(stream);
    if (known != current_.end() && known->second.changes == changes &&
        now < known->second.until && now >= known->second.until - kRemember) {
      return known->second.current;
    }
  }
  Current current;
  const std::optional<Row> row =
      NewestRow(*tables, stream, now, &current.is_due);
  if (row.has_value()) {
    // Also if it is too old: a node without its master key must not replace it.
    ASSIGN_OR_RETURN(current.key, Unwrap(stream, *row));
    if (!IsUsable(row->row, now)) current.key = nullptr;
  }
  absl::MutexLock lock(&mu_);
  if (current_.size() >= kOpenedMax) current_.clear();
  current_[stream] = {current, changes, now + kRemember};
  return current;
}

bool DataKeys::HasKeys(StreamId stream) const {
  const ItemTableSet* tables = nullptr;
  {
    absl::MutexLock lock(&mu_);
    tables = tables_;
  }
  bool is_due = false;
  return tables != nullptr &&
         NewestRow(*tables, stream, absl::InfiniteFuture(), &is_due)
             .has_value();
}

std::optional<DataKeys::Row> DataKeys::NewestRow(const ItemTableSet& tables,
                                                 StreamId stream,
                                                 absl::Time now, bool* is_due) {
  const std::string prefix = DataKeyRowPrefix(stream);
  const std::string end = DataKeyRowName(StreamId(stream.value() + 1), 0);
  std::optional<Row> newest;
  *is_due = true;
  tables.Read([&](const ItemTables& all) {
    const auto* const table = all.Find(kDataKeyTable);
    if (table == nullptr) return;
    const auto& items = table->second.items;
    for (auto item = items.lower_bound(end); item != items.begin();) {
      --item;
      Row row;
      if (!absl::StartsWith(item->first, prefix) ||
          !absl::SimpleAtoi(item->first.substr(prefix.size()), &row.number) ||
          !row.row.ParseFromString(*item->second.bytes)) {
        return;
      }
      if (newest.has_value() && !IsUsable(row.row, now)) return;
      if (IsFresh(row.row, now)) *is_due = false;
      newest = std::move(row);
      if (AgeOf(newest->row, now) >= kRest) return;
    }
  });
  return newest;
}

absl::StatusOr<DataKeyPtr> DataKeys::Find(StreamId stream,
                                          DataKeyNumber number) const {
  {
    absl::MutexLock lock(&mu_);
    const auto opened = opened_.find({stream, number});
    if (opened != opened_.end()) return opened->second.key;
  }
  ASSIGN_OR_RETURN(const Row row, FindRow(stream, number));
  return Unwrap(stream, row);
}

absl::StatusOr<DataKeys::Row> DataKeys::FindRow(StreamId stream,
                                                DataKeyNumber number) const {
  const ItemTableSet* tables = nullptr;
  {
    absl::MutexLock lock(&mu_);
    tables = tables_;
  }
  const std::string name = DataKeyRowName(stream, number);
  std::optional<Row> found;
  bool has_later_key = false;
  if (tables != nullptr) {
    tables->Read([&](const ItemTables& all) {
      const auto* const table = all.Find(kDataKeyTable);
      if (table == nullptr) return;
      const auto later = table->second.items.upper_bound(name);
      has_later_key = later != table->second.items.end() &&
                      absl::StartsWith(later->first, DataKeyRowPrefix(stream));
      const StoredItem* const item = FindItem(table->second, name);
      if (item == nullptr) return;
      found.emplace();
      found->number = number;
      if (!found->row.ParseFromString(*item->bytes)) found->row.Clear();
    });
  }
  if (found.has_value()) return *std::move(found);
  if (has_later_key) return DataKeyIsLost(stream, number);
  return WithRetryAfter(
      MakeError(ErrorReason::kNodeStarting,
                absl::StrCat("this node has not replicated the data key ", name,
                             " of these encrypted records yet; try again")),
      kRetryAfter);
}

absl::StatusOr<DataKeyPtr> DataKeys::Unwrap(StreamId stream,
                                            const Row& found) const {
  absl::MutexLock lock(&mu_);
  const auto opened = opened_.find({stream, found.number});
  const int64_t created_ms = found.row.created_ms();
  if (opened != opened_.end() && opened->second.created_ms == created_ms)
    return opened->second.key;
  const std::string& master_key = found.row.master_key();
  if (catch_ups_ > 0 && !master_keys_.Has(master_key)) {
    return WithRetryAfter(
        MakeError(ErrorReason::kNodeStarting,
                  absl::StrCat("this node lacks the master key ", master_key,
                               " and is checking whether it is still needed")),
        kRetryAfter);
  }
  ASSIGN_OR_RETURN(
      const std::string secret,
      master_keys_.Unwrap(found.row.secret(), found.row.master_key(),
                          DataKeyRowName(stream, found.number)));
  if (secret.size() != AesGcm::kKeyBytes) {
    return absl::DataLossError(
        absl::StrCat("the stored data key ",
                     DataKeyRowName(stream, found.number), " is corrupt"));
  }
  auto key = std::make_shared<const DataKey>(stream, found.number, secret,
                                             found.row.dictionary_key());
  if (opened_.size() >= kOpenedMax) opened_.clear();
  opened_[KeyName(stream, found.number)] = {key, created_ms};
  return key;
}

absl::StatusOr<DictionaryPtr> DataKeys::DictionaryOf(StreamId stream,
                                                     const DataKey& key) const {
  const KeyName name(stream, key.dictionary_key());
  {
    absl::MutexLock lock(&mu_);
    const auto opened = dictionaries_.find(name);
    if (opened != dictionaries_.end()) return opened->second;
  }
  ASSIGN_OR_RETURN(const Row found, FindRow(stream, name.second));
  if (found.row.dictionary().empty()) return DataKeyIsLost(stream, name.second);
  ASSIGN_OR_RETURN(const DataKeyPtr owner, Unwrap(stream, found));
  std::string frame;
  std::string bytes;
  DictionaryPtr dictionary;
  if (owner->Open(DataKey::Content::kDictionary, found.row.dictionary(),
                  &frame) &&
      ExpandBatch(frame, &bytes).ok()) {
    dictionary.reset(ZSTD_createDDict(bytes.data(), bytes.size()),
                     ZSTD_freeDDict);
  }
  if (dictionary == nullptr) {
    return absl::DataLossError(
        absl::StrCat("the dictionary of the stored data key ",
                     DataKeyRowName(stream, name.second), " is corrupt"));
  }
  absl::MutexLock lock(&mu_);
  if (dictionaries_.size() >= kOpenedDictionariesMax)
    dictionaries_.erase(dictionaries_.begin());
  dictionaries_[name] = dictionary;
  return dictionary;
}

}  // namespace trireme
