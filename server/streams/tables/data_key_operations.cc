#include "server/streams/tables/data_key_operations.h"

#include <openssl/rand.h>

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr absl::Duration kRenewTimeout = absl::Seconds(5);
constexpr absl::Duration kRemoveTimeout = absl::Seconds(10);
constexpr absl::Duration kRenewPause = absl::Minutes(1);
constexpr absl::Duration kWarningPause = absl::Minutes(1);
// From the creation of the next key. No stream keeps records for more than 365
// days, also if it is restored with a longer retention period. The other days
// cover the puts of nodes that have not replicated the next key yet.
constexpr absl::Duration kOutlivedAfter =
    absl::Hours(kRetentionHoursMax + 7 * 24);
constexpr size_t kChangesMax = 100;  // Of one command.

std::string RandomKey() {
  std::string key(AesGcm::kKeyBytes, '\0');
  CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(key.data()),
                   static_cast<int>(key.size())) == 1,
        "no random numbers are to be had");
  return key;
}

// The lowest name after the rows of the stream.
std::string RowsAfter(StreamId stream) {
  return DataKeyRowPrefix(StreamId(stream.value() + 1));
}

// Empty if it is corrupt.
v1::DataKeyRow KeyRowOf(const FoundItem& found) {
  v1::DataKeyRow row;
  if (!row.ParseFromString(*found.item.bytes)) row.Clear();
  return row;
}

// False for a corrupt row.
bool IsCreatedBefore(const v1::DataKeyRow& row, absl::Time time) {
  return !row.secret().empty() && row.created_ms() < absl::ToUnixMillis(time);
}

ItemRange AllOf(TableNumber table) {
  return {.table = table, .items_max = SIZE_MAX, .bytes_max = UINT64_MAX};
}

TableWrite PutKey(TableNumber table, const std::string& name,
                  ItemVersion version, const v1::DataKeyRow& row) {
  return {table, name, version, WriteAction::kPut, row.SerializeAsString()};
}

}  // namespace

absl::StatusOr<DataKeyPtr> DataKeyOperations::KeyFor(StreamId stream) {
  ASSIGN_OR_RETURN(const DataKeys::Current current, keys_->CurrentOf(stream));
  if (current.key != nullptr)
    RETURN_IF_ERROR(MaybeReportUses(stream, *current.key));
  if (!current.is_due) return current.key;
  {
    absl::MutexLock lock(&mu_);
    if (renewing_.contains(stream) ||
        tables_->clock()->MonotonicNow() < paused_until_)
      return current.key;
  }
  Renew(stream, [stream](const absl::Status& made) {
    if (made.ok()) return;
    LogWarning(absl::StrCat("cannot rotate the data key of stream number ",
                            stream.value(), " yet: ", made.message()));
  });
  return current.key;
}

absl::StatusOr<Encryption> DataKeyOperations::EncryptionFor(
    const Stream& stream) {
  Encryption encryption;
  ASSIGN_OR_RETURN(encryption.key, KeyFor(stream.id));
  encryption.form = FormFor(stream);
  encryption.may_be_throttled =
      rates_->limit_any() && rates_->LimitsStream(stream.name);
  return encryption;
}

void DataKeyOperations::CountUses(StreamId stream, const DataKey& key,
                                  uint64_t count) {
  const absl::Duration now = tables_->clock()->MonotonicNow();
  absl::MutexLock lock(&mu_);
  if (unreported_.size() > 2 * unreported_swept_at_) {
    absl::erase_if(unreported_, [now](const auto& entry) {
      return now - entry.second.first_use > DataKeys::kUsableFor;
    });
    unreported_swept_at_ = unreported_.size();
  }
  UnreportedUses& uses = unreported_[stream];
  if (uses.key < key.number()) uses = {key.number(), now};
  uses.count += count;
}

absl::Status DataKeyOperations::MaybeReportUses(StreamId stream,
                                                const DataKey& key) {
  uint64_t count = 0;
  bool is_reporting = false;
  {
    absl::MutexLock lock(&mu_);
    const auto found = unreported_.find(stream);
    if (found == unreported_.end() || found->second.key != key.number() ||
        found->second.count < kReportedUsesMin)
      return absl::OkStatus();
    count = found->second.count;
    is_reporting = std::exchange(found->second.is_reporting, true);
  }
  const std::string name = DataKeyRowName(stream, key.number());
  // A report that fails may have been stored. Counting it twice is harmless.
  const auto on_reported = [this, stream, count, number = key.number()](
                               const absl::Status& reported) {
    absl::MutexLock lock(&mu_);
    const auto found = unreported_.find(stream);
    if (found == unreported_.end() || found->second.key != number) return;
    if (reported.ok()) found->second.count -= count;
    found->second.is_reporting = false;
  };
  if (!is_reporting) {
    tables_->ChangeOwn(
        kDataKeyTable,
        [this, name, count](const FoundTable& table) {
          return PlanUses(table, name, count);
        },
        kRenewTimeout, on_reported);
  }
  if (count < kUnreportedUsesMax) return absl::OkStatus();
  return MakeError(
      ErrorReason::kNoLeader,
      absl::StrCat("this node has used the data key ", name, " ", count,
                   " times since it last reached the meta group; the limit is ",
                   kUnreportedUsesMax, "; nothing was written, so retry"));
}

std::vector<TableWrite> DataKeyOperations::PlanUses(const FoundTable& table,
                                                    const std::string& name,
                                                    uint64_t uses) const {
  const std::optional<StoredItem> item = tables_->Get(table.number, name);
  v1::DataKeyRow row;
  if (!item.has_value() || !row.ParseFromString(*item->bytes)) return {};
  row.set_uses(row.uses() + uses);
  return {PutKey(table.number, name, item->version, row)};
}

Encryption::Form DataKeyOperations::FormFor(const Stream& stream) const {
  return stream.compresses_encrypted.value_or(false)
             ? Encryption::Form::kCompressedBundles
             : Encryption::Form::kBundles;
}

void DataKeyOperations::Renew(StreamId stream, StatusDone done) {
  {
    absl::MutexLock lock(&mu_);
    std::vector<StatusDone>& callers = renewing_[stream];
    callers.push_back(std::move(done));
    if (callers.size() > 1) return;
  }
  Ensure(stream, kRenewTimeout, [this, stream](const absl::Status& status) {
    OnRenewed(stream, status);
  });
}

void DataKeyOperations::OnRenewed(StreamId stream, const absl::Status& status) {
  std::vector<StatusDone> callers;
  {
    absl::MutexLock lock(&mu_);
    callers = std::move(renewing_.extract(stream).mapped());
    if (!status.ok())
      paused_until_ = tables_->clock()->MonotonicNow() + kRenewPause;
  }
  for (StatusDone& done : callers) done(status);
}

void DataKeyOperations::Ensure(StreamId stream, absl::Duration timeout,
                               StatusDone done) {
  const absl::Duration deadline = tables_->clock()->MonotonicNow() + timeout;
  tables_->ChangeOwn(
      kDataKeyTable,
      [this, stream](const FoundTable& table) {
        return PlanKey(table, stream);
      },
      timeout,
      [this, deadline, done = std::move(done)](absl::Status made) mutable {
        if (!made.ok()) return done(std::move(made));
        // The next put on this node must find the key.
        tables_->Refresh(deadline - tables_->clock()->MonotonicNow(),
                         std::move(done));
      });
}

absl::StatusOr<std::vector<TableWrite>> DataKeyOperations::PlanKey(
    const FoundTable& table, StreamId stream) const {
  // Read first: if another node adds a key after this, the write conflicts.
  const std::vector<FoundItem> newest =
      tables_
          ->List({.table = table.number,
                  .from = DataKeyRowPrefix(stream),
                  .to = RowsAfter(stream),
                  .backwards = true,
                  .items_max = 1})
          .items;
  ASSIGN_OR_RETURN(const DataKeys::Current current, keys_->CurrentOf(stream));
  if (!current.is_due) return std::vector<TableWrite>();
  const DataKeyNumber number =
      newest.empty() ? 1 : ParseDataKeyRowName(newest[0].key).number + 1;
  const std::string name = DataKeyRowName(stream, number);
  ASSIGN_OR_RETURN(const MasterKeys master_keys, MasterKeysFor(stream, newest));
  v1::DataKeyRow row = NewRow(name, RandomKey(), master_keys);
  return std::vector{PutKey(table.number, name, 0, row)};
}

v1::DataKeyRow DataKeyOperations::NewRow(const std::string& name,
                                         const std::string& secret,
                                         const MasterKeys& master_keys) const {
  v1::DataKeyRow row;
  row.set_master_key(master_keys.current_id());
  row.set_secret(master_keys.Wrap(secret, name));
  row.set_created_ms(absl::ToUnixMillis(tables_->clock()->WallNow()));
  return row;
}

void DataKeyOperations::RemoveOutlived() {
  const std::optional<FoundTable> table = tables_->Find(kDataKeyTable);
  if (!table.has_value() || Outlived(*table).empty()) return;
  tables_->ChangeOwn(
      kDataKeyTable,
      [this](const FoundTable& fresh) { return Outlived(fresh); },
      kRemoveTimeout,
      [](const absl::Status& removed) {
        if (removed.ok()) return;
        LogWarning(absl::StrCat("cannot remove unused data keys yet: ",
                                removed.message()));
      });
}

// A stream's newest key stays, so that its number is never used again. A key
// stays as long as its dictionary, which later keys may have used.
std::vector<TableWrite> DataKeyOperations::Outlived(
    const FoundTable& table) const {
  const ExpiryTime now = tables_->clock()->ExpiryNow();
  std::vector<TableWrite> removals;
  ItemRange range = {.table = table.number, .items_max = 2};
  while (removals.size() < kChangesMax) {
    const std::vector<FoundItem> rows = tables_->List(range).items;
    if (rows.empty()) break;
    const StreamId stream = ParseDataKeyRowName(rows[0].key).stream;
    const bool is_replaced =
        KeyRowOf(rows[0]).dictionary().empty() && rows.size() == 2 &&
        ParseDataKeyRowName(rows[1].key).stream == stream &&
        IsCreatedBefore(KeyRowOf(rows[1]), now.Before(kOutlivedAfter).now());
    if (!is_replaced && catalog_->Find(stream) != nullptr) {
      range.from = RowsAfter(stream);
      continue;
    }
    removals.push_back({table.number, rows[0].key, rows[0].item.version,
                        WriteAction::kRemove, ""});
    range.from = rows[0].key + '\0';
  }
  return removals;
}

absl::Status DataKeyOperations::CheckCanEncrypt() const {
  return gate_->CheckCanEncrypt(keys_->master_keys());
}

// Only a stream that an earlier release has encrypted without a master key gets
// a plaintext key. It does until all nodes can unwrap one, so that it keeps
// working while they get their master key.
absl::StatusOr<MasterKeys> DataKeyOperations::MasterKeysFor(
    StreamId stream, const std::vector<FoundItem>& newest) const {
  MasterKeys own = keys_->master_keys();
  const bool has_own = !own.current_id().empty();
  if (!newest.empty() && KeyRowOf(newest[0]).master_key().empty())
    return gate_->AllUseMasterKey(own.current_id()) ? own : MasterKeys();
  if (has_own) return own;
  // Release 0.1 marked streams as encrypted, and gave them no key.
  const auto found = catalog_->Find(stream);
  if (newest.empty() && found != nullptr && IsEncrypted(*found) &&
      !found->compresses_encrypted.has_value())
    return own;
  return gate_->CheckCanEncrypt(own);
}

struct DataKeyOperations::Rewrapping {
  TableNumber table = 0;
  absl::Duration deadline;
  uint64_t rewrapped = 0;
  Done<uint64_t> done;
};

void DataKeyOperations::Rewrap(absl::Duration timeout, Done<uint64_t> done) {
  auto work = std::make_shared<Rewrapping>();
  work->deadline = tables_->clock()->MonotonicNow() + timeout;
  work->done = std::move(done);
  BeginRewrap(work, std::min(2 * kSilenceMax, timeout / 2));
}

void DataKeyOperations::BeginRewrap(const std::shared_ptr<Rewrapping>& work,
                                    absl::Duration patience) {
  constexpr absl::Duration kPause = absl::Milliseconds(100);
  absl::Status agreed = gate_->CheckNoOtherMasterKey(current_master_key());
  if (!agreed.ok()) {
    if (patience < kPause) return work->done(std::move(agreed));
    timers_->After(kPause, [this, work, left = patience - kPause] {
      BeginRewrap(work, left);
    });
    return;
  }
  tables_->OpenOwn(kDataKeyTable,
                   work->deadline - tables_->clock()->MonotonicNow(),
                   [this, work](const absl::StatusOr<FoundTable>& table) {
                     if (!table.ok()) return work->done(table.status());
                     work->table = table->number;
                     RewrapSome(work);
                   });
}

void DataKeyOperations::RewrapSome(const std::shared_ptr<Rewrapping>& work) {
  const MasterKeys master_keys = keys_->master_keys();
  std::vector<TableWrite> writes;
  for (const FoundItem& found : tables_->List(AllOf(work->table)).items) {
    v1::DataKeyRow row;
    if (!row.ParseFromString(*found.item.bytes) ||
        row.master_key() == master_keys.current_id()) {
      continue;
    }
    const absl::StatusOr<std::string> secret =
        master_keys.Unwrap(row.secret(), row.master_key(), found.key);
    if (!secret.ok()) return work->done(secret.status());
    row.set_secret(master_keys.Wrap(*secret, found.key));
    row.set_master_key(master_keys.current_id());
    writes.push_back(PutKey(work->table, found.key, found.item.version, row));
    if (writes.size() == kChangesMax) break;
  }
  if (writes.empty()) return work->done(work->rewrapped);
  const auto left = [this, work] {
    return work->deadline - tables_->clock()->MonotonicNow();
  };
  tables_->Write(
      writes, left(),
      [this, work, left, count = writes.size()](
          const absl::StatusOr<std::vector<WriteConflict>>& conflicts) {
        if (!conflicts.ok()) return work->done(conflicts.status());
        if (conflicts->empty()) work->rewrapped += count;
        tables_->Refresh(left(), [this, work](absl::Status status) {
          if (!status.ok()) return work->done(std::move(status));
          RewrapSome(work);
        });
      });
}

}  // namespace trireme
