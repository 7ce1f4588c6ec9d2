// A Consumer in a group of its own, on a server that gives it every shard.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "client/batch_processor.h"
#include "client/consumer.h"
#include "client/error.h"
#include "tests/unit/client/fake_client_test.h"

namespace trireme::client {
namespace {

using ::testing::ElementsAre;

constexpr char kFirstShard[] = "shardId-000000000000";
constexpr absl::Duration kConsumerPatience = absl::Seconds(20);

// What the processors of a consumer did, in order.
class Journal {
 public:
  void Add(const std::string& line) {
    absl::MutexLock lock(&mu_);
    lines_.push_back(line);
  }
  bool AwaitLines(size_t count) {
    absl::MutexLock lock(&mu_);
    const auto enough = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
      return lines_.size() >= count;
    };
    return mu_.AwaitWithTimeout(absl::Condition(&enough), kConsumerPatience);
  }
  std::vector<std::string> lines() const {
    absl::MutexLock lock(&mu_);
    return lines_;
  }

 private:
  mutable absl::Mutex mu_;
  std::vector<std::string> lines_ ABSL_GUARDED_BY(mu_);
};

// "0 a": a record of shard 0; "0 end", "0 hand-off", "0 lost".
class Notes : public RecordProcessor {
 public:
  Notes(Journal& journal, const ShardLease& lease)
      : journal_(journal), shard_(lease.shard_id.substr(19)) {}

  absl::Status Process(const RecordBatch& batch, Checkpointer&) override {
    for (const UserRecord& record : batch.records) Note(record.data);
    return absl::OkStatus();
  }
  absl::Status OnShardEnd(Checkpointer&) override {
    Note("end");
    return absl::OkStatus();
  }
  void OnHandOff(Checkpointer&) override { Note("hand-off"); }
  void OnLeaseLost() override { Note("lost"); }

 private:
  void Note(const std::string& what) {
    journal_.Add(absl::StrCat(shard_, " ", what));
  }

  Journal& journal_;
  const std::string shard_;
};

class ConsumerTest : public FakeClientTest {
 protected:
  void Put(const std::string& data) {
    v1::PutRecordRequest request;
    request.set_stream_name("s");
    request.set_partition_key("k");
    request.set_data(data);
    ASSERT_TRUE(client_->PutRecord(request).ok());
  }
  static ConsumerOptions Options() {
    ConsumerOptions options;
    options.stream_name = "s";
    options.group_name = "g";
    options.worker_id = "w";
    options.lease_duration = absl::Seconds(1);
    options.reading.checkpoint_interval = absl::Milliseconds(10);
    return options;
  }
  RecordProcessorFactory NoteAll() {
    return [this](const ShardLease& lease) {
      return std::make_unique<Notes>(journal_, lease);
    };
  }
  std::string CheckpointOf(const v1::Record& record) {
    return fake_
        .AwaitCheckpoint("s", "g", kFirstShard,
                         [&](const v1::ShardPosition& at) {
                           return at.sequence_number() ==
                                  record.sequence_number();
                         })
        .sequence_number();
  }
  std::string Stored() {
    const auto any = [](const v1::ShardPosition& /*at*/) { return true; };
    return fake_.AwaitCheckpoint("s", "g", kFirstShard, any).sequence_number();
  }

  Journal journal_;
};

TEST_F(ConsumerTest, WhatIsProcessedIsCheckpointedByItself) {
  for (const char* data : {"a", "b", "c"}) Put(data);
  Consumer consumer(*client_, Options(), NoteAll());
  ASSERT_TRUE(journal_.AwaitLines(3));
  const v1::Record last = fake_.records("s").back();
  EXPECT_EQ(CheckpointOf(last), last.sequence_number());
  consumer.Stop();
  EXPECT_TRUE(consumer.Wait().ok());
  EXPECT_EQ(journal_.lines(),
            (std::vector<std::string>{"0 a", "0 b", "0 c", "0 hand-off"}));
  EXPECT_EQ(fake_.calls("LeaveConsumerGroup"), 1);
  EXPECT_EQ(consumer.metrics().records, 3u);
  EXPECT_EQ(consumer.metrics().leases_lost, 0u);
}

TEST_F(ConsumerTest, AShardIsReadToItsEndBeforeItsChildren) {
  Put("a");
  fake_.SplitShard("s", kFirstShard);
  Put("b");
  Consumer consumer(*client_, Options(), NoteAll());
  ASSERT_TRUE(journal_.AwaitLines(3));
  consumer.Stop();
  const std::vector<std::string> lines = journal_.lines();
  EXPECT_EQ(lines[0], "0 a");
  EXPECT_EQ(lines[1], "0 end");
  EXPECT_TRUE(lines[2] == "1 b" || lines[2] == "2 b") << lines[2];
}

TEST_F(ConsumerTest, AFinishedLeaseIsNotLostWhileItsProcessorEnds) {
  // A child's record shows that a heartbeat has come without the parent.
  class EndsAfterAChild : public Notes {
   public:
    EndsAfterAChild(Journal& journal, const ShardLease& lease)
        : Notes(journal, lease), awaited_(journal) {}
    ~EndsAfterAChild() override { EXPECT_TRUE(awaited_.AwaitLines(2)); }

   private:
    Journal& awaited_;
  };
  fake_.SplitShard("s", kFirstShard);
  Put("b");
  Consumer consumer(*client_, Options(), [this](const ShardLease& lease) {
    return std::make_unique<EndsAfterAChild>(journal_, lease);
  });
  ASSERT_TRUE(journal_.AwaitLines(2));
  consumer.Stop();
  EXPECT_TRUE(consumer.Wait().ok());
  EXPECT_EQ(consumer.metrics().leases_lost, 0u);
}

// Takes the first record of each batch, and not the rest.
class TakesTheFirst : public RecordProcessor {
 public:
  explicit TakesTheFirst(Journal& journal) : journal_(journal) {}

  absl::Status Process(const RecordBatch& batch, Checkpointer&) override {
    if (!batch.records.empty()) first_ = batch.records.front().position;
    journal_.Add("given");
    return absl::UnavailableError("later");
  }
  bool checkpoints_itself() const override { return true; }
  void OnHandOff(Checkpointer& checkpointer) override {
    journal_.Add(checkpointer.Checkpoint(first_).ToString());
    RecordPosition beyond = first_;
    beyond.sequence_number.back() = '9';
    journal_.Add(std::string(checkpointer.Checkpoint(beyond).message()));
  }

 private:
  Journal& journal_;
  RecordPosition first_;
};

TEST_F(ConsumerTest, WhatIsDoneOfARefusedBatchCanBeCheckpointed) {
  for (const char* data : {"a", "b", "c"}) Put(data);
  Consumer consumer(*client_, Options(), [this](const ShardLease&) {
    return std::make_unique<TakesTheFirst>(journal_);
  });
  ASSERT_TRUE(journal_.AwaitLines(1));
  consumer.Stop();
  const std::vector<std::string> lines = journal_.lines();
  ASSERT_GE(lines.size(), 3u);
  EXPECT_EQ(lines[lines.size() - 2], "OK");
  EXPECT_NE(lines.back().find("it is after the last delivered record"),
            std::string::npos)
      << lines.back();
  const v1::Record first = fake_.records("s").front();
  EXPECT_EQ(CheckpointOf(first), first.sequence_number());
}

TEST_F(ConsumerTest, ABrokenCallRepeatsNothingAndLosesNoLease) {
  Put("a");
  Consumer consumer(*client_, Options(), NoteAll());
  ASSERT_TRUE(consumer.AwaitCaughtUp(kConsumerPatience).ok());
  // A policy that is wrong for a while does not end the worker.
  fake_.FailNext("ConsumeStep", {grpc::StatusCode::PERMISSION_DENIED, "no"});
  ASSERT_TRUE(fake_.AwaitCall("Consume", 2));
  Put("b");
  ASSERT_TRUE(consumer.AwaitCaughtUp(kConsumerPatience).ok());
  EXPECT_THAT(journal_.lines(), ElementsAre("0 a", "0 b"));
  EXPECT_EQ(consumer.metrics().broken_calls, 1U);
  EXPECT_EQ(consumer.metrics().leases_gained, 1U);
}

TEST_F(ConsumerTest, TheNodeDecodesABlockThatTheClientCannot) {
  for (const char* data : {"a", "b"}) Put(data);
  fake_.SetReadFault(testing::FakeTrireme::Fault::kCorruptBlock);
  ConsumerOptions options = Options();
  options.reading.until_end = true;
  EXPECT_TRUE(Consumer(*client_, options, NoteAll()).Wait().ok());
  EXPECT_THAT(journal_.lines(), ElementsAre("0 a", "0 b", "0 hand-off"));
  EXPECT_FALSE(fake_.consume_open().accepts_blocks());
}

TEST_F(ConsumerTest, AShardsNextProcessorWaitsForTheOneThatHasLostIt) {
  class Hangs : public Notes {
   public:
    Hangs(Journal& journal, const ShardLease& lease, absl::Notification& end)
        : Notes(journal, lease), end_(end) {}
    absl::Status Process(const RecordBatch& batch, Checkpointer& to) override {
      absl::Status noted = Notes::Process(batch, to);
      end_.WaitForNotification();
      return noted;
    }

   private:
    absl::Notification& end_;
  };
  Put("a");
  absl::Notification end;
  Consumer consumer(*client_, Options(), [&](const ShardLease& lease) {
    return std::make_unique<Hangs>(journal_, lease, end);
  });
  ASSERT_TRUE(journal_.AwaitLines(1));
  fake_.TakeShard(kFirstShard);
  while (consumer.metrics().leases_gained < 2)
    ASSERT_TRUE(fake_.AwaitCall("ConsumeStep", fake_.calls("ConsumeStep") + 1));
  end.Notify();
  ASSERT_TRUE(journal_.AwaitLines(3));
  EXPECT_THAT(journal_.lines(), ElementsAre("0 a", "0 lost", "0 a"));
  EXPECT_EQ(consumer.metrics().leases_lost, 1U);
}

TEST_F(ConsumerTest, ReadingStartsAfterTheChosenPosition) {
  for (const char* data : {"a", "b", "c"}) Put(data);
  ConsumerOptions options = Options();
  options.reading.until_end = true;
  options.choose_position = [this](const ShardLease&) {
    return RecordPosition{fake_.records("s")[1].sequence_number()};
  };
  EXPECT_TRUE(Consumer(*client_, options, NoteAll()).Wait().ok());
  EXPECT_THAT(journal_.lines(), ElementsAre("0 c", "0 hand-off"));
}

// It checkpoints the records whose n is 1, and no others.
class MarksOnes : public RecordProcessor {
 public:
  absl::Status Process(const RecordBatch& batch, Checkpointer& to) override {
    for (const UserRecord& record : batch.records) {
      if (record.data == R"({"n":1})") return to.Checkpoint(record.position);
    }
    return absl::OkStatus();
  }
};

TEST_F(ConsumerTest, AnExplicitCheckpointPassesOnlyFilteredRecords) {
  ConsumerOptions options = Options();
  options.reading.checkpoint = CheckpointMode::kExplicit;
  options.reading.filter.patterns = {R"({"data": {"n": [1, 2]}})"};
  options.reading.until_end = true;
  const auto stored_after = [&](const char* data) {
    Put(data);
    Put(R"({"n":3})");
    Consumer consumer(*client_, options, [](const ShardLease&) {
      return std::make_unique<MarksOnes>();
    });
    EXPECT_TRUE(consumer.Wait().ok());
    return Stored();
  };
  const std::string first = stored_after(R"({"n":1})");
  EXPECT_EQ(first, fake_.records("s")[1].sequence_number());
  EXPECT_EQ(stored_after(R"({"n":2})"), first);
}

absl::Status DoubleUnlessBad(const UserRecord& record, RecordContext& context) {
  context.outputs.push_back({.data = record.data + record.data});
  return record.data == "bad" ? absl::InternalError("no") : absl::OkStatus();
}

TEST_F(ConsumerTest, AFailingRecordBecomesADeadLetterWithoutItsOutputs) {
  for (const char* data : {"a", "bad", "c"}) Put(data);
  ConsumerOptions options = Options();
  options.output_stream_name = "out";
  options.dead_letter_stream_name = "dead";
  options.max_attempts = 2;
  options.reading.until_end = true;
  Consumer consumer(*client_, options, DoubleUnlessBad);
  EXPECT_TRUE(consumer.Wait().ok());
  std::vector<std::string> outputs;
  for (const v1::Output& output : fake_.outputs()) {
    outputs.push_back(absl::StrCat(output.partition_key(), " ", output.data(),
                                   " ", output.error(), output.attempts()));
  }
  EXPECT_THAT(outputs, ElementsAre("k aa 0", "k bad no2", "k cc 0"));
  const ConsumerMetrics metrics = consumer.metrics();
  EXPECT_EQ(metrics.records, 2U);
  EXPECT_EQ(metrics.dead_letters, 1U);
  EXPECT_EQ(metrics.process_errors, 2U);
}

TEST_F(ConsumerTest, WithoutDeadLettersTheLastAttemptStopsBeforeTheRecord) {
  for (const char* data : {"a", "bad", "c"}) Put(data);
  ConsumerOptions options = Options();
  options.output_stream_name = "out";
  options.max_attempts = 1;
  EXPECT_TRUE(
      absl::IsInternal(Consumer(*client_, options, DoubleUnlessBad).Wait()));
  EXPECT_EQ(Stored(), fake_.records("s")[0].sequence_number());
  options.output_stream_name = "";
  Put("d");
  const auto emit = [](const UserRecord& /*record*/, RecordContext& context) {
    context.outputs.emplace_back();
    return absl::OkStatus();
  };
  EXPECT_THAT(std::string(Consumer(*client_, options, emit).Wait().message()),
              ::testing::HasSubstr("output_stream_name is not set"));
}

class FailsAtC : public BatchFunction {
 public:
  explicit FailsAtC(Journal& journal) : journal_(journal) {}
  BatchResult Handle(const Batch& batch) override {
    journal_.Add(batch.records.front().data);
    if (batch.records.front().data != "c") return {};
    return {absl::InternalError("no")};
  }

 private:
  Journal& journal_;
};

TEST_F(ConsumerTest, TheEndOfAReadWaitsForBatchesThatFail) {
  for (const char* data : {"a", "b", "c", "d"}) Put(data);
  const auto factory = MakeBatchProcessorFactory(
      {.batch_size = 2, .max_retry_attempts = 2, .checkpoint_when_idle = false},
      [this](const ShardLease&) {
        return std::make_unique<FailsAtC>(journal_);
      });
  ConsumerOptions options = Options();
  options.reading.until_end = true;
  EXPECT_TRUE(Consumer(*client_, options, factory.value()).Wait().ok());
  EXPECT_THAT(journal_.lines(), ElementsAre("a", "c", "c", "c"));
  EXPECT_EQ(Stored(), fake_.records("s").back().sequence_number());
}

TEST_F(ConsumerTest, AReadThatLosesAShardAtItsEndReadsItAgain) {
  class FailsOnce : public Notes {
   public:
    FailsOnce(Journal& journal, const ShardLease& lease,
              std::function<void()> take)
        : Notes(journal, lease), take_(std::move(take)) {}
    bool checkpoints_itself() const override { return true; }
    absl::Status OnReadEnd(Checkpointer& checkpointer) override {
      if (!take_) return checkpointer.Checkpoint();
      if (!std::exchange(has_taken_, true)) take_();
      return absl::UnavailableError("unfinished");
    }

   private:
    const std::function<void()> take_;
    bool has_taken_ = false;
  };
  Put("a");
  ConsumerOptions options = Options();
  options.reading.until_end = true;
  std::function<void()> take = [this] { fake_.TakeShard(kFirstShard); };
  Consumer consumer(*client_, options, [&](const ShardLease& lease) {
    return std::make_unique<FailsOnce>(journal_, lease,
                                       std::exchange(take, nullptr));
  });
  EXPECT_TRUE(consumer.Wait().ok());
  EXPECT_THAT(journal_.lines(),
              ElementsAre("0 a", "0 lost", "0 a", "0 hand-off"));
  EXPECT_EQ(Stored(), fake_.records("s").back().sequence_number());
}

TEST_F(ConsumerTest, PositionsWithoutAGroupStayBeforeUnfinishedRecords) {
  for (const char* data : {"a", "b", "c", "d"}) Put(data);
  const auto factory =
      MakeBatchProcessorFactory({.batch_size = 2}, [this](const ShardLease&) {
        return std::make_unique<FailsAtC>(journal_);
      });
  Consumer consumer(*client_, {.stream_name = "s", .without_group = true},
                    factory.value());
  ASSERT_TRUE(journal_.AwaitLines(3));
  consumer.Stop();
  EXPECT_THAT(consumer.positions()[kFirstShard],
              ::testing::StartsWith(fake_.records("s")[1].sequence_number()));
}

TEST_F(ConsumerTest, ABatchThatFailsIsNotCheckpointed) {
  for (const char* data : {"a", "b", "c", "d"}) Put(data);
  const auto factory = MakeBatchProcessorFactory(
      {.batch_size = 2, .checkpoint_when_idle = false},
      [this](const ShardLease&) {
        return std::make_unique<FailsAtC>(journal_);
      });
  Consumer consumer(*client_, Options(), factory.value());
  ASSERT_TRUE(journal_.AwaitLines(3));
  consumer.Stop();
  EXPECT_EQ(Stored(), fake_.records("s")[1].sequence_number());
}

TEST_F(ConsumerTest, AGroupThatWasDeletedIsNotMadeAgain) {
  Put("a");
  Consumer consumer(*client_, Options(), NoteAll());
  ASSERT_TRUE(journal_.AwaitLines(1));
  ASSERT_TRUE(client_->DeleteConsumerGroup("s", "g").ok());
  EXPECT_EQ(Reason(consumer.Wait()), "ResourceNotFoundException");
  EXPECT_EQ(journal_.lines(), (std::vector<std::string>{"0 a", "0 lost"}));
  EXPECT_EQ(consumer.metrics().leases_lost, 1u);
}

TEST_F(ConsumerTest, AnErrorAtTheStartMayRequestTheStop) {
  ConsumerOptions options = Options();
  options.reading.records_max = 0;
  const auto stopping = [&options](Consumer* self) {
    options.on_error = [self](absl::string_view, const absl::Status&) {
      self->RequestStop();
    };
    return options;
  };
  Consumer consumer(*client_, stopping(&consumer), NoteAll());
  EXPECT_EQ(Reason(consumer.Wait()), "InvalidArgumentException");
}

TEST_F(ConsumerTest, WhatRepeatingDoesNotCureEndsIt) {
  const auto end_of = [this](const ConsumerOptions& options) {
    std::vector<std::string> told;
    ConsumerOptions with = options;
    with.on_error = [&](absl::string_view, const absl::Status& status) {
      told.push_back(Reason(status));
    };
    Consumer consumer(*client_, with, NoteAll());
    const std::string reason = Reason(consumer.Wait());
    EXPECT_EQ(told, std::vector<std::string>{reason});
    return reason;
  };
  ConsumerOptions of_no_stream = Options();
  of_no_stream.stream_name = "no";
  EXPECT_EQ(end_of(of_no_stream), "ResourceNotFoundException");
  ConsumerOptions of_no_records = Options();
  of_no_records.reading.records_max = 0;
  EXPECT_EQ(end_of(of_no_records), "InvalidArgumentException");
  ConsumerOptions of_no_lease = Options();
  of_no_lease.lease_duration = absl::ZeroDuration();
  EXPECT_EQ(end_of(of_no_lease), "InvalidArgumentException");
  ConsumerOptions of_no_group = Options();
  of_no_group.group_name = "";
  EXPECT_EQ(end_of(of_no_group), "InvalidArgumentException");
  fake_.FailNext("Consume", {grpc::StatusCode::UNIMPLEMENTED, ""});
  EXPECT_THAT(
      std::string(Consumer(*client_, Options(), NoteAll()).Wait().message()),
      ::testing::HasSubstr("upgrade the nodes first"));
  fake_.FailNext("ConsumeStep",
                 testing::TypedError(grpc::StatusCode::FAILED_PRECONDITION,
                                     "WorkerReplacedException", "another"));
  EXPECT_EQ(end_of(Options()), "WorkerReplacedException");
}

}  // namespace
}  // namespace trireme::client
