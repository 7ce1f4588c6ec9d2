#include "server/queues/queue_takeover.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/outlets.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/queues/journal_replay.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

absl::Status ProposeCommand(TakeoverSteps* steps, GroupId group,
                            const v1::Command& command) {
  auto body = std::make_shared<ProposalBody>();
  body->command = command.SerializeAsString();
  return steps->Propose(group, std::move(body)).status;
}

absl::Status OpenJournal(TakeoverSteps* steps, const LogPlace& place,
                         const NewJournal& wanted) {
  v1::Command command;
  v1::OpenShardsCommand& open = *command.mutable_open_shards();
  open.set_stream_id(place.log.stream.value());
  open.set_retention_hours(wanted.retention_hours);
  v1::ShardToOpen& log = *open.add_shards();
  log.set_shard(place.log.shard.value());
  log.set_created_s(absl::ToUnixSeconds(wanted.now));
  return ProposeCommand(steps, place.group, command);
}

absl::Status DropJournal(TakeoverSteps* steps, const LogPlace& place) {
  v1::Command command;
  v1::DropShardsCommand& drop = *command.mutable_drop_shards();
  drop.set_stream_id(place.log.stream.value());
  drop.add_shards(place.log.shard.value());
  return ProposeCommand(steps, place.group, command);
}

// Nothing comes to it after this. One that is not open yet never will be.
absl::StatusOr<bool> SealJournal(TakeoverSteps* steps, const LogPlace& place) {
  v1::Command command;
  v1::SealShardsCommand& seal = *command.mutable_seal_shards();
  seal.set_stream_id(place.log.stream.value());
  seal.add_shards(place.log.shard.value());
  const absl::Status sealed = ProposeCommand(steps, place.group, command);
  if (ReasonOf(sealed) != ErrorReason::kResourceNotFound) {
    RETURN_IF_ERROR(sealed);
    return true;
  }
  RETURN_IF_ERROR(DropJournal(steps, place));
  return false;
}

absl::Status WriteSnapshot(TakeoverSteps* steps, const LogPlace& place,
                           const QueueState& state) {
  std::vector<v1::QueueSnapshot> parts = state.Snapshot(kQueueSnapshotRecords);
  for (size_t i = 0; i < parts.size(); ++i) {
    v1::QueueJournalEntry entry;
    *entry.mutable_snapshot() = std::move(parts[i]);
    entry.set_begins(i + 1 == parts.size());
    const ProposalOutcome written =
        steps->Propose(place.group, BodyOf(place, entry));
    RETURN_IF_ERROR(written.status);
    RETURN_IF_ERROR(written.places[0].status);
  }
  return absl::OkStatus();
}

// Has `place` as the queue's last journal.
absl::Status NoteJournal(TakeoverSteps* steps,
                         const v1::QueueJournalPlace& place) {
  return steps->UpdateRow([place](v1::QueueRow* row) {
    // A deletion may have listed the journals already.
    if (row->status() == static_cast<uint32_t>(OutletStatus::kDeleting)) {
      return MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat("queue ", row->name(), " is being deleted"));
    }
    const int last = row->journals_size() - 1;
    if (last >= 0 && row->journals(last).log() >= place.log()) {
      return MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat("another node is taking over queue ", row->name()));
    }
    *row->add_journals() = place;
    return absl::OkStatus();
  });
}

// One that never began. Each failed takeover leaves such a journal.
absl::Status RemoveJournal(TakeoverSteps* steps, const LogPlace& place) {
  RETURN_IF_ERROR(DropJournal(steps, place));
  return steps->UpdateRow([log = place.log.shard.value()](v1::QueueRow* row) {
    auto& journals = *row->mutable_journals();
    const auto found =
        std::find_if(journals.begin(), journals.end(),
                     [log](const auto& one) { return one.log() == log; });
    if (found != journals.end()) journals.erase(found);
    return absl::OkStatus();
  });
}

void ForgetExpiredShards(const Stream& stream, QueueState* state) {
  const auto positions = state->positions();
  for (const auto& [shard, next] : positions) {
    if (stream.HasForgotten(shard)) state->ForgetPosition(shard);
  }
}

// Of all journals. The newest that began says all; those after it never got
// that far. Nothing: none began.
absl::StatusOr<std::optional<QueueState>> SealAndRead(TakeoverSteps* steps,
                                                      const v1::QueueRow& row) {
  for (int i = row.journals_size() - 1; i >= 0; --i) {
    const LogPlace place = PlaceOfJournal(row.number(), row.journals(i));
    ASSIGN_OR_RETURN(const bool was_open, SealJournal(steps, place));
    JournalReplay told;
    if (was_open) {
      RETURN_IF_ERROR(steps->Read(
          place, [&told](absl::string_view batch) { return told.Add(batch); }));
    }
    told.state.ExtendTimeouts(told.clock_lag_ms);
    if (told.begins) return std::optional<QueueState>(std::move(told.state));
    RETURN_IF_ERROR(RemoveJournal(steps, place));
  }
  return std::optional<QueueState>();
}

}  // namespace

absl::StatusOr<KeptQueue> TakeQueueOver(
    TakeoverSteps* steps, Replicas* replicas, const v1::QueueRow& row,
    const NewJournal& wanted,
    absl::FunctionRef<absl::StatusOr<QueueState>()> begin) {
  const int known = row.journals_size();
  v1::QueueJournalPlace own;
  own.set_group(wanted.group.value());
  own.set_log(known == 0 ? 0 : row.journals(known - 1).log() + 1);
  RETURN_IF_ERROR(NoteJournal(steps, own));
  const LogPlace place = PlaceOfJournal(row.number(), own);
  RETURN_IF_ERROR(OpenJournal(steps, place, wanted));

  ASSIGN_OR_RETURN(std::optional<QueueState> told, SealAndRead(steps, row));
  if (!told.has_value()) {
    ASSIGN_OR_RETURN(told, begin());
  }
  told->Advance(absl::ToUnixMillis(wanted.now));
  if (wanted.stream != nullptr) ForgetExpiredShards(*wanted.stream, &*told);
  RETURN_IF_ERROR(WriteSnapshot(steps, place, *told));
  // Who takes it over next finds them again if this fails.
  DropJournals(steps, row, known).IgnoreError();
  return KeptQueue{*std::move(told),
                   std::make_shared<QueueJournal>(place, replicas)};
}

absl::Status DropJournals(TakeoverSteps* steps, const v1::QueueRow& row,
                          int count) {
  if (count == 0) return absl::OkStatus();
  for (int i = 0; i < count; ++i) {
    RETURN_IF_ERROR(
        DropJournal(steps, PlaceOfJournal(row.number(), row.journals(i))));
  }
  return steps->UpdateRow([last = row.journals(count - 1).log()](
                              v1::QueueRow* changed) {
    while (changed->journals_size() > 0 && changed->journals(0).log() <= last)
      changed->mutable_journals()->DeleteSubrange(0, 1);
    return absl::OkStatus();
  });
}

}  // namespace trireme
