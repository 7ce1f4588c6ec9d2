#include "server/daemon/restore_drill.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "proto/common/text/quantity.h"
#include "server/base/encryption/data_keys.h"
#include "server/base/encryption/record_encryption.h"
#include "server/daemon/restore_backup.h"
#include "server/daemon/secret_sources.h"
#include "storage/base/entry_payload.h"
#include "storage/base/error_context.h"
#include "storage/base/logging.h"
#include "storage/base/record.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/state/state_machine.h"

namespace trireme {
namespace {

constexpr size_t kDrillReadBytes = 4u << 20;

class Drill {
 public:
  Drill(StateMachine* state, const MasterKeys& master_keys, bool (*stops)())
      : state_(state), keys_(master_keys), stops_(stops) {
    keys_.Attach(&state->tables(), SystemClock::Get());
  }

  // Returns the number of the stream's records.
  absl::StatusOr<uint64_t> Check(const Stream& stream) {
    uint64_t count = 0;
    for (const Shard& shard : stream.shards) {
      const absl::Status checked = CheckShard(stream.id, shard, &count);
      if (checked.ok()) continue;
      return WithContext(absl::StrCat(ShardIdToString(shard.index),
                                      " of stream ", stream.name),
                         checked);
    }
    return count;
  }

 private:
  absl::Status CheckShard(StreamId stream, const Shard& shard,
                          uint64_t* count) {
    for (const Extent& extent : shard.Extents())
      RETURN_IF_ERROR(Read(extent.group, {stream, extent.log}, count));
    if (shard.end.has_value()) return absl::OkStatus();
    return Append(shard.group, {stream, shard.NewestExtent().log});
  }

  absl::Status Read(GroupId group, ShardKey log, uint64_t* count) {
    RecordDecryptor decryptor(&keys_, log.stream);
    for (Counter next = 0; !stops_();) {
      ASSIGN_OR_RETURN(
          const std::vector<Block> blocks,
          state_->shard_log().Read(group, log, next, kDrillReadBytes,
                                   /*horizon_ms=*/0));
      if (blocks.empty()) return absl::OkStatus();
      for (const Block& block : blocks) {
        RecordBatchReader records(block.batch);
        for (RecordView record; records.Next(&record); ++*count) {
          if (record.is_sealed)
            RETURN_IF_ERROR(decryptor.Open(record).status());
        }
        RETURN_IF_ERROR(records.status());
      }
      next = blocks.back().last() + 1;
    }
    return absl::CancelledError("the drill was interrupted");
  }

  absl::Status Append(GroupId group, ShardKey log) {
    std::string batch;
    AppendRecord({"drill", "drill"}, &batch);
    const ShardBatch put{log, 1, batch};
    const AppliedPosition at = state_->Applied(group);
    ASSIGN_OR_RETURN(const ApplyResult result,
                     state_->Apply({group, at.index + 1, at.term, true,
                                    MakePayload(EncodeRecordsPayload(
                                        at.stamp_ms, {&put, 1}))}));
    return result.batches.front().status;
  }

  StateMachine* const state_;
  DataKeys keys_;
  bool (*const stops_)();
};

}  // namespace

absl::Status RunRestoreDrill(const NodeConfig& config, const DaemonFlags& flags,
                             bool (*stops)()) {
  const absl::Time start = absl::Now();
  StateMachineOptions options;
  if (config.groups != 0) options.group_count = config.groups + 1;
  ASSIGN_OR_RETURN(const MasterKeys keys,
                   LoadMasterKeys(config.master_keys, stops));
  ASSIGN_OR_RETURN(const OpenedBackup backup, OpenBackup(flags.restore));
  ASSIGN_OR_RETURN(RestorePoint point,
                   LoadRestorePoint(&backup, flags, options.group_count));
  RETURN_IF_ERROR(CheckMasterKeys(point, keys));
  std::string scratch = flags.drill + "/trireme-drill-XXXXXX";
  if (mkdtemp(scratch.data()) == nullptr)
    return absl::ErrnoToStatus(errno,
                               "cannot create a directory in " + flags.drill);
  const absl::Cleanup remove = [&scratch] {
    std::error_code error;
    std::filesystem::remove_all(scratch, error);
    if (error)
      LogWarning(
          absl::StrCat("cannot remove ", scratch, ": ", error.message()));
  };
  RETURN_IF_ERROR(
      FillStore(&point, scratch + "/store", options.group_count, stops));
  const absl::Duration restoring = absl::Now() - start;

  ASSIGN_OR_RETURN(const std::unique_ptr<StateMachine> state,
                   StateMachine::Open(scratch + "/store", options));
  Drill drill(state.get(), keys, stops);
  uint64_t total = 0;
  const Catalog& catalog = state->catalog();
  for (const auto& stream : catalog.List("", catalog.stream_count())) {
    ASSIGN_OR_RETURN(const uint64_t count, drill.Check(*stream));
    LogInfo(absl::StrCat("stream ", stream->name, " has ",
                         Quantity(count, "record")));
    total += count;
  }
  if (total != point.records_sent()) {
    return absl::DataLossError(absl::StrCat(
        "the drill has failed: it restored ",
        Quantity(point.records_sent(), "record"), " but read ", total));
  }
  if (!point.losses().empty() || !point.holes().empty()) {
    return absl::DataLossError(
        "the drill has failed: the backup is incomplete; the warnings above "
        "list what is missing");
  }
  LogInfo(absl::StrCat(
      "the drill has passed: run ", point.run().name, " has ",
      Quantity(total, "record"), " in ",
      Quantity(catalog.stream_count(), "stream"), "; the restore took ",
      absl::FormatDuration(absl::Ceil(restoring, absl::Milliseconds(100))),
      " and needs ", (state->bytes_on_disk() >> 20) + 1, " MiB on each node"));
  return absl::OkStatus();
}

}  // namespace trireme
