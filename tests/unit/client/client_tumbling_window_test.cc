#include <map>
#include <string>
#include <vector>

#include "client/internal/batch/tumbling_window.h"
#include "client/internal/batch/window_progress.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/client/batch_fixture.h"

namespace trireme::client {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;
using Records = std::vector<int>;

constexpr absl::Duration kWindow = absl::Seconds(60);

// The state is the sum of the records' numbers.
BatchResult Sums(const Invocation& call) {
  int sum = call.state.empty() ? 0 : std::stoi(call.state);
  for (const int number : call.records) sum += number;
  BatchResult result;
  result.state = std::to_string(sum);
  return result;
}

class TumblingWindowTest : public BatchTest {
 protected:
  TumblingWindowTest() {
    options.tumbling_window = kWindow;
    options.batch_size = 2;
    script = Sums;
  }

  absl::Status GiveAt(absl::Duration since_start, std::vector<int> numbers,
                      absl::Duration behind = absl::ZeroDuration()) {
    RecordBatch batch;
    for (const int number : numbers) {
      batch.records.push_back(
          RecordOf(number, "key", TestStart() + since_start));
    }
    batch.behind_latest = behind;
    return Give(batch);
  }
  static std::string Shown(const Invocation& call) {
    return absl::StrCat(call.records.size(), " records, state '", call.state,
                        "'", call.is_final ? ", final" : "",
                        call.is_terminated_early ? ", early" : "");
  }
  std::vector<std::string> Calls() const {
    std::vector<std::string> shown;
    for (const Invocation& call : calls) shown.push_back(Shown(call));
    return shown;
  }
};

TEST(TumblingWindowBoundsTest, WindowsAreAlignedToTheEpoch) {
  TumblingWindow window(absl::Seconds(900));
  window.Open(absl::FromUnixMillis(1'800'000'899'999));
  EXPECT_EQ(window.start(), absl::FromUnixSeconds(1'800'000'000));
  EXPECT_EQ(window.end(), absl::FromUnixSeconds(1'800'000'900));
  window.Open(absl::FromUnixMillis(-1));
  EXPECT_EQ(window.start(), absl::FromUnixSeconds(-900));
}

TEST_F(TumblingWindowTest, StateIsCarriedUntilARecordOfTheNextWindowComes) {
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
  ASSERT_TRUE(GiveAt(absl::Seconds(59), {4}).ok());
  EXPECT_EQ(checkpointer.last(), 0);
  ASSERT_TRUE(GiveAt(absl::Seconds(60), {5}).ok());
  EXPECT_THAT(
      Calls(),
      ElementsAre("2 records, state ''", "1 records, state '3'",
                  "1 records, state '6'", "0 records, state '10', final",
                  "1 records, state ''"));
  EXPECT_EQ(calls[3].start, TestStart());
  EXPECT_EQ(calls[3].end, TestStart() + kWindow);
  EXPECT_EQ(calls[4].start, TestStart() + kWindow);
  EXPECT_EQ(checkpointer.last(), 4);
}

TEST_F(TumblingWindowTest, ABatchHoldsRecordsOfOneWindow) {
  Start();
  RecordBatch batch;
  batch.records = {RecordOf(1, "key", TestStart()),
                   RecordOf(2, "key", TestStart() + kWindow),
                   RecordOf(3, "key", TestStart() + 2 * kWindow)};
  ASSERT_TRUE(Give(batch).ok());
  EXPECT_THAT(CalledWith(), ElementsAre(Records{1}, Records{}, Records{2},
                                        Records{}, Records{3}));
  EXPECT_EQ(checkpointer.last(), 2);
}

TEST_F(TumblingWindowTest, AWindowEndsByTimeWhenNoRecordComes) {
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}).ok());
  EXPECT_EQ(processor->NextWakeUp(),
            TestStart() + kWindow + TumblingWindow::kGrace);
  ASSERT_TRUE(WakeUp());
  EXPECT_THAT(Calls(), ElementsAre("1 records, state ''",
                                   "0 records, state '1', final"));
  EXPECT_EQ(checkpointer.last(), 1);
  EXPECT_EQ(processor->NextWakeUp(), absl::InfiniteFuture());
}

TEST_F(TumblingWindowTest, AReaderThatIsBehindDoesNotEndWindowsByTime) {
  now = TestStart() + absl::Hours(5);
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}, absl::Hours(5)).ok());
  EXPECT_GT(processor->NextWakeUp(), now);
  ASSERT_TRUE(GiveAt(absl::Seconds(2), {2}, absl::Hours(5)).ok());
  EXPECT_THAT(Calls(),
              ElementsAre("1 records, state ''", "1 records, state '1'"));
  // The newest record of the shard.
  ASSERT_TRUE(GiveAt(absl::Seconds(3), {3}).ok());
  EXPECT_EQ(Calls().back(), "0 records, state '6', final");
}

TEST_F(TumblingWindowTest, WhatWaitsForABatchIsHandledBeforeTheWindowEnds) {
  options.batching_window = absl::Seconds(300);
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}).ok());
  EXPECT_THAT(calls, SizeIs(0));
  ASSERT_TRUE(WakeUp());
  EXPECT_THAT(Calls(), ElementsAre("1 records, state ''",
                                   "0 records, state '1', final"));
}

TEST_F(TumblingWindowTest, AFinalInvocationThatFailsBlocks) {
  options.max_retry_attempts = 0;
  script = [](const Invocation& call) {
    return call.is_final ? Failed() : Sums(call);
  };
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}).ok());
  ASSERT_TRUE(GiveAt(absl::Seconds(61), {2}).ok());
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(WakeUp());
  EXPECT_THAT(calls, SizeIs(7));
  EXPECT_EQ(calls.back().attempt, 6);
  EXPECT_EQ(Calls().back(), "0 records, state '1', final");
  EXPECT_EQ(checkpointer.last(), 0);
  script = Sums;
  ASSERT_TRUE(WakeUp());
  EXPECT_EQ(Calls().back(), "1 records, state ''");
  EXPECT_EQ(checkpointer.last(), 1);
}

TEST_F(TumblingWindowTest, AStateThatIsTooLargeEndsTheWindowEarly) {
  script = [](const Invocation& call) {
    if (call.is_terminated_early) return BatchResult{};
    BatchResult result = Sums(call);
    if (call.records == Records{1, 2}) {
      result.state = std::string(TumblingWindow::kStateBytesMax + 1, 'x');
    }
    return result;
  };
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
  ASSERT_THAT(calls, SizeIs(3));
  EXPECT_TRUE(calls[1].is_final);
  EXPECT_TRUE(calls[1].is_terminated_early);
  EXPECT_THAT(calls[1].state, SizeIs(TumblingWindow::kStateBytesMax + 1));
  EXPECT_EQ(Calls()[2], "1 records, state ''");
  EXPECT_EQ(calls[2].start, calls[0].start);
  EXPECT_EQ(checkpointer.last(), 2);
  ASSERT_TRUE(GiveAt(absl::Seconds(61), {4}).ok());
  EXPECT_EQ(Calls()[3], "0 records, state '3', final");
}

TEST_F(TumblingWindowTest, TheLargestStateIsCarried) {
  script = [](const Invocation& call) {
    BatchResult result;
    if (!call.is_final) {
      result.state = std::string(TumblingWindow::kStateBytesMax, 'x');
    }
    return result;
  };
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
  ASSERT_THAT(calls, SizeIs(2));
  EXPECT_THAT(calls[1].state, SizeIs(TumblingWindow::kStateBytesMax));
}

TEST_F(TumblingWindowTest, AnAnswerWithoutAStateIsAFailure) {
  options.max_retry_attempts = 0;
  script = [](const Invocation&) { return BatchResult{}; };
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}).ok());
  ASSERT_THAT(destination->sent, SizeIs(1));
  EXPECT_TRUE(absl::IsFailedPrecondition(*destination->sent[0].error));
}

TEST_F(TumblingWindowTest, APartialFailureKeepsTheStateOfWhatIsDone) {
  options.report_batch_item_failures = true;
  options.batch_size = 3;
  script = [](const Invocation& call) {
    if (call.records != Records{1, 2, 3}) return Sums(call);
    BatchResult result = FailedAt({2});
    result.state = "1";
    return result;
  };
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
  ASSERT_TRUE(WakeUp());
  EXPECT_THAT(Calls(),
              ElementsAre("3 records, state ''", "2 records, state '1'"));
}

TEST_F(TumblingWindowTest, TheEndOfTheShardEndsTheWindow) {
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}).ok());
  EXPECT_TRUE(processor->OnShardEnd(checkpointer).ok());
  EXPECT_EQ(Calls().back(), "0 records, state '1', final");
  EXPECT_EQ(checkpointer.last(), 1);
}

TEST_F(TumblingWindowTest, AHandOffWithinAWindowCheckpointsTheOneBefore) {
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2}).ok());
  ASSERT_TRUE(GiveAt(absl::Seconds(61), {3, 4}).ok());
  checkpointer.End();
  processor->OnHandOff(checkpointer);
  EXPECT_EQ(checkpointer.last(), 2);
  EXPECT_EQ(Calls().back(), "2 records, state ''");
}

TEST_F(TumblingWindowTest, AWindowDoesNotEndWhileItsRecordsAreRefused) {
  options.max_retry_attempts = -1;
  script = FailsWith({1});
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2}).ok());
  EXPECT_FALSE(GiveAt(absl::Seconds(2), {3}).ok());
  now = TestStart() + absl::Minutes(10);
  script = Sums;
  ASSERT_TRUE(GiveAt(absl::Seconds(2), {3}).ok());
  EXPECT_EQ(Calls().back(), "0 records, state '6', final");
}

TEST_F(TumblingWindowTest, AWindowWaitsForRecordsThatAreStillOnTheirWay) {
  checkpointer.SetDelivered(false);
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}).ok());
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(WakeUp());
  ASSERT_TRUE(GiveAt(absl::Seconds(2), {2}).ok());
  checkpointer.SetDelivered(true);
  WakeUpUntilIdle();
  EXPECT_THAT(Calls(),
              ElementsAre("1 records, state ''", "1 records, state '1'",
                          "0 records, state '3', final"));
}

TEST_F(TumblingWindowTest, AFilteredRecordOfALaterWindowEndsTheWindow) {
  options.filters = {R"({"partitionKey": ["key"]})"};
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}, absl::Hours(1)).ok());
  ASSERT_TRUE(
      Give({{RecordOf(2, "other", TestStart() + kWindow)}, absl::Hours(1)})
          .ok());
  EXPECT_EQ(Calls().back(), "0 records, state '1', final");
  EXPECT_EQ(checkpointer.last(), 2);
}

TEST_F(TumblingWindowTest, EveryWindowIsCheckpointedAfterItsFinalCall) {
  options.checkpoint_when_idle = false;
  Start();
  for (int i = 1; i <= 4; ++i) ASSERT_TRUE(GiveAt(i * kWindow, {i}).ok());
  EXPECT_THAT(checkpointer.taken(), ElementsAre(1, 2, 3));
}

// The first worker finishes records 1 to 3 of a window. The second one starts
// ten minutes later, when they are too old, and record 4 has just arrived.
class WindowRestartTest : public TumblingWindowTest {
 protected:
  WindowRestartTest() {
    options.tumbling_window = absl::Minutes(15);
    options.max_record_age = absl::Minutes(1);
    options.store_window_state = true;
  }
  void RunFirstWorker() {
    Start();
    ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
    processor->OnHandOff(checkpointer);
  }
  std::vector<std::string> CallsOfSecondWorker() {
    calls.clear();
    now += absl::Minutes(10);
    Start(checkpointer.lease());
    EXPECT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}, absl::Minutes(10)).ok());
    EXPECT_TRUE(GiveAt(absl::Minutes(10), {4}).ok());
    WakeUpUntilIdle();
    EXPECT_THAT(destination->sent, SizeIs(0));
    EXPECT_THAT(checkpointer.taken(), ElementsAre(4));
    EXPECT_EQ(checkpointer.lease().pending_state, "");
    return Calls();
  }

  const std::vector<std::string> replay_ = {
      "2 records, state ''", "1 records, state '3'", "1 records, state '6'",
      "0 records, state '10', final"};
};

TEST_F(WindowRestartTest, TheNextWorkerContinuesWithTheStoredState) {
  RunFirstWorker();
  EXPECT_THAT(
      CallsOfSecondWorker(),
      ElementsAre("1 records, state '6'", "0 records, state '10', final"));
}

TEST_F(WindowRestartTest, AStoredWindowEndsAlthoughItsRecordsHaveExpired) {
  RunFirstWorker();
  calls.clear();
  now += absl::Hours(1);
  Start(checkpointer.lease());
  ASSERT_TRUE(GiveAt(absl::Hours(1), {}).ok());
  EXPECT_THAT(Calls(), ElementsAre("0 records, state '6', final"));
}

TEST_F(WindowRestartTest, TheStateIsStoredWithinASecondWithoutAHandOff) {
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
  ASSERT_TRUE(WakeUp());
  EXPECT_EQ(now, TestStart() + absl::Seconds(1));
  EXPECT_THAT(CallsOfSecondWorker(), SizeIs(2));
}

TEST_F(WindowRestartTest, WithoutAStoredStateTheReplayedRecordsAreNotTooOld) {
  options.store_window_state = false;
  RunFirstWorker();
  EXPECT_EQ(CallsOfSecondWorker(), replay_);
}

TEST_F(WindowRestartTest, AStateThatDoesNotFitIsReplayed) {
  script = [](const Invocation&) {
    return BatchResult{.state = std::string(WindowProgress::kBytesMax, 'x')};
  };
  RunFirstWorker();
  script = Sums;
  EXPECT_EQ(CallsOfSecondWorker(), replay_);
}

TEST_F(WindowRestartTest, AStateIsReplayedIfTheGroupHasNoCapacityForIt) {
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
  checkpointer.FailNext(absl::ResourceExhaustedError("16 MiB"));
  processor->OnHandOff(checkpointer);
  EXPECT_EQ(CallsOfSecondWorker(), replay_);
}

TEST_F(WindowRestartTest, AStateOfAnotherWindowLengthIsReplayed) {
  options.tumbling_window = absl::Minutes(5);
  RunFirstWorker();
  options.tumbling_window = absl::Minutes(15);
  EXPECT_EQ(CallsOfSecondWorker(), replay_);
}

TEST_F(WindowRestartTest, AStateOfWholeAggregatesIsReplayedForTheirMembers) {
  Start({.unpacks = false});
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1, 2, 3}).ok());
  processor->OnHandOff(checkpointer);
  EXPECT_EQ(CallsOfSecondWorker(), replay_);
}

TEST_F(WindowRestartTest, AStateThatWasStoredAfterItsWindowEndedIsIgnored) {
  RunFirstWorker();
  ShardLease lease = checkpointer.lease();
  lease.checkpoint = PositionOf(3);
  calls.clear();
  Start(lease);
  ASSERT_TRUE(GiveAt(absl::Minutes(15), {4}).ok());
  EXPECT_THAT(Calls(), ElementsAre("1 records, state ''"));
}

TEST(WindowProgressTest, EveryPrefixOfAnEncodingIsRejected) {
  const WindowProgress progress = {
      "60,whole",
      {"9", 2},
      {{{"9", 2}, TestStart(), "a \n b"}, {}, {{"7"}, TestStart(), "c"}}};
  const std::string bytes = progress.Encode();
  EXPECT_EQ(WindowProgress::Parse(bytes), progress);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(WindowProgress::Parse(bytes.substr(0, size)).has_value());
}

// Adds up the final states of all lanes by window.
class WindowTotals {
 public:
  BatchResult Handle(const Batch& batch) {
    const BatchWindow window = batch.window.value_or(BatchWindow());
    int sum = window.state.empty() ? 0 : std::stoi(std::string(window.state));
    for (const UserRecord& record : batch.records) {
      sum += NumberOf(record.position);
    }
    absl::MutexLock lock(&mu_);
    if (window.is_final) totals_[window.start] += sum;
    return {.state = std::to_string(sum)};
  }
  int Of(absl::Time start) {
    absl::MutexLock lock(&mu_);
    return totals_[start];
  }

 private:
  absl::Mutex mu_;
  std::map<absl::Time, int> totals_;
};

class TotalsFunction : public BatchFunction {
 public:
  explicit TotalsFunction(WindowTotals& totals) : totals_(totals) {}
  BatchResult Handle(const Batch& batch) override {
    return totals_.Handle(batch);
  }

 private:
  WindowTotals& totals_;
};

// Window W has the records 10 W + 1 to 10 W + 10.
class WindowCheckpointer : public FakeCheckpointer {
 public:
  explicit WindowCheckpointer(WindowTotals& totals) : totals_(totals) {}
  absl::Status Checkpoint(const RecordPosition& position) override {
    EXPECT_EQ(NumberOf(position) % 10, 0);
    for (int window = 0; window < NumberOf(position) / 10; ++window) {
      EXPECT_EQ(totals_.Of(TestStart() + window * kWindow), 100 * window + 55);
    }
    return FakeCheckpointer::Checkpoint(position);
  }

 private:
  WindowTotals& totals_;
};

TEST(ParallelWindowsTest, OnlyWindowsThatEndedInEveryLaneAreCheckpointed) {
  WindowTotals totals;
  WindowCheckpointer checkpointer(totals);
  const auto factory = MakeBatchProcessorFactory(
      {.batch_size = 2,
       .parallelization_factor = 4,
       .tumbling_window = kWindow,
       .now = TestStart},
      [&](const ShardLease&) {
        return std::make_unique<TotalsFunction>(totals);
      });
  ASSERT_TRUE(factory.ok()) << factory.status();
  const auto processor = (*factory)({});
  for (int i = 1; i <= 501; ++i) {
    const UserRecord record =
        RecordOf(i, absl::StrCat(i % 7), TestStart() + (i - 1) / 10 * kWindow);
    ASSERT_TRUE(processor->Process({{record}}, checkpointer).ok());
  }
  checkpointer.Await(500);
  EXPECT_EQ(totals.Of(TestStart() + 50 * kWindow), 0);
}

TEST(ParallelWindowsTest, EachLaneContinuesItsWindowAfterAHandOff) {
  WindowTotals totals;
  WindowCheckpointer checkpointer(totals);
  const auto factory = MakeBatchProcessorFactory(
      {.batch_size = 2,
       .parallelization_factor = 4,
       .tumbling_window = kWindow,
       .now = TestStart,
       .store_window_state = true},
      [&](const ShardLease&) {
        return std::make_unique<TotalsFunction>(totals);
      });
  ASSERT_TRUE(factory.ok()) << factory.status();
  // The totals would count a final call that is repeated.
  for (int last = 7; last <= 504; last += 7) {
    const auto processor = (*factory)(checkpointer.lease());
    for (int i = checkpointer.last() + 1; i <= last; ++i) {
      const UserRecord record = RecordOf(i, absl::StrCat(i % 7),
                                         TestStart() + (i - 1) / 10 * kWindow);
      ASSERT_TRUE(processor->Process({{record}}, checkpointer).ok());
    }
    if (last == 504) checkpointer.Await(500);
    processor->OnHandOff(checkpointer);
  }
}

TEST_F(TumblingWindowTest, FilteredRecordsOpenNoWindow) {
  options.filters = {R"({"partitionKey": ["wanted"]})"};
  Start();
  ASSERT_TRUE(GiveAt(absl::Seconds(1), {1}).ok());
  EXPECT_THAT(calls, SizeIs(0));
  EXPECT_EQ(checkpointer.last(), 1);
  EXPECT_EQ(processor->NextWakeUp(), absl::InfiniteFuture());
}

}  // namespace
}  // namespace trireme::client
