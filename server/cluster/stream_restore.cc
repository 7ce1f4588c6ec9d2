#include "server/cluster/stream_restore.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/base/api/await.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/shard_limit.h"
#include "storage/base/errors.h"
#include "storage/base/monotonic_event.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/catalog_tables.h"
#include "storage/consumer_groups/consumer_group_commands.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr absl::Duration kRestoreStepTimeout = absl::Seconds(30);
constexpr absl::Duration kAttemptTimeout = absl::Seconds(10);
constexpr absl::Duration kRetryPause = absl::Milliseconds(100);
constexpr size_t kCommandBytes = 1u << 20;
constexpr size_t kFeedsBytesMax = 32u << 20;
constexpr size_t kNamesTold = 10;

absl::Status NoSuchStream(const GroupInstall& backup, absl::string_view name) {
  std::vector<std::string> names;
  for (const auto& stream : backup.streams()) {
    if (names.size() < kNamesTold) names.push_back(stream->name);
  }
  return MakeError(
      ErrorReason::kResourceNotFound,
      absl::StrCat("the backup has no stream ", name,
                   names.empty() ? "" : "; it has ", absl::StrJoin(names, ", "),
                   backup.streams().size() > kNamesTold ? ", ..." : ""));
}

// The rest is this command's own affair, and will not change by itself.
bool MayPass(const absl::Status& status) {
  return status.code() == absl::StatusCode::kUnavailable ||
         status.code() == absl::StatusCode::kResourceExhausted ||
         ReasonOf(status) == ErrorReason::kOutcomeUnknown;
}

// Whether a disk is more than half full, and uploads are about to make room.
bool IsTierBehind(const std::vector<KnownNode>& nodes) {
  bool lacks_room = false;
  bool uploads = false;
  for (const auto& node : nodes) {
    const NodeReport& report = node.report;
    if (node.age > kSilenceMax || !report.tier.has_value()) continue;
    if (!report.tier->error.empty()) return false;
    lacks_room |= report.disk_free_bytes < report.disk_used_bytes;
    uploads |= report.tier->upload_lag > absl::ZeroDuration();
  }
  return lacks_room && uploads;
}

// The users of this cluster may have been created again, so a restored group
// knows its owners by name alone, as a restored resource policy does.
void RebindOwners(const FeatureGate& gate, ConsumerGroups* groups) {
  const bool has_owners = gate.HasReached(kGroupOwnerFormatLevel);
  for (auto& [id, group] : *groups) {
    if (!has_owners) group.owners.clear();
    for (GroupUser& owner : group.owners) owner.created_ms = 0;
  }
}

}  // namespace

// What is about to be sent to the group of a shard.
struct StreamRestore::ShardFeed {
  GroupId group;
  v1::Command command;
  size_t bytes = 0;
  std::optional<ShardIndex> open_shard;  // Whose newest log it is.
  std::optional<Counter> end;            // Of a log that is closed.
  RestoredLayout::Imported imported;

  v1::RestoreShardCommand& shard() { return *command.mutable_restore_shard(); }
};

absl::StatusOr<RestoredStream> StreamRestore::Run(const RestoreRequest& request,
                                                  NextChunk next_chunk) {
  RETURN_IF_ERROR(Await(
      upgrade_->FinishIfPossible(RequestContext(clock_, kAttemptTimeout))));
  RETURN_IF_ERROR(ReadCatalog(request, next_chunk));
  RETURN_IF_ERROR(Create(request));
  absl::Status restored = RestoreRecords(next_chunk);
  if (restored.ok()) {
    v1::Command activate;
    activate.mutable_activate_stream()->set_stream_id(id_.value());
    activate.mutable_activate_stream()->set_restored_shards(
        EncodeStream(layout_->stream()));
    restored = Propose(kMetaGroup, activate).status;
  }
  if (restored.ok()) {
    RestoreReaders(request);
    return restored_;
  }
  v1::Command give_up;
  v1::DeleteStreamCommand& removal = *give_up.mutable_delete_stream();
  removal.set_name(request.name);
  removal.set_stream_id(id_.value());
  removal.set_enforce_consumer_deletion(true);
  const absl::Status removed = Propose(kMetaGroup, give_up).status;
  if (removed.ok()) return restored;
  return absl::Status(
      restored.code(),
      absl::StrCat(restored.message(), "; delete the incomplete stream '",
                   request.name,
                   "', which is still CREATING because its cleanup failed: ",
                   removed.message()));
}

absl::Status StreamRestore::ReadCatalog(const RestoreRequest& request,
                                        NextChunk next_chunk) {
  GroupInstall backup;
  while (true) {
    ASSIGN_OR_RETURN(const std::string chunk, next_chunk(kMetaGroup));
    if (chunk.empty()) break;
    std::vector<BlockView> none;
    RETURN_IF_ERROR(backup.Add(kMetaGroup, chunk, &none));
  }
  if (!backup.complete()) {
    return absl::DataLossError("the backup's meta group is incomplete");
  }
  for (const auto& stream : backup.streams()) {
    if (stream->name == request.kept_name &&
        stream->status != StreamStatus::kDeleting) {
      kept_ = stream;
    }
  }
  if (kept_ == nullptr) return NoSuchStream(backup, request.kept_name);
  // A longer retention brings expired records back, but no trimmed ones.
  if (request.retention_hours != 0) {
    auto renewed = std::make_shared<Stream>(*kept_);
    renewed->retention = absl::Hours(request.retention_hours);
    kept_ = std::move(renewed);
  }
  if (encrypts_new_streams_ && !IsEncrypted(*kept_)) {
    auto encrypted = std::make_shared<Stream>(*kept_);
    encrypted->kms_key_id = std::string(kDefaultKmsKeyId);
    encrypted->compresses_encrypted =
        kept_->compresses_encrypted.value_or(keys_->compresses_by_default());
    kept_ = std::move(encrypted);
  }
  ForConsumerGroupsOf(
      kept_->id, backup.groups(),
      [this](const ConsumerGroupId& id, const ConsumerGroup& group) {
        // Its old number may be one that this cluster has yet to give out.
        kept_groups_.emplace(
            ConsumerGroupId{id.stream, kept_groups_.size() + 1}, group);
      });
  RebindOwners(*gate_, &kept_groups_);
  kept_tables_.Replace(backup.tables());
  kept_keys_.Attach(&kept_tables_, clock_);
  layout_.emplace(*kept_, *catalog_, backup.position().stamp_ms,
                  absl::ToUnixMillis(clock_->WallNow()));
  return absl::OkStatus();
}

absl::Status StreamRestore::Create(const RestoreRequest& request) {
  if (IsEncrypted(*kept_))
    RETURN_IF_ERROR(ExplainMissingKey(keys_->CheckCanEncrypt()));
  v1::Command command;
  v1::RestoreStreamCommand& restore = *command.mutable_restore_stream();
  restore.set_name(request.name);
  restore.set_stream(EncodeStream(layout_->stream()));
  restore.set_shards_open_max(ShardsMax(*catalog_));
  for (ConsumerGroupRowChange& row : RowsOf(kept_groups_)) {
    v1::RestoredRow& added = *restore.add_consumer_groups();
    added.set_key(std::move(row.key));
    added.set_row(*std::move(row.row));
  }
  const ProposalOutcome outcome =
      ProposeOnce(kMetaGroup, command, kRestoreStepTimeout);
  RETURN_IF_ERROR(outcome.status);
  v1::CreateStreamReply reply;
  if (!reply.ParseFromString(outcome.reply)) {
    return absl::DataLossError(
        "the response to a restore command is malformed");
  }
  id_ = StreamId(reply.stream_id());
  retention_ = kept_->retention;
  horizon_ms_ = kept_->TrimHorizonMs(clock_->ExpiryNow());
  return absl::OkStatus();
}

absl::Status StreamRestore::RestoreRecords(NextChunk next_chunk) {
  if (IsEncrypted(*kept_)) RETURN_IF_ERROR(AwaitKey().status());
  std::set<GroupId> groups;
  for (const Shard& shard : kept_->shards) {
    for (const Extent& extent : shard.Extents()) groups.insert(extent.group);
  }
  for (const GroupId group : groups) {
    RETURN_IF_ERROR(RestoreGroup(group, next_chunk));
  }
  return absl::OkStatus();
}

StreamRestore::ShardFeeds StreamRestore::FeedsOf(GroupId group) const {
  ShardFeeds feeds;
  for (const Shard& shard : kept_->shards) {
    for (const Extent& extent : shard.Extents()) {
      if (extent.group != group) continue;
      const bool is_newest = extent == shard.NewestExtent();
      const std::optional<Counter> end = is_newest ? shard.end : extent.end;
      ShardFeed& feed = feeds[extent.log];
      feed.group = layout_->GroupOf(extent.log);
      if (end.has_value()) {
        feed.end = extent.InLog(*end);
      } else {
        feed.open_shard = shard.index;
      }
      feed.shard().set_stream_id(id_.value());
      feed.shard().set_shard(extent.log.value());
      feed.shard().set_created_s(shard.created_s);
      WriteRetention(retention_, &feed.shard());
      feed.shard().set_retention_change(kept_->retention_change);
      feed.shard().set_imported(true);
    }
  }
  return feeds;
}

absl::Status StreamRestore::RestoreGroup(GroupId group, NextChunk next_chunk) {
  ShardFeeds feeds = FeedsOf(group);
  GroupInstall backup;
  while (true) {
    ASSIGN_OR_RETURN(const std::string chunk, next_chunk(group));
    if (chunk.empty()) break;
    std::vector<BlockView> blocks;
    RETURN_IF_ERROR(backup.Add(group, chunk, &blocks));
    for (const BlockView& block : blocks) {
      const auto feed = feeds.find(block.id.shard.shard);
      if (block.id.shard.stream != kept_->id || feed == feeds.end()) continue;
      // A salvaged log may know of a trim that the catalog lacks.
      horizon_ms_ = std::max(horizon_ms_,
                             backup.RecordOf(block.id.shard).trimmed_until_ms);
      RETURN_IF_ERROR(TakeBlock(block, &feed->second));
    }
    RETURN_IF_ERROR(BoundFeeds(&feeds));
  }
  if (!backup.complete()) {
    return absl::DataLossError(
        absl::StrCat("group ", group.value(), " of the backup is incomplete"));
  }
  for (auto& [log, feed] : feeds) {
    const Counter lost_until = backup.LostUntil({kept_->id, log});
    if (lost_until <= feed.imported.next) continue;
    feed.imported.next = lost_until;
    if (gate_->HasReached(kLostEndFormatLevel))
      feed.shard().set_lost_until(lost_until);
  }
  // Only now, or a lagging replica would show its readers the end of a log
  // without its records.
  return SealImported(backup.position().index, &feeds);
}

// A group may have thousands of logs, each with less than a command's worth.
absl::Status StreamRestore::BoundFeeds(ShardFeeds* feeds) {
  size_t bytes = 0;
  for (const auto& [log, feed] : *feeds) bytes += feed.bytes;
  if (bytes < kFeedsBytesMax) return absl::OkStatus();
  for (auto& [log, feed] : *feeds) {
    if (feed.bytes > 0) RETURN_IF_ERROR(Send(&feed));
  }
  return absl::OkStatus();
}

absl::Status StreamRestore::SealImported(LogIndex source_index,
                                         ShardFeeds* feeds) {
  ASSIGN_OR_RETURN(const auto opened, OpenNewLogs(*feeds));
  for (auto& [log, feed] : *feeds) {
    if (feed.open_shard.has_value()) {
      feed.imported.source_index = source_index;
      RETURN_IF_ERROR(layout_->Continue(*feed.open_shard, feed.imported,
                                        opened.at(feed.group)));
      const Extent& ended =
          layout_->stream().FindShard(*feed.open_shard)->earlier.back();
      feed.end = ended.InLog(ended.end);
    }
    feed.shard().set_end_counter(*feed.end);
    RETURN_IF_ERROR(Send(&feed));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::map<GroupId, LogIndex>> StreamRestore::OpenNewLogs(
    const ShardFeeds& feeds) {
  std::map<GroupId, v1::Command> commands;
  for (const auto& [log, feed] : feeds) {
    if (!feed.open_shard.has_value()) continue;
    const Shard& shard = *layout_->stream().FindShard(*feed.open_shard);
    v1::OpenShardsCommand& open = *commands[shard.group].mutable_open_shards();
    open.set_stream_id(id_.value());
    WriteRetention(retention_, &open);
    open.set_retention_change(kept_->retention_change);
    v1::ShardToOpen& added = *open.add_shards();
    added.set_shard(shard.moved_log.value());
    added.set_created_s(shard.created_s);
  }
  std::map<GroupId, LogIndex> opened;
  for (const auto& [group, command] : commands) {
    const ProposalOutcome outcome = Propose(group, command);
    RETURN_IF_ERROR(outcome.status);
    v1::OpenShardsReply reply;
    if (!reply.ParseFromString(outcome.reply))
      return absl::InternalError(
          "the response to a command that opens shards is malformed");
    opened[group] = reply.index();
  }
  return opened;
}

void StreamRestore::RestoreReaders(const RestoreRequest& request) {
  const ItemTables& backup = kept_tables_.tables();
  const ReaderRestore::Request readers{
      &backup, kept_->id, id_,
      [&](const OutletKind& kind, const std::string& name,
          const Channel* channel) {
        // A copy must not deliver to the original's bucket, or take the names.
        if (request.name != request.kept_name) {
          return MakeError(ErrorReason::kInvalidArgument,
                           "queues and channels are restored only when the "
                           "stream keeps its name");
        }
        return request.may_create(kind, name, channel);
      }};
  restored_.queues = readers_.RestoreQueues(readers);
  restored_.channels = readers_.RestoreChannels(readers);
}

absl::Status StreamRestore::TakeBlock(const BlockView& block, ShardFeed* feed) {
  if (block.id.first < feed->imported.next) return absl::OkStatus();
  feed->imported.next = block.last() + 1;
  if (block.arrival_ms < horizon_ms_) {
    restored_.expired_count += block.record_count;
    return absl::OkStatus();
  }
  v1::RestoredBlock& added = *feed->shard().add_blocks();
  added.set_first_counter(block.id.first);
  added.set_record_count(block.record_count);
  added.set_arrival_ms(block.arrival_ms);
  block.link.WriteTo(&added);
  ASSIGN_OR_RETURN(*added.mutable_batch(), Renew(block.batch));
  restored_.record_count += block.record_count;
  feed->imported.last_arrival_ms = block.arrival_ms;
  feed->bytes += added.batch().size();
  return feed->bytes < kCommandBytes ? absl::OkStatus() : Send(feed);
}

absl::Status StreamRestore::Send(ShardFeed* feed) {
  while (IsTierBehind(replicas_->KnownNodes()))
    MonotonicEvent().WaitFor(kRetryPause);
  RETURN_IF_ERROR(Propose(feed->group, feed->command).status);
  feed->shard().clear_blocks();
  feed->bytes = 0;
  return absl::OkStatus();
}

absl::StatusOr<Encryption> StreamRestore::AwaitKey() {
  const RequestContext context(clock_, kRestoreStepTimeout);
  while (true) {
    ASSIGN_OR_RETURN(DataKeyPtr key, keys_->KeyFor(id_));
    if (key != nullptr)
      return Encryption{std::move(key), keys_->FormFor(*kept_)};
    RETURN_IF_ERROR(keys_->CheckCanEncrypt());
    RETURN_IF_ERROR(Await(keys_->Ensure(id_, context)));
  }
}

// The backup may come from a cluster whose key its user has never seen.
absl::Status StreamRestore::ExplainMissingKey(const absl::Status& failure) {
  if (ReasonOf(failure) != ErrorReason::kKmsNotFound ||
      kept_keys_.CheckMasterKeys().ok())
    return failure;
  return MakeError(ErrorReason::kKmsNotFound,
                   absl::StrCat(failure.message(),
                                "; the backup needs the master key of the "
                                "cluster that it came from",
                                kGeneratedMasterKeyHint));
}

absl::StatusOr<std::string> StreamRestore::Renew(absl::string_view batch) {
  std::string renewed;
  RecordDecryptor decryptor(&kept_keys_, kept_->id);
  std::optional<RecordEncryptor> encryptor;  // Once a record needs it.
  RecordBatchReader records(batch);
  for (RecordView record; records.Next(&record);) {
    // A record stays encrypted, even if its stream no longer is.
    const bool encrypts = record.is_sealed || IsEncrypted(*kept_);
    if (record.is_sealed) {
      const absl::StatusOr<RecordView> opened = decryptor.Open(record);
      if (!opened.ok()) return ExplainMissingKey(opened.status());
      record = *opened;
    }
    if (!record.headers.empty()) RETURN_IF_ERROR(gate_->CheckStoresHeaders());
    if (!encrypts) {
      if (encryptor.has_value()) encryptor->Finish(&renewed);
      AppendRecord(record, &renewed);
      continue;
    }
    if (!encryptor.has_value()) {
      ASSIGN_OR_RETURN(Encryption encryption, AwaitKey());
      encryptor.emplace(std::move(encryption));
    }
    encryptor->Add(record, &renewed);
  }
  if (encryptor.has_value()) {
    encryptor->Finish(&renewed);
    keys_->CountUses(id_, encryptor->key(), encryptor->work().key_uses);
  }
  RETURN_IF_ERROR(records.status());
  return renewed;
}

ProposalOutcome StreamRestore::Propose(GroupId group,
                                       const v1::Command& command) {
  const absl::Duration deadline = clock_->MonotonicNow() + kRestoreStepTimeout;
  while (true) {
    ProposalOutcome outcome = ProposeOnce(group, command, kAttemptTimeout);
    if (outcome.status.ok() || !MayPass(outcome.status) ||
        clock_->MonotonicNow() >= deadline)
      return outcome;
    MonotonicEvent().WaitFor(kRetryPause);
  }
}

ProposalOutcome StreamRestore::ProposeOnce(GroupId group,
                                           const v1::Command& command,
                                           absl::Duration timeout) {
  return Await(trireme::Propose(
      replicas_,
      ProposalOfCommand(group, command.SerializeAsString(), timeout, nullptr)));
}

}  // namespace trireme
