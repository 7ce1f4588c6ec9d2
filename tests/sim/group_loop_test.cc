// One node's loop, log and catch-up, turn by turn; the test plays its peers.
#include "replication/group_loop.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "replication/raft/membership.h"
#include "replication/restore.h"
#include "spdlog/spdlog.h"
#include "storage/base/crc32c.h"
#include "storage/base/entry_payload.h"
#include "storage/base/errors.h"
#include "tests/sim/fault_disk.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_state.h"

namespace trireme::sim {
namespace {

constexpr GroupId kGroup{0};
constexpr NodeId kSelf{2};

// Gives a peer's state, and keeps what the node says.
class TestTransport : public Transport {
 public:
  explicit TestTransport(ReplicatedState* peer) : peer_(peer) {}

  bool Send(NodeId, Envelope envelope) override {
    for (auto& [group, message] : envelope.messages) {
      sent_.push_back(std::move(message));
    }
    return true;
  }
  absl::StatusOr<std::unique_ptr<StateSource>> PullState(
      NodeId, GroupId group, absl::string_view held) override {
    return peer_->OpenSource(group, held);
  }

  // The highest entry that the node has said to hold.
  LogIndex vouched() const {
    LogIndex match = 0;
    for (const raft::Message& message : sent_) {
      if (message.type == raft::MessageType::kAppendReply && !message.reject) {
        match = std::max(match, message.match);
      }
    }
    return match;
  }

  LogIndex LastSentTo(uint32_t node) const {
    LogIndex last = 0;
    for (const raft::Message& message : sent_) {
      if (message.to == NodeId(node) && !message.entries.empty())
        last = message.entries.back().index;
    }
    return last;
  }

 private:
  ReplicatedState* const peer_;
  std::vector<raft::Message> sent_;
};

raft::Message FromPeer(raft::MessageType type, uint32_t from, Term term) {
  raft::Message message;
  message.type = type;
  message.from = NodeId(from);
  message.to = kSelf;
  message.term = term;
  return message;
}

// Entries of these terms behind entry `previous`.
raft::Message Append(uint32_t from, Term term, LogIndex previous,
                     Term previous_term, const std::vector<Term>& terms) {
  raft::Message append = FromPeer(raft::MessageType::kAppend, from, term);
  append.log_index = previous;
  append.log_term = previous_term;
  for (const Term of_entry : terms) {
    raft::Entry& entry = append.entries.emplace_back();
    entry.index = previous + append.entries.size();
    entry.term = of_entry;
    entry.type = raft::EntryType::kNoop;
  }
  return append;
}

class GroupLoopTest : public ::testing::Test {
 protected:
  GroupLoopTest()
      : trace_(&events_, false),
        history_(1, &trace_),
        clock_(&events_, absl::ZeroDuration()),
        disk_(&random_),
        ours_(kSelf, 1, &history_),
        theirs_(NodeId(3), 1, &history_),
        transport_(&theirs_) {
    spdlog::set_level(spdlog::level::off);
  }

  // What the disk holds, as a start finds it.
  RestoredGroup Open(std::vector<NodeId> nodes = {NodeId(1), kSelf,
                                                  NodeId(3)}) {
    Replay replay;
    log_ =
        *SegmentLog::Open(&disk_, "log", {.segment_bytes = 64u << 10}, &replay);
    EXPECT_TRUE(CheckPromises(replay, ours_, 1).ok());
    if (reads_fail_) disk_.KillProcess();  // The open files return errors.
    const auto fatal = [this](const absl::Status& status) {
      EXPECT_TRUE(reads_fail_) << status;
      failure_ = status;
    };
    applier_.emplace(&ours_, nullptr, fatal);
    writer_.emplace(log_.get());
    catch_up_.emplace(&ours_, &transport_, &clock_, 0, fatal);
    GroupLoopOptions options;
    options.self = kSelf;
    options.nodes = std::move(nodes);
    options.group_count = 1;
    options.format_level = [this] { return format_level_; };
    loop_ = std::make_unique<GroupLoop>(options, &clock_, log_.get(), replay,
                                        &ours_, &*applier_, &*writer_,
                                        &*catch_up_, &transport_, fatal);
    return RestoreGroup(replay.groups[kGroup], ours_.Applied(kGroup));
  }

  void Receive(raft::Message message) {
    Envelope envelope;
    envelope.from = message.from;
    envelope.messages.emplace_back(kGroup, std::move(message));
    loop_->Receive(std::move(envelope));
  }
  // Turns of the loop, the log and the applier, until nothing moves. Catch-up
  // waits for the test.
  void Settle() {
    bool moved = true;
    while (moved) {
      moved = loop_->RunOnce();
      moved |= writer_->RunOnce();
      moved |= applier_->RunOnce();
    }
  }

  void RunNextTurn() {
    events_.RunUntil(absl::ToInt64Microseconds(loop_->next_turn()));
    Settle();
  }
  // The node takes over from node 3, which answers for its first entry before
  // `spare` does, and proposes a second one.
  void LeadAndPropose(uint32_t spare) {
    Receive(Append(3, 1, 0, 0, {}));
    Receive(FromPeer(raft::MessageType::kTimeoutNow, 3, 1));
    Settle();
    Receive(FromPeer(raft::MessageType::kVoteReply, 3, 2));
    Settle();
    for (const uint32_t from : {3u, spare}) {
      raft::Message accept = FromPeer(raft::MessageType::kAppendReply, from, 2);
      accept.match = accept.log_index = 1;
      accept.log_term = 2;
      accept.commit_may_wait = true;
      Receive(accept);
    }
    RunNextTurn();
    loop_->Propose(ProposalOfCommand(kGroup, "1 plain 0", absl::Seconds(1),
                                     [](const ProposalOutcome&) {}));
    Settle();
  }

  Events events_;
  Trace trace_;
  History history_;
  SimClock clock_;
  std::mt19937_64 random_{1};
  FaultDisk disk_;
  SimState ours_;
  SimState theirs_;
  TestTransport transport_;
  std::unique_ptr<SegmentLog> log_;
  std::optional<Applier> applier_;
  std::optional<LogWriter> writer_;
  std::optional<CatchUp> catch_up_;
  std::unique_ptr<GroupLoop> loop_;
  uint32_t format_level_ = kFormatLevel;
  bool reads_fail_ = false;
  absl::Status failure_;
};

TEST_F(GroupLoopTest, BelowTheFloorOnlyARaiseOfTheFormatLevelIsAccepted) {
  format_level_ = kFormatLevelFloor - 1;
  Open();
  const auto rejection = [this](bool raises) {
    const auto status = std::make_shared<absl::Status>();
    Proposal proposal = ProposalOfCommand(
        kGroup, "1 plain 0", absl::Seconds(1),
        [status](const ProposalOutcome& outcome) { *status = outcome.status; });
    proposal.raises_format_level = raises;
    loop_->Propose(std::move(proposal));
    return ReasonOf(*status);
  };
  EXPECT_EQ(rejection(/*raises=*/false), ErrorReason::kNoLeader);
  EXPECT_EQ(rejection(/*raises=*/true), ReasonOf(absl::OkStatus()));
  format_level_ = kFormatLevelFloor;
  EXPECT_EQ(rejection(/*raises=*/false), ReasonOf(absl::OkStatus()));
}

// A leader's append of a first entry that has a payload.
raft::Message AppendOf(raft::EntryType type, std::string payload) {
  raft::Message append = Append(3, 1, 0, 0, {1});
  raft::Entry& entry = append.entries.front();
  entry.type = type;
  entry.payload_crc = Crc32c(payload);
  entry.payload_bytes = static_cast<uint32_t>(payload.size());
  entry.payload = MakePayload(std::move(payload));
  return append;
}

TEST_F(GroupLoopTest, ANewLeaderStopsIfItCannotReadItsLastEntry) {
  Open();
  Receive(
      AppendOf(raft::EntryType::kData, EncodeCommandPayload(1, "1 plain 0")));
  Settle();
  // After a restart, the payload is only on the disk.
  disk_.KillProcess();
  Open();
  Receive(Append(3, 1, 1, 1, {}));
  Receive(FromPeer(raft::MessageType::kTimeoutNow, 3, 1));
  Settle();
  Receive(FromPeer(raft::MessageType::kVoteReply, 3, 2));
  Settle();
  ASSERT_EQ(transport_.LastSentTo(3), 2u);

  reads_fail_ = true;
  disk_.KillProcess();
  loop_->Propose(ProposalOfCommand(kGroup, "1 plain 0", absl::Seconds(1),
                                   [](const ProposalOutcome&) {}));
  Settle();
  EXPECT_FALSE(failure_.ok());
  EXPECT_EQ(transport_.LastSentTo(3), 2u);
}

TEST_F(GroupLoopTest, AStartStopsIfItCannotReadAMembership) {
  Open();
  raft::Membership membership;
  membership.voters = {kSelf, NodeId(3)};
  Receive(
      AppendOf(raft::EntryType::kConfig, raft::EncodeMembership(membership)));
  Settle();
  ASSERT_EQ(transport_.vouched(), 1u);

  disk_.KillProcess();
  reads_fail_ = true;
  Open();
  EXPECT_FALSE(failure_.ok());
  Receive(Append(3, 1, 1, 1, {1}));
  Settle();
  EXPECT_EQ(transport_.vouched(), 1u);
}

TEST_F(GroupLoopTest, WhatAnAppendReplacesIsWrittenThoughAPullEndsWithIt) {
  Open();
  // Node 1 leads in term 1; what it writes reaches nobody else.
  Receive(Append(1, 1, 0, 0, {1, 1, 1, 1, 1}));
  Settle();
  ASSERT_EQ(transport_.vouched(), 5u);
  // Node 3 has committed other entries, and forgotten them.
  for (LogIndex index = 1; index <= 3; ++index) {
    ASSERT_TRUE(theirs_.Apply({kGroup, index, 2, false, nullptr}).ok());
  }
  raft::Message snapshot = FromPeer(raft::MessageType::kSnapshot, 3, 2);
  snapshot.log_index = 3;
  snapshot.log_term = 2;
  Receive(snapshot);
  Settle();
  ASSERT_TRUE(catch_up_->HasWork());
  // Node 1 leads again and has them. Its append and the end of the pull are
  // met in one turn.
  Receive(Append(1, 3, 0, 0, {2, 2, 2, 3}));
  catch_up_->RunOnce();
  Settle();
  Receive(Append(1, 3, 4, 3, {3}));
  Settle();
  ASSERT_EQ(transport_.vouched(), 5u);

  disk_.KillProcess();
  const RestoredGroup restored = Open();
  const LogIndex last = restored.core.base_index + restored.core.entries.size();
  EXPECT_EQ(last, 5u) << "entries that the node has vouched for are gone";
  EXPECT_EQ(restored.core.entries.back().term, 3u);
}

TEST_F(GroupLoopTest, EntriesWaitForASpareNoLongerThanTheyMay) {
  Open({kSelf, NodeId(3), NodeId(4)});
  LeadAndPropose(/*spare=*/4);
  EXPECT_EQ(transport_.LastSentTo(3), 2u);
  EXPECT_EQ(transport_.LastSentTo(4), 1u);
  EXPECT_EQ(loop_->next_turn() - clock_.MonotonicNow(),
            GroupLoopOptions().spare_wait);
  RunNextTurn();
  EXPECT_EQ(transport_.LastSentTo(4), 2u);
  EXPECT_GT(loop_->next_turn() - clock_.MonotonicNow(),
            GroupLoopOptions().spare_wait);
}

TEST_F(GroupLoopTest, ABusyLoopTakesNewProposalsByItsTimer) {
  const GroupLoopOptions options;
  Open();
  int wakes = 0;
  loop_->OnWork([&wakes] { ++wakes; });
  LeadAndPropose(/*spare=*/1);
  const auto wakes_for_a_proposal = [&] {
    wakes = 0;
    loop_->Propose(ProposalOfCommand(kGroup, "1 plain 0", absl::Seconds(1),
                                     [](const ProposalOutcome&) {}));
    return wakes;
  };
  // No follower responds, so all proposals stay in flight.
  for (size_t i = 1; i < options.gather_proposals_min; ++i) {
    EXPECT_EQ(wakes_for_a_proposal(), 1) << i;
    Settle();
  }
  const LogIndex last = transport_.LastSentTo(3);
  for (LogIndex more = 1; more <= 2; ++more) {
    EXPECT_EQ(wakes_for_a_proposal(), 0);
    EXPECT_LE(loop_->next_turn() - clock_.MonotonicNow(), options.gather_wait);
    RunNextTurn();
    EXPECT_EQ(transport_.LastSentTo(3), last + more);
  }

  raft::Message accept = FromPeer(raft::MessageType::kAppendReply, 3, 2);
  accept.match = accept.log_index = last + 2;
  accept.log_term = 2;
  Receive(accept);
  Settle();
  EXPECT_EQ(wakes_for_a_proposal(), 1);
}

TEST_F(GroupLoopTest, ALeaderInTheWrongPlaceKeepsNobodyWaiting) {
  Open();
  LeadAndPropose(/*spare=*/1);
  EXPECT_EQ(transport_.LastSentTo(1), 2u);
}

}  // namespace
}  // namespace trireme::sim
