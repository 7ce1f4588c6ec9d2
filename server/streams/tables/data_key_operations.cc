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
  ASSIGN_OR_RETURN(const DataKeys::Current current,
                   parts_.keys->CurrentOf(stream));
  if (current.key != nullptr)
    RETURN_IF_ERROR(MaybeReportUses(stream, *current.key));
  if (!current.is_due) return current.key;
  {
    absl::MutexLock lock(&mu_);
    if (renewing_.contains(stream) ||
        parts_.tables->clock()->MonotonicNow() < paused_until_)
      return current.key;
  }
  Start(Rotate(stream));
  return current.key;
}

Task<> DataKeyOperations::Rotate(StreamId stream) {
  const absl::Status made = co_await Renew(stream);
  if (made.ok()) co_return;
  LogWarning(absl::StrCat("cannot rotate the data key of stream number ",
                          stream.value(), " yet: ", made.message()));
}

absl::StatusOr<Encryption> DataKeyOperations::EncryptionFor(
    const Stream& stream) {
  Encryption encryption;
  ASSIGN_OR_RETURN(encryption.key, KeyFor(stream.id));
  encryption.form = FormFor(stream);
  encryption.may_be_throttled =
      parts_.rates->limit_any() && parts_.rates->LimitsStream(stream.name);
  return encryption;
}

void DataKeyOperations::CountUses(StreamId stream, const DataKey& key,
                                  uint64_t count) {
  const absl::Duration now = parts_.tables->clock()->MonotonicNow();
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
  if (!is_reporting) Start(ReportUses(stream, key.number(), count));
  if (count < kUnreportedUsesMax) return absl::OkStatus();
  return MakeError(
      ErrorReason::kNoLeader,
      absl::StrCat("this node has used the data key ",
                   DataKeyRowName(stream, key.number()), " ", count,
                   " times since it last reached the meta group; the limit is ",
                   kUnreportedUsesMax, "; nothing was written, so retry"));
}

Task<> DataKeyOperations::ReportUses(StreamId stream, DataKeyNumber key,
                                     uint64_t count) {
  const auto plan = [&](const FoundTable& table) {
    return PlanUses(table, DataKeyRowName(stream, key), count);
  };
  const RequestContext context(parts_.tables->clock(), kRenewTimeout);
  const absl::Status reported =
      co_await parts_.tables->ChangeOwn(kDataKeyTable, plan, context);
  absl::MutexLock lock(&mu_);
  const auto found = unreported_.find(stream);
  if (found == unreported_.end() || found->second.key != key) co_return;
  // A report that fails may have been stored. Counting it twice is harmless.
  if (reported.ok()) found->second.count -= count;
  found->second.is_reporting = false;
}

std::vector<TableWrite> DataKeyOperations::PlanUses(const FoundTable& table,
                                                    const std::string& name,
                                                    uint64_t uses) const {
  const std::optional<StoredItem> item = parts_.tables->Get(table.number, name);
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

Task<absl::Status> DataKeyOperations::Renew(StreamId stream) {
  const auto begin = [this, stream](Resume<absl::Status> resume) {
    {
      absl::MutexLock lock(&mu_);
      std::vector<Resume<absl::Status>>& callers = renewing_[stream];
      callers.push_back(std::move(resume));
      if (callers.size() > 1) return;
    }
    Start(RenewForCallers(stream));
  };
  co_return co_await Suspend<absl::Status>(begin);
}

Task<> DataKeyOperations::RenewForCallers(StreamId stream) {
  const RequestContext context(parts_.tables->clock(), kRenewTimeout);
  const absl::Status status = co_await Ensure(stream, context);
  std::vector<Resume<absl::Status>> callers;
  {
    absl::MutexLock lock(&mu_);
    callers = std::move(renewing_.extract(stream).mapped());
    if (!status.ok())
      paused_until_ = parts_.tables->clock()->MonotonicNow() + kRenewPause;
  }
  for (Resume<absl::Status>& resume : callers) resume(status);
}

Task<absl::Status> DataKeyOperations::Ensure(StreamId stream,
                                             RequestContext context) {
  const auto plan = [&](const FoundTable& table) {
    return PlanKey(table, stream);
  };
  CO_RETURN_IF_ERROR(
      co_await parts_.tables->ChangeOwn(kDataKeyTable, plan, context));
  // The next put on this node must find the key.
  co_return co_await parts_.tables->Refresh(context);
}

absl::StatusOr<std::vector<TableWrite>> DataKeyOperations::PlanKey(
    const FoundTable& table, StreamId stream) const {
  // Read first: if another node adds a key after this, the write conflicts.
  const std::vector<FoundItem> newest =
      parts_.tables
          ->List({.table = table.number,
                  .from = DataKeyRowPrefix(stream),
                  .to = RowsAfter(stream),
                  .backwards = true,
                  .items_max = 1})
          .items;
  ASSIGN_OR_RETURN(const DataKeys::Current current,
                   parts_.keys->CurrentOf(stream));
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
  row.set_created_ms(absl::ToUnixMillis(parts_.tables->clock()->WallNow()));
  return row;
}

void DataKeyOperations::RemoveOutlived() {
  const std::optional<FoundTable> table = parts_.tables->Find(kDataKeyTable);
  if (!table.has_value() || Outlived(*table).empty()) return;
  Start(RemoveOutlivedRows());
}

Task<> DataKeyOperations::RemoveOutlivedRows() {
  const auto plan = [this](const FoundTable& table) { return Outlived(table); };
  const RequestContext context(parts_.tables->clock(), kRemoveTimeout);
  const absl::Status removed =
      co_await parts_.tables->ChangeOwn(kDataKeyTable, plan, context);
  if (removed.ok()) co_return;
  LogWarning(
      absl::StrCat("cannot remove unused data keys yet: ", removed.message()));
}

// A stream's newest key stays, so that its number is never used again. A key
// stays as long as its dictionary, which later keys may have used.
std::vector<TableWrite> DataKeyOperations::Outlived(
    const FoundTable& table) const {
  const ExpiryTime now = parts_.tables->clock()->ExpiryNow();
  std::vector<TableWrite> removals;
  ItemRange range = {.table = table.number, .items_max = 2};
  while (removals.size() < kChangesMax) {
    const std::vector<FoundItem> rows = parts_.tables->List(range).items;
    if (rows.empty()) break;
    const StreamId stream = ParseDataKeyRowName(rows[0].key).stream;
    const bool is_replaced =
        KeyRowOf(rows[0]).dictionary().empty() && rows.size() == 2 &&
        ParseDataKeyRowName(rows[1].key).stream == stream &&
        IsCreatedBefore(KeyRowOf(rows[1]), now.Before(kOutlivedAfter).now());
    if (!is_replaced && parts_.catalog->Find(stream) != nullptr) {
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
  return parts_.gate->CheckCanEncrypt(parts_.keys->master_keys());
}

// Only a stream that an earlier release has encrypted without a master key gets
// a plaintext key. It does until all nodes can unwrap one, so that it keeps
// working while they get their master key.
absl::StatusOr<MasterKeys> DataKeyOperations::MasterKeysFor(
    StreamId stream, const std::vector<FoundItem>& newest) const {
  MasterKeys own = parts_.keys->master_keys();
  const bool has_own = !own.current_id().empty();
  if (!newest.empty() && KeyRowOf(newest[0]).master_key().empty())
    return parts_.gate->AllUseMasterKey(own.current_id()) ? own : MasterKeys();
  if (has_own) return own;
  // Release 0.1 marked streams as encrypted, and gave them no key.
  const auto found = parts_.catalog->Find(stream);
  if (newest.empty() && found != nullptr && IsEncrypted(*found) &&
      !found->compresses_encrypted.has_value())
    return own;
  return parts_.gate->CheckCanEncrypt(own);
}

Task<absl::StatusOr<uint64_t>> DataKeyOperations::Rewrap(
    RequestContext context) {
  const absl::Duration patience =
      std::min(2 * kSilenceMax, context.TimeLeft() / 2);
  CO_RETURN_IF_ERROR(co_await AwaitSameMasterKey(patience));
  CO_ASSIGN_OR_RETURN(const FoundTable table,
                      co_await parts_.tables->OpenOwn(kDataKeyTable, context));
  uint64_t rewrapped = 0;
  while (true) {
    CO_ASSIGN_OR_RETURN(std::vector<TableWrite> writes,
                        RewrappedKeys(table.number));
    const size_t count = writes.size();
    if (count == 0) co_return rewrapped;
    CO_ASSIGN_OR_RETURN(
        const std::vector<WriteConflict> conflicts,
        co_await parts_.tables->Write(std::move(writes), context));
    if (conflicts.empty()) rewrapped += count;
    CO_RETURN_IF_ERROR(co_await parts_.tables->Refresh(context));
  }
}

Task<absl::Status> DataKeyOperations::AwaitSameMasterKey(
    absl::Duration patience) const {
  constexpr absl::Duration kPause = absl::Milliseconds(100);
  for (;; patience -= kPause) {
    absl::Status agreed =
        parts_.gate->CheckNoOtherMasterKey(current_master_key());
    if (agreed.ok() || patience < kPause) co_return agreed;
    co_await parts_.timers->Sleep(kPause);
  }
}

absl::StatusOr<std::vector<TableWrite>> DataKeyOperations::RewrappedKeys(
    TableNumber table) const {
  const MasterKeys master_keys = parts_.keys->master_keys();
  std::vector<TableWrite> writes;
  for (const FoundItem& found : parts_.tables->List(AllOf(table)).items) {
    v1::DataKeyRow row;
    if (!row.ParseFromString(*found.item.bytes) ||
        row.master_key() == master_keys.current_id()) {
      continue;
    }
    ASSIGN_OR_RETURN(
        const std::string secret,
        master_keys.Unwrap(row.secret(), row.master_key(), found.key));
    row.set_secret(master_keys.Wrap(secret, found.key));
    row.set_master_key(master_keys.current_id());
    writes.push_back(PutKey(table, found.key, found.item.version, row));
    if (writes.size() == kChangesMax) break;
  }
  return writes;
}

}  // namespace trireme
