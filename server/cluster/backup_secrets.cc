#include "server/cluster/backup_secrets.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "proto/cluster_problems.h"
#include "server/access/stored_secret.h"
#include "server/delivery/channels/firehose/endpoint_access.h"
#include "storage/backup/plain_secrets.h"
#include "storage/backup/restored_catalog.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/tables/system_tables.h"
#include "trireme/internal/access_rows.pb.h"

namespace trireme {
namespace {

class SecretFilter {
 public:
  SecretFilter(const MasterKeys* keys, RestoredCatalog* catalog)
      : keys_(*keys), current_(keys->current_id()), catalog_(*catalog) {}

  absl::Status ProtectAll() {
    RETURN_IF_ERROR(ProtectDataKeys());
    RemoveMarksOfLeftOutKeys(&catalog_.tables);
    RETURN_IF_ERROR(ForRows(kAccessTable, kAccessKeyPrefix,
                            &SecretFilter::ProtectAccessKey));
    RETURN_IF_ERROR(
        ForRows(kAccessTable, kUserPrefix, &SecretFilter::ProtectRole));
    return ForRows(kChannelTable, kChannelRowPrefix,
                   &SecretFilter::ProtectChannel);
  }

 private:
  // A data key cannot be issued again, so it is never left out while its stream
  // exists.
  absl::Status ProtectDataKeys() {
    std::set<std::string> unprotected;
    for (PlainDataKey& key : PlainDataKeysOf(catalog_.tables)) {
      const auto stream = catalog_.streams.find(key.stream);
      if (!current_.empty()) {
        key.row.set_secret(keys_.Wrap(key.row.secret(), key.name));
        key.row.set_master_key(current_);
        Put(kDataKeyTable, key.name, key.version, key.row.SerializeAsString());
      } else if (stream == catalog_.streams.end() ||
                 stream->second->status == StreamStatus::kDeleting) {
        Change(kDataKeyTable, {key.name, std::nullopt});
      } else {
        unprotected.insert(stream->second->name);
      }
    }
    if (unprotected.empty()) return absl::OkStatus();
    return MakeError(
        ErrorReason::kKmsNotFound,
        absl::StrCat("cannot back up the cluster: the data keys of ",
                     NameStreams({unprotected.begin(), unprotected.end()}),
                     " are stored in plaintext, and the node has no master key "
                     "to wrap them; set `master_keys` to the same file on all "
                     "nodes (`openssl rand -base64 32` generates a key)"));
  }

  template <typename Row>
  absl::Status ForRows(absl::string_view table, absl::string_view prefix,
                       void (SecretFilter::*protect)(const std::string&,
                                                     ItemVersion, Row)) {
    for (const auto& [key, item] :
         ItemsWithPrefix(catalog_.tables, table, prefix)) {
      Row row;
      if (!row.ParseFromString(*item.bytes)) {
        return absl::DataLossError(
            absl::StrCat("malformed row '", key, "' in table ", table));
      }
      (this->*protect)(key, item.version, std::move(row));
    }
    return absl::OkStatus();
  }

  void ProtectAccessKey(const std::string& key, ItemVersion version,
                        v1::AccessKeyRow row) {
    if (!row.master_key().empty()) return;
    if (current_.empty()) {
      Change(kAccessTable, {key, std::nullopt});
      // The restore must not advise replacing a key that was revoked.
      if (row.disabled()) return;
      Put(kAccessTable,
          absl::StrCat(kLeftOutKeyPrefix,
                       absl::StripPrefix(key, kAccessKeyPrefix)),
          version, row.user());
      return;
    }
    row.set_secret(StoredSecret::Wrap(row.secret(), keys_, current_, key).text);
    row.set_master_key(current_);
    Put(kAccessTable, key, version, row.SerializeAsString());
  }

  void ProtectRole(const std::string& key, ItemVersion version,
                   v1::UserRow row) {
    if (row.session_secret().empty() || !row.master_key().empty()) return;
    row.set_session_secret(
        current_.empty()
            ? ""
            : StoredSecret::Wrap(row.session_secret(), keys_, current_, key)
                  .text);
    row.set_master_key(current_);
    Put(kAccessTable, key, version, row.SerializeAsString());
  }

  void ProtectChannel(const std::string& key, ItemVersion version,
                      v1::ChannelRow row) {
    if (!row.firehose().delivery().has_endpoint()) return;
    WithholdEndpointSecrets(keys_, &row);
    Put(kChannelTable, key, version, row.SerializeAsString());
  }

  void Put(absl::string_view table, const std::string& key, ItemVersion version,
           std::string bytes) {
    Change(table, {key, StoredItem{version, std::make_shared<const std::string>(
                                                std::move(bytes))}});
  }

  void Change(absl::string_view table, ItemChange change) {
    catalog_.tables.Apply({.table = catalog_.tables.Find(table)->first,
                           .items = {std::move(change)}});
  }

  const MasterKeys& keys_;
  const std::string current_;  // Empty: there is no master key.
  RestoredCatalog& catalog_;
};

}  // namespace

absl::StatusOr<GroupInstall> ReadMetaGroup(StateSource* source) {
  GroupInstall meta;
  while (!meta.complete()) {
    ASSIGN_OR_RETURN(const std::string chunk, source->Next());
    if (chunk.empty()) {
      return absl::InternalError(
          "the snapshot of group 0 ended early; run the backup again");
    }
    std::vector<BlockView> none;
    RETURN_IF_ERROR(meta.Add(kMetaGroup, chunk, &none));
  }
  return meta;
}

absl::Status SendWithoutUsableSecrets(const GroupInstall& meta,
                                      const MasterKeys& keys, TakeChunk take) {
  RestoredCatalog catalog{.next_stream_id = meta.next_stream_id(),
                          .account = meta.account(),
                          .consumer_groups = meta.groups(),
                          .tables = meta.tables()};
  for (const auto& stream : meta.streams())
    catalog.streams[stream->id] = stream;
  RETURN_IF_ERROR(SecretFilter(&keys, &catalog).ProtectAll());
  ChunkStream chunks(kMetaGroup, meta.position(), take);
  catalog.WriteTo(&chunks);
  return chunks.Finish();
}

}  // namespace trireme
