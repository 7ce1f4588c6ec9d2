#include "server/tables/data_key_operations.h"

#include <openssl/rand.h>

#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "storage/base/check.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kRenewTimeout = absl::Seconds(30);
// Between two tries to make a key for a stream.
constexpr absl::Duration kRenewPause = absl::Minutes(1);
// No stream keeps its records longer, and keys are put with for a day or two.
constexpr absl::Duration kOutlivedAfter = absl::Hours(24 * (365 + 7));
constexpr size_t kChangesMax = 100;  // Of one command.

std::string RandomKey() {
  std::string key(AesGcm::kKeyBytes, '\0');
  CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(key.data()),
                   static_cast<int>(key.size())) == 1,
        "no random numbers are to be had");
  return key;
}

struct RowName {
  StreamId stream;
  DataKeyNumber number = 0;
};
RowName ParseRowName(const std::string& name) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(name, '/');
  uint32_t stream = 0;
  RowName row;
  if (absl::SimpleAtoi(parts.first, &stream) &&
      absl::SimpleAtoi(parts.second, &row.number)) {
    row.stream = StreamId(stream);
  }
  return row;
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
  if (!current.is_due) return current.key;
  const absl::Duration now = tables_->clock()->MonotonicNow();
  {
    absl::MutexLock lock(&mu_);
    const auto [begun, is_new] = begun_.try_emplace(stream, now);
    if (!is_new && now - begun->second < kRenewPause) return current.key;
    begun->second = now;
  }
  Ensure(stream, kRenewTimeout, [stream](const absl::Status& made) {
    if (made.ok()) return;
    LogWarning(absl::StrCat("cannot rotate the data key of stream number ",
                            stream.value(), " yet: ", made.message()));
  });
  return current.key;
}

void DataKeyOperations::Ensure(StreamId stream, absl::Duration timeout,
                               StatusDone done) {
  absl::Status may = gate_->Check("read encrypted records");
  if (!may.ok()) return done(std::move(may));
  const absl::Duration deadline = tables_->clock()->MonotonicNow() + timeout;
  tables_->OpenOwn(kDataKeyTable, timeout,
                   [this, stream, deadline, done = std::move(done)](
                       const absl::StatusOr<FoundTable>& table) mutable {
                     if (!table.ok()) return done(table.status());
                     const absl::StatusOr<DataKeys::Current> current =
                         keys_->CurrentOf(stream);
                     if (!current.ok()) return done(current.status());
                     if (!current->is_due) return done(absl::OkStatus());
                     const absl::Duration left =
                         deadline - tables_->clock()->MonotonicNow();
                     Make(*table, stream, left,
                          [this, stream, left, done = std::move(done)](
                              const absl::StatusOr<bool>& made) mutable {
                            if (!made.ok()) return done(made.status());
                            // Made by this or, at the same time, by somebody
                            // else.
                            if (!*made)
                              return Ensure(stream, left, std::move(done));
                            // Who puts here next has it.
                            tables_->Refresh(left, std::move(done));
                          });
                   });
}

// False: another one was quicker.
void DataKeyOperations::Make(const FoundTable& table, StreamId stream,
                             absl::Duration timeout, Done<bool> done) {
  const FoundItems rows = tables_->List(AllOf(table.number));
  DataKeyNumber newest = 0;
  for (const FoundItem& row : rows.items) {
    const RowName name = ParseRowName(row.key);
    if (name.stream == stream) newest = name.number;
  }
  const std::string name = DataKeyRowName(stream, newest + 1);
  const MasterKeys master_keys = keys_->master_keys();
  v1::DataKeyRow row;
  row.set_master_key(master_keys.current_id());
  row.set_secret(master_keys.Wrap(RandomKey(), name));
  row.set_created_ms(absl::ToUnixMillis(tables_->clock()->WallNow()));
  if (row.master_key().empty()) {
    LogWarning(
        absl::StrCat("the data key of stream number ", stream.value(),
                     " is stored unencrypted next to its records; set "
                     "`master_keys` in the configuration to protect it"));
  }
  std::vector<TableWrite> writes = Outlived(rows);
  for (TableWrite& write : writes) write.table = table.number;
  writes.push_back(PutKey(table.number, name, 0, row));
  tables_->Write(
      writes, timeout,
      [done = std::move(done)](
          const absl::StatusOr<std::vector<WriteConflict>>& conflicts) mutable {
        if (!conflicts.ok()) return done(conflicts.status());
        done(conflicts->empty());
      });
}

// Keys that open nothing any more.
std::vector<TableWrite> DataKeyOperations::Outlived(
    const FoundItems& rows) const {
  const int64_t before_ms =
      absl::ToUnixMillis(tables_->clock()->WallNow() - kOutlivedAfter);
  std::vector<TableWrite> removals;
  for (const FoundItem& row : rows.items) {
    v1::DataKeyRow key;
    const bool is_old =
        key.ParseFromString(*row.item.bytes) && key.created_ms() < before_ms;
    if (!is_old && catalog_->Find(ParseRowName(row.key).stream) != nullptr) {
      continue;
    }
    removals.push_back(
        {0, row.key, row.item.version, WriteAction::kRemove, ""});
    if (removals.size() == kChangesMax) break;
  }
  return removals;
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
  tables_->OpenOwn(kDataKeyTable, timeout,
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
