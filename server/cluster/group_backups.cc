#include "server/cluster/group_backups.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/crypto/sha256.h"
#include "server/base/api/await.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/peers/node_calls.h"
#include "server/cluster/backup_secrets.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"
#include "storage/state/state_transfer.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kFreshTimeout = absl::Seconds(30);

RequestContext BackupStepContext() {
  return {Machine::Current().clock(), kFreshTimeout};
}

absl::Status ClientStoppedBackup() {
  return absl::CancelledError("the client stopped reading the backup");
}

std::string FingerprintOf(const GroupInstall& read) {
  std::string all = absl::StrCat(read.next_stream_id(), "\n");
  for (const auto& stream : read.streams()) {
    absl::StrAppend(&all, stream->id.value(), ":",
                    static_cast<int>(stream->status));
    for (const Shard& shard : stream->shards) {
      absl::StrAppend(&all, ",", shard.index.value(),
                      shard.end.has_value() ? "." : "");
    }
    all += '\n';
  }
  if (const auto* const keys = read.tables().Find(kDataKeyTable)) {
    for (const auto& [name, item] : keys->second.items) {
      absl::StrAppend(&all, name, ":", item.version, "\n");
    }
  }
  return ToHex(Sha256(all));
}

// Waits until the node has applied all that the group has acknowledged, and
// returns its applied index.
absl::StatusOr<LogIndex> AwaitApplied(Transport* transport, NodeId node,
                                      GroupId group) {
  v1::NodeCall call;
  call.set_group(group.value());
  call.set_fresh(true);
  ASSIGN_OR_RETURN(const std::string answer,
                   Await(AskNode(transport, node, call.SerializeAsString(),
                                 BackupStepContext())));
  v1::NodeReply reply;
  if (!reply.ParseFromString(answer))
    return absl::DataLossError("malformed response");
  return reply.applied_index();
}

}  // namespace

absl::StatusOr<std::unique_ptr<StateSource>> GroupBackups::Open(
    GroupId group, absl::string_view held) const {
  // A cell that was removed had nothing any more; so has this node of it.
  if (catalog_->cells().NodesOf(group).empty())
    return state_->OpenSource(group, held);
  // The barrier says nothing about a replica that is taken over meanwhile.
  const bool is_here = transport_ == nullptr || replicas_->HasGroup(group);
  RETURN_IF_ERROR(Await(PassBarrier(replicas_, group, BackupStepContext())));
  if (is_here) return state_->OpenSource(group, held);
  const NodeId leader = replicas_->LeaderOf(group);
  if (leader == NodeId() || leader == replicas_->self()) {
    return MakeError(ErrorReason::kNoLeader,
                     absl::StrCat("group ", group.value(), " has no leader"));
  }
  const auto behind = [&](absl::string_view why) {
    return MakeError(
        ErrorReason::kNoLeader,
        absl::StrCat("cannot read the newest records of group ", group.value(),
                     " from node ", leader.value(), ": ", why));
  };
  // Even a leader may not have applied all that its group has acknowledged.
  const auto applied = AwaitApplied(transport_, leader, group);
  if (!applied.ok()) return behind(applied.status().message());
  ASSIGN_OR_RETURN(auto source, transport_->PullBackup(leader, group, held));
  if (source->position().index < *applied)
    return behind("it has restarted, and is catching up");
  return source;
}

absl::StatusOr<BackupPosition> GroupBackups::Read(
    GroupId group, absl::string_view held,
    absl::FunctionRef<bool(const std::string& chunk)> take,
    uint32_t format_level) {
  const uint32_t group_count = catalog_->group_count();
  if (group.value() >= group_count) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("replication group ", group.value(),
                     " does not exist; the highest group number is ",
                     group_count - 1));
  }
  // After a restart, the catalog here may not have reached its level again.
  if (catalog_->format_level() < kExactLinkFormatLevel)
    RETURN_IF_ERROR(
        Await(PassBarrier(replicas_, kMetaGroup, BackupStepContext())));
  const bool has_exact_links =
      std::min(format_level, catalog_->format_level()) >= kExactLinkFormatLevel;
  ASSIGN_OR_RETURN(
      const std::unique_ptr<StateSource> source,
      Open(group, has_exact_links ? WithExactLinks(held) : std::string(held)));
  const auto send = [take](absl::string_view chunk) {
    return take(std::string(chunk)) ? absl::OkStatus() : ClientStoppedBackup();
  };
  if (group == kMetaGroup) {
    ASSIGN_OR_RETURN(const GroupInstall meta, ReadMetaGroup(source.get()));
    RETURN_IF_ERROR(SendWithoutUsableSecrets(meta, keys_->master_keys(), send));
    return BackupPosition{source->position(), EncodeHeld(meta.shards()),
                          FingerprintOf(meta)};
  }
  // What goes out is read as its receiver will read it.
  GroupInstall read;
  while (true) {
    ASSIGN_OR_RETURN(const std::string chunk, source->Next());
    if (chunk.empty()) break;
    std::vector<BlockView> blocks;
    RETURN_IF_ERROR(read.Add(group, chunk, &blocks));
    if (!take(chunk)) return ClientStoppedBackup();
  }
  if (!read.complete()) {
    return absl::InternalError(
        absl::StrCat("the snapshot of group ", group.value(),
                     " ended early; run the backup again"));
  }
  return BackupPosition{source->position(), EncodeHeld(read.shards()), ""};
}

}  // namespace trireme
