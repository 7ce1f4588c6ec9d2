#include "tests/sim/sim_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/check.h"
#include "storage/base/entry_payload.h"
#include "storage/base/errors.h"

namespace trireme::sim {
namespace {

constexpr size_t kItemsPerChunk = 8;

void ApplyCommand(absl::string_view command, uint32_t* sealed,
                  ApplyResult* result) {
  const std::vector<std::string> words = absl::StrSplit(command, ' ');
  uint32_t shard = 0;
  CHECK(words.size() == 3 && absl::SimpleAtoi(words[2], &shard));
  const uint32_t bit = 1u << (shard % 32);
  result->reply = absl::StrCat("did ", words[0]);
  if (words[1] == "seal") {
    if ((*sealed & bit) != 0) {
      result->status =
          MakeError(ErrorReason::kResourceInUse, "the shard is sealed already");
    }
    *sealed |= bit;
  } else if (words[1] == "open") {
    *sealed &= ~bit;
  }
}

}  // namespace

std::string SimCommand(RecordId id, absl::string_view verb, ShardIndex shard) {
  return absl::StrCat(id, " ", verb, " ", shard.value());
}

SimTables& SimState::Item::MutableTables() {
  if (tables == nullptr) tables = std::make_shared<SimTables>();
  if (tables.use_count() > 1) tables = std::make_shared<SimTables>(*tables);
  return *tables;
}

SimState::Item SimState::Follow(Item item, GroupId group,
                                const CommittedEntry& entry,
                                ApplyResult* result) const {
  item.since = events_ == nullptr ? 0 : events_->now();
  item.term = entry.term;
  item.payload = entry.has_payload ? entry.payload : nullptr;
  if (entry.membership != nullptr) item.membership = entry.membership;
  if (item.payload == nullptr) return item;
  const absl::StatusOr<DecodedPayload> decoded = DecodePayload(*item.payload);
  CHECK(decoded.ok(), decoded.status().ToString());
  // As it is, so that a stamp that falls is seen.
  item.stamp_ms = decoded->stamp_ms;
  if (decoded->kind == PayloadKind::kCommand) {
    FollowCommand(decoded->command, {group, entry.index, item.stamp_ms}, &item,
                  result);
    return item;
  }
  result->stamp_ms = item.stamp_ms;
  for (const ShardBatch& batch : decoded->batches) {
    const absl::Status admitted = Admit(item, batch.shard);
    if (admitted.ok() && !batch.stamped.empty()) {
      result->batches.push_back(FollowStamped(batch, entry.index, &item));
    } else {
      if (admitted.ok() && formed_) NoteRecords(batch, entry.index, &item);
      result->batches.push_back({admitted, batch});
    }
  }
  return item;
}

AppliedBatch SimState::FollowStamped(const ShardBatch& batch, LogIndex index,
                                     Item* item) const {
  SimTables* const tables = &item->MutableTables();
  const auto shard = tables->shards.find(batch.shard);
  const auto read = [&](ShardKey key,
                        ProducerRowId id) -> absl::StatusOr<ProducerRow> {
    return tables->rows.at({key, id});
  };
  const uint64_t created_s =
      shard == tables->shards.end() ? 0 : shard->second.created_s;
  Producers::Decision decision =
      tables->producers.Decide(batch, {index, item->stamp_ms, created_s}, read)
          .value();
  tables->AddProducers(std::move(decision.changes));
  if (shard != tables->shards.end() && decision.batch.written.record_count > 0)
    shard->second.next =
        MakeCounter(index, decision.batch.written.record_count);
  if (formed_) item->sealed = tables->Sum();
  return std::move(decision.batch);
}

void SimState::NoteRecords(const ShardBatch& batch, LogIndex index,
                           Item* item) const {
  const auto known = item->tables->shards.find(batch.shard);
  if (known == item->tables->shards.end() || known->second.next != 0) return;
  SimTables& tables = item->MutableTables();
  tables.shards[batch.shard].next = MakeCounter(index, batch.record_count);
  item->sealed = tables.Sum();
}

std::vector<ProducerRow> SimState::ProducersOf(GroupId group,
                                               ShardKey shard) const {
  std::vector<ProducerRow> rows;
  for (const auto& [place, row] : TablesOf(group).rows) {
    if (place.first == shard) rows.push_back(row);
  }
  return rows;
}

void SimState::FollowCommand(absl::string_view command,
                             const SimEntryPlace& place, Item* item,
                             ApplyResult* result) const {
  if (!formed_) return ApplyCommand(command, &item->sealed, result);
  ApplyToTables(place, *formed_, command, &item->MutableTables(), result);
  item->sealed = item->tables->Sum();
}

absl::Status SimState::Admit(const Item& item, ShardKey shard) const {
  if (formed_)
    return item.tables == nullptr ? SimTables().Admit(shard)
                                  : item.tables->Admit(shard);
  const bool sealed = item.sealed >> (shard.shard.value() % 32) & 1;
  return sealed ? MakeError(ErrorReason::kShardSealed, "sealed")
                : absl::OkStatus();
}

const SimTables& SimState::TablesOf(GroupId id) const {
  static const SimTables kNone;
  const Group& group = groups_[id.value()];
  if (group.items.empty() || group.items.back().tables == nullptr) return kNone;
  return *group.items.back().tables;
}

void SimState::ShowMetaState() {
  if (!formed_) return;
  catalog_.Clear();
  for (const auto& [id, stream] : TablesOf(kMetaGroup).streams)
    catalog_.Put(stream);
  catalog_.PutAccount(TablesOf(kMetaGroup).account);
  leases_.Replace(TablesOf(kMetaGroup).groups);
}

absl::StatusOr<ApplyResult> SimState::Apply(const CommittedEntry& entry) {
  if (std::exchange(fails_next_apply_, false)) {
    return absl::DataLossError("injected damage of the state");
  }
  Group& group = groups_[entry.group.value()];
  ApplyResult result;
  if (entry.index <= group.items.size()) return result;
  if (MustWait(group)) return MakeError(ErrorReason::kDiskFull, "simulated");
  if (entry.index != group.items.size() + 1) {
    history_->Fail("log_agreement",
                   absl::StrCat("node ", node_.value(), " applies entry ",
                                entry.index, " after ", group.items.size()));
    return absl::InternalError("out of order");
  }
  Item before = group.items.empty() ? Item() : group.items.back();
  if (group.items.size() > group.durable) group.items.back().tables = nullptr;
  group.items.push_back(Follow(std::move(before), entry.group, entry, &result));
  // What was pulled and is applied now by the other way is of no more use.
  if (!group.staged.empty()) group.staged.erase(group.staged.begin());
  history_->OnApplied(node_, entry, result, group.items.back().stamp_ms,
                      group.items.back().sealed);
  if (entry.group == kMetaGroup) ShowMetaState();
  return result;
}

AppliedPosition SimState::PositionAt(const Group& group, LogIndex index) {
  if (index == 0) return {};
  const Item& item = group.items[index - 1];
  return {index, item.term, item.stamp_ms, 0, item.membership};
}

AppliedPosition SimState::Applied(GroupId id) const {
  const Group& group = groups_[id.value()];
  AppliedPosition position = PositionAt(group, group.items.size());
  position.installed = group.installed;
  return position;
}

AppliedPosition SimState::Durable(GroupId id) const {
  const Group& group = groups_[id.value()];
  return PositionAt(group, group.durable);
}

bool SimState::DiskIsFull() const {
  return disk_ != nullptr && disk_->FreeBytes("").value() == 0;
}

bool SimState::MustWait(const Group& group) const {
  const size_t held = group.items.size() + group.staged.size();
  return held >= group.durable + unflushed_items_max_ && DiskIsFull();
}

// The real one waits for space; its caller does here, by calling again.
absl::Status SimState::Flush() {
  if (DiskIsFull()) return absl::OkStatus();
  for (Group& group : groups_) group.durable = group.items.size();
  return absl::OkStatus();
}

// --- catch-up ---

class SimState::Source : public StateSource {
 public:
  // From behind entry `held` to entry `last`, which is not before it.
  Source(const Group& group, LogIndex held, LogIndex last)
      : position_(PositionAt(group, last)),
        next_(held + 1),
        items_(group.items.begin() + static_cast<ptrdiff_t>(held),
               group.items.begin() + static_cast<ptrdiff_t>(last)) {}

  AppliedPosition position() const override { return position_; }

  absl::StatusOr<std::string> Next() override {
    std::string chunk;
    for (size_t i = 0; i < kItemsPerChunk && at_ < items_.size(); ++i, ++at_) {
      const Item& item = items_[at_];
      const absl::string_view bytes =
          item.payload ? absl::string_view(*item.payload) : "";
      absl::StrAppend(&chunk, next_ + at_, " ", item.term, " ", bytes.size(),
                      "\n", bytes);
    }
    return chunk;
  }

 private:
  const AppliedPosition position_;
  const LogIndex next_;
  const std::vector<Item> items_;
  size_t at_ = 0;
};

absl::StatusOr<std::string> SimState::DescribeHeld(GroupId id) {
  const Group& group = groups_[id.value()];
  return absl::StrCat(group.items.size() + group.staged.size());
}

absl::StatusOr<std::unique_ptr<StateSource>> SimState::OpenSource(
    GroupId id, absl::string_view held) {
  if (id.value() >= groups_.size())
    return absl::InvalidArgumentError("no such group");
  const Group& group = groups_[id.value()];
  LogIndex first = 0;
  CHECK(absl::SimpleAtoi(held, &first), "not a description of ours");
  LogIndex last = group.items.size();
  first = std::min(first, last);
  if (events_ != nullptr) {
    const Micros began =
        events_->now() - static_cast<Micros>(random_->Below(
                             static_cast<uint64_t>(pull_lag_max_) + 1));
    while (last > first && group.items[last - 1].since > began) --last;
  }
  return std::make_unique<Source>(group, first, last);
}

absl::Status SimState::InstallChunk(GroupId id, absl::string_view chunk) {
  Group& group = groups_[id.value()];
  if (MustWait(group)) return MakeError(ErrorReason::kDiskFull, "simulated");
  while (!chunk.empty()) {
    const size_t line = chunk.find('\n');
    const std::vector<std::string> words =
        absl::StrSplit(chunk.substr(0, line), ' ');
    LogIndex index = 0;
    Term term = 0;
    size_t bytes = 0;
    CHECK(words.size() == 3 && absl::SimpleAtoi(words[0], &index) &&
          absl::SimpleAtoi(words[1], &term) &&
          absl::SimpleAtoi(words[2], &bytes));
    const absl::string_view payload = chunk.substr(line + 1, bytes);
    chunk.remove_prefix(line + 1 + bytes);
    const LogIndex last = group.items.size() + group.staged.size();
    if (index <= last) continue;
    CHECK(index == last + 1, "a chunk leaves a gap");
    Item before = !group.staged.empty()  ? group.staged.back()
                  : !group.items.empty() ? group.items.back()
                                         : Item();
    CommittedEntry entry;
    entry.index = index;
    entry.term = term;
    entry.has_payload = bytes != 0;
    if (entry.has_payload) entry.payload = MakePayload(std::string(payload));
    ApplyResult ignored;
    group.staged.push_back(Follow(std::move(before), id, entry, &ignored));
  }
  return absl::OkStatus();
}

absl::Status SimState::FinishInstall(GroupId id,
                                     const AppliedPosition& position) {
  Group& group = groups_[id.value()];
  if (position.index < group.items.size()) {
    history_->Fail("log_agreement",
                   absl::StrCat("node ", node_.value(), " replaces its state ",
                                group.items.size(), " of group ", id.value(),
                                " by the older ", position.index));
    return absl::InternalError("state went back");
  }
  const size_t taken = position.index - group.items.size();
  CHECK(taken <= group.staged.size(), "chunks are missing");
  const auto end = group.staged.begin() + static_cast<ptrdiff_t>(taken);
  group.items.insert(group.items.end(), group.staged.begin(), end);
  group.staged.erase(group.staged.begin(), end);
  if (position.index > 0)
    group.items[position.index - 1].membership = position.membership;
  group.durable = group.installed = group.items.size();
  CHECK(PositionAt(group, position.index).term == position.term);
  if (id == kMetaGroup) ShowMetaState();
  return absl::OkStatus();
}

// --- faults ---

void SimState::Crash(Random* random) {
  fails_next_apply_ = false;
  for (Group& group : groups_) {
    const bool lost_any = group.durable < group.items.size();
    group.items.resize(group.durable);
    // What was pulled is kept or not, but never in part without its front.
    if (lost_any || random->Chance(0.5)) group.staged.clear();
  }
  ShowMetaState();
}

void SimState::CheckAll() const {
  for (uint32_t id = 0; id < groups_.size(); ++id) {
    const Group& group = groups_[id];
    for (size_t i = 0; i < group.items.size(); ++i) {
      history_->CheckHeld(node_, GroupId(id), i + 1, group.items[i].term,
                          group.items[i].payload);
    }
  }
}

}  // namespace trireme::sim
