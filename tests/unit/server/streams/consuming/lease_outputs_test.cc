#include "server/streams/consuming/lease_outputs.h"

#include "server/streams/writing/producer_sweeper.h"
#include "tests/unit/server/streams/consuming/consume_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class LeaseOutputsTest : public ConsumeFixture {
 protected:
  LeaseOutputsTest() : ConsumeFixture(WithLittleMemory()) {
    node_.FinishUpgrade();
    node_.CreateActive("out", 1);
    node_.CreateActive("dead", 1);
    for (const char* const name : {"s", "out"})
      EXPECT_OK(node_.UpdateRetention({{name}, absl::Hours(7 * 24)}));
    Put({"a", "b", "c"});
  }

  static BrokerOptions WithLittleMemory() {
    BrokerOptions options = TestNode::Options();
    options.read_bytes_max = 1U << 20U;
    return options;
  }
  v1::ConsumeOpen Relay(const std::string& id) {
    v1::ConsumeOpen open = Worker(id);
    open.set_output_stream_name("out");
    open.set_dead_letter_stream_name("dead");
    return open;
  }
  // Each record from `first` to before `end` has itself and `suffix` as output.
  static v1::ShardProgress Relayed(const TestCall& call, size_t first,
                                   size_t end, const std::string& suffix = "") {
    v1::ShardProgress report = call.At(After(call.records.at(end - 1)));
    for (size_t i = first; i < end; ++i) {
      v1::Output& output = *report.add_outputs();
      output.set_sequence_number(call.records[i].sequence_number());
      output.set_partition_key("k");
      output.set_data(call.records[i].data() + suffix);
    }
    return report;
  }
  // The outputs are written, and the checkpoint that follows fails.
  void ReportUntilWritten(TestCall& call, v1::ShardProgress report) {
    bool has_put = false;
    node_.replicas.intercept = [&has_put](Proposal& proposal) {
      has_put |= !proposal.body->puts.empty();
      if (!has_put || proposal.group != kMetaGroup) return false;
      proposal.done({absl::UnavailableError("the node has crashed")});
      return true;
    };
    call.Report(std::move(report));
    node_.replicas.intercept = nullptr;
    ASSERT_TRUE(has_put);
    ASSERT_TRUE(IsUnavailable(call));
  }
  void FillDisks() {
    node_.replicas.intercept = [](Proposal& proposal) {
      if (proposal.body->puts.empty()) return false;
      proposal.done({MakeError(ErrorReason::kDiskFull, "the disk is full")});
      return true;
    };
  }
  std::vector<std::string> Written() {
    v1::ConsumeOpen reader = Reader();
    reader.set_stream_name("out");
    return TestCall(&node_, reader).Data();
  }
  size_t SweepAndCountProducers() {
    // The first sweep archives them, and the second one forgets them.
    for (int i = 0; i < 2; ++i) {
      ProducerSweeper(1U << 30U).Sweep(
          node_.replica.state(), node_.replicas,
          absl::ToUnixMillis(node_.clock.WallNow()));
    }
    const StreamPtr out = node_.replica.state().catalog().Find("out");
    return node_.replica.state()
        .ProducersOf(out->shards[0].group, {out->id, ShardIndex(0)})
        .value()
        .size();
  }
};

TEST_F(LeaseOutputsTest, TheFirstOutputWinsAfterAWeekend) {
  TestCall& friday = Open(Relay("friday"));
  ReportUntilWritten(friday, Relayed(friday, 0, 2, "1"));
  Pass(2 * kLease);
  node_.Advance(absl::Hours(72));
  EXPECT_GT(SweepAndCountProducers(), 0);

  TestCall& monday = Open(Relay("monday"));
  monday.Report(Relayed(monday, 0, 1, "2"));
  const uint64_t number = monday.Report(Relayed(monday, 1, 3, "2"));
  EXPECT_EQ(monday.confirmed.committed(), number);
  EXPECT_THAT(Written(), ElementsAre("a1", "b1", "c2"));

  Leave(monday);
  node_.Advance(absl::Hours(25));
  node_.replicas.staleness = absl::Minutes(1);
  EXPECT_GT(SweepAndCountProducers(), 0);
  node_.replicas.staleness = absl::ZeroDuration();
  EXPECT_EQ(SweepAndCountProducers(), 0);
}

TEST_F(LeaseOutputsTest, WritesAgainAfterAReset) {
  TestCall& first = Open(Relay("first"));
  ReportUntilWritten(first, Relayed(first, 0, 2));
  Pass(2 * kLease);
  ASSERT_OK(node_.Run(node_.broker.consumer_groups().Reset(
      {{"s"}, "g"}, {kTrimHorizon}, node_.Context())));
  TestCall& second = Open(Relay("second"));
  second.Report(Relayed(second, 0, 2));
  EXPECT_THAT(Written(), ElementsAre("a", "b", "a", "b"));
}

TEST_F(LeaseOutputsTest, TheCheckpointWaitsForAFullOutput) {
  const v1::ConsumeOpen open = Relay("w");
  TestCall& first = Open(open);
  FillDisks();
  const v1::ShardProgress report = Relayed(first, 0, 3);
  const uint64_t number = first.Report(report);
  Pass(absl::Seconds(6));
  ASSERT_TRUE(IsUnavailable(first));
  EXPECT_THAT(first.status->message(), HasSubstr("'out': the disk is full"));
  EXPECT_LT(first.confirmed.committed(), number);
  EXPECT_EQ(FirstLease().checkpoint.kind, LeasePositionKind::kTrimHorizon);

  node_.replicas.intercept = nullptr;
  TestCall& second = Open(Resumed(open, first, report));
  second.Report(report);
  second.Report(report);
  EXPECT_THAT(second.lost, IsEmpty());
  EXPECT_THAT(Written(), ElementsAre("a", "b", "c"));
}

TEST_F(LeaseOutputsTest, AFullOutputIsAStallAlthoughEachCallEndsSoon) {
  v1::ConsumeOpen open = Relay("w");
  open.set_stall_warning_ms(8000);
  FillDisks();
  const TestCall& first = Open(open);
  const v1::ShardProgress report = Relayed(first, 0, 3);
  const auto stalled_ms = [this] {
    return Group().workers.begin()->second.stall.stalled_ms;
  };
  for (int i = 0; i < 3; ++i) {
    calls_.back().Report(report);
    Pass(absl::Seconds(6));
    ASSERT_TRUE(IsUnavailable(calls_.back()));
    calls_.emplace_back(&node_, Resumed(open, first, report));
    Pass(absl::Milliseconds(100));
  }
  EXPECT_GT(stalled_ms(), 12'000);

  node_.replicas.intercept = nullptr;
  calls_.back().Report(report);
  Pass(absl::Seconds(1));
  EXPECT_EQ(stalled_ms(), 0);
}

TEST_F(LeaseOutputsTest, NeedsTheRightToPutToBothStreams) {
  const std::string put = R"("kinesis:PutRecords")";
  Allow({{kWorkerActions, "s"}, {put, "out"}});
  const Caller caller = NewKey();
  EXPECT_EQ(EndOf(Open(Relay("w"), caller)), ErrorReason::kAccessDenied);

  Allow({{kWorkerActions, "s"}, {put, "out"}, {put, "dead"}});
  TestCall& first = Open(Relay("w"), caller);
  first.Report(Relayed(first, 0, 1));
  Allow({{kWorkerActions, "s"}});
  first.Report(Relayed(first, 1, 3));
  EXPECT_EQ(EndOf(first), ErrorReason::kAccessDenied);
  EXPECT_THAT(Written(), ElementsAre("a"));

  TestCall& second = Open(Relay("w"));
  second.Report(Relayed(second, 0, 2));
  EXPECT_THAT(Written(), ElementsAre("a", "b", "c"));
}

TEST_F(LeaseOutputsTest, AReportWaitsForTheMemoryOfEarlierOutputs) {
  TestCall& call = Open(Relay("w"));
  const std::string large(400'000, 'x');
  node_.replicas.holding = true;
  for (size_t i = 0; i < 3; ++i) call.Report(Relayed(call, i, i + 1, large));
  node_.replicas.holding = false;
  node_.replicas.CommitHeld();
  node_.Settle();
  EXPECT_EQ(call.status, std::nullopt);
  EXPECT_EQ(call.confirmed.committed(), call.number);
}

TEST_F(LeaseOutputsTest, CommitsAPositionBetweenTwoOutputs) {
  TestCall& call = Open(Relay("w"));
  node_.replicas.holding = true;
  call.Report(Relayed(call, 0, 1));
  const uint64_t number = call.Report(call.At(After(call.records[1])));
  call.Report(Relayed(call, 2, 3));
  // The first plan, its put, and the checkpoint with the second plan.
  for (int i = 0; i < 3; ++i) {
    node_.replicas.CommitHeld();
    node_.Settle();
  }
  EXPECT_EQ(call.confirmed.committed(), number);
  EXPECT_EQ(FirstLease().checkpoint.counter,
            SequenceNumber::Parse(call.records[1].sequence_number())->counter);
  node_.replicas.holding = false;
  node_.replicas.CommitHeld();
}

TEST_F(LeaseOutputsTest, ADeadLetterAfterAManualCheckpointIsWrittenOnce) {
  for (int run = 0; run < 2; ++run) {
    v1::ConsumeOpen open = Worker("w");
    open.set_dead_letter_stream_name("dead");
    open.set_manual_checkpoints(true);
    TestCall& call = Open(open);
    for (size_t i = 0; i < 2; ++i) {
      v1::ShardProgress report = Relayed(call, i, i + 1);
      report.mutable_outputs(0)->set_error("it is malformed");
      call.Report(report);
    }
    Leave(call);
  }
  v1::ConsumeOpen reader = Reader();
  reader.set_stream_name("dead");
  const TestCall& letters = Open(reader);
  ASSERT_THAT(letters.Data(), ElementsAre("a", "b"));
  std::map<std::string, std::string> headers;
  for (const v1::RecordHeader& header : letters.records[0].headers())
    headers[header.name()] = header.value();
  EXPECT_EQ(headers["trireme-dead-letter-error"], "it is malformed");
  EXPECT_EQ(headers["trireme-dead-letter-sequence-number"],
            calls_[0].records[0].sequence_number());
}

TEST_F(LeaseOutputsTest, APlanStaysSmallWithoutAnyManualCheckpoint) {
  // With so long a name, their plans would take over 64 KiB.
  constexpr size_t kLetters = 350;
  const std::string dead_letters(128, 'd');
  node_.CreateActive(dead_letters, 1);
  ASSERT_OK(node_.PutAll("s", std::vector<PutEntry>(kLetters, {"x", "k"})));
  v1::ConsumeOpen open = Worker("w");
  open.set_dead_letter_stream_name(dead_letters);
  open.set_manual_checkpoints(true);
  TestCall& call = Open(open);
  for (size_t i = 0; i < kLetters; ++i) {
    v1::ShardProgress report = Relayed(call, i, i + 1);
    report.mutable_outputs(0)->set_error("it is malformed");
    call.Report(report);
  }
  EXPECT_EQ(call.status, std::nullopt);
  EXPECT_EQ(call.confirmed.committed(), call.number);
}

TEST_F(LeaseOutputsTest, RejectsOutputsThatItsPositionDoesNotCover) {
  TestCall& call = Open(Relay("w"));
  v1::ShardProgress report = Relayed(call, 0, 2);
  report.set_position(After(call.records[0]));
  call.Report(report);
  EXPECT_EQ(EndOf(call), ErrorReason::kInvalidArgument);
  EXPECT_THAT(Written(), IsEmpty());
}

}  // namespace
}  // namespace trireme
