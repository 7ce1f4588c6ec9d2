#include "server/streams/tables/data_key_wrapping.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/backup/plain_secrets.h"
#include "storage/base/logging.h"

namespace trireme {

std::set<StreamId> DataKeyWrapping::StreamsWithPlainKeys() {
  uint64_t bytes = 0;
  parts_.stored->Read([&](const ItemTables& all) {
    if (const auto* const table = all.Find(kDataKeyTable))
      bytes = table->second.bytes;
  });
  {
    const absl::MutexLock lock(&mu_);
    if (bytes == table_bytes_) return streams_;
  }
  std::set<StreamId> streams;
  parts_.stored->Read([&](const ItemTables& all) {
    if (const auto* const table = all.Find(kDataKeyTable))
      bytes = table->second.bytes;
    for (const PlainDataKey& key : PlainDataKeysOf(all))
      streams.insert(key.stream);
  });
  const absl::MutexLock lock(&mu_);
  table_bytes_ = bytes;
  streams_ = streams;
  return streams;
}

std::vector<std::string> DataKeyWrapping::UnprotectedStreams() {
  std::vector<std::string> names;
  for (const StreamId id : StreamsWithPlainKeys()) {
    if (const auto stream = parts_.catalog->Find(id))
      names.push_back(stream->name);
  }
  return names;
}

void DataKeyWrapping::MaybeWrapPlainKeys() {
  if (StreamsWithPlainKeys().empty()) return;
  const MasterKeys master_keys = parts_.keys->master_keys();
  const std::string current = master_keys.current_id();
  if (current.empty() || !parts_.gate->AllUseMasterKey(current)) return;
  Start(WrapPlainKeys(master_keys));
}

Task<> DataKeyWrapping::WrapPlainKeys(MasterKeys master_keys) {
  const auto plan = [&](const FoundTable& /*table*/) {
    return WrappedRows(master_keys);
  };
  const RequestContext context(parts_.tables->clock(), absl::Seconds(5));
  const absl::Status wrapped =
      co_await parts_.tables->ChangeOwn(kDataKeyTable, plan, context);
  if (wrapped.ok()) co_return;
  LogWarning(absl::StrCat("cannot wrap the data keys with the master key yet: ",
                          wrapped.message()));
}

std::vector<TableWrite> DataKeyWrapping::WrappedRows(
    const MasterKeys& master_keys) const {
  constexpr size_t kRowsMax = 100;  // Of one command.
  std::vector<PlainDataKey> plain;
  parts_.stored->Read(
      [&](const ItemTables& all) { plain = PlainDataKeysOf(all); });
  std::vector<TableWrite> writes;
  for (PlainDataKey& key : plain) {
    key.row.set_secret(master_keys.Wrap(key.row.secret(), key.name));
    key.row.set_master_key(master_keys.current_id());
    writes.push_back({0, key.name, key.version, WriteAction::kPut,
                      key.row.SerializeAsString()});
    if (writes.size() == kRowsMax) break;
  }
  return writes;
}

}  // namespace trireme
