// Who is told of a Producer's failed records.
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "absl/strings/match.h"
#include "client/error.h"
#include "client/internal/producer/failure_ledger.h"
#include "client/internal/rpc/upload_time.h"
#include "client/producer.h"
#include "tests/unit/client/fake_client_test.h"

namespace trireme::client {
namespace {

class ProducerFlushTest : public FakeClientTest {
 protected:
  void PutAndFail(Producer& producer) {
    fake_.FailNext("PutRecordsStream request",
                   grpc::Status(grpc::StatusCode::PERMISSION_DENIED, "denied"));
    ASSERT_FALSE(producer.Put({"k", "lost"}).get().ok());
  }
  static bool FlushOnAnotherThread(Producer& producer) {
    return std::async(std::launch::async, [&] { return producer.Flush().ok(); })
        .get();
  }
};

TEST_F(ProducerFlushTest, TheDestructorDelivers) {
  {
    Producer producer(*client_, {.stream_name = "s"});
    for (int i = 0; i < 100; ++i) producer.Put({"k", "x"});
  }
  EXPECT_EQ(fake_.records("s").size(), 100U);
}

TEST_F(ProducerFlushTest, AThreadIsToldOnceThoughAnotherWasToldBefore) {
  Producer producer(*client_, {.stream_name = "s"});
  PutAndFail(producer);
  EXPECT_FALSE(FlushOnAnotherThread(producer));
  std::thread([&] {
    producer.Put({"k", "stored"});
    EXPECT_TRUE(producer.Flush().ok());
  }).join();
  PutAndFail(producer);
  const absl::Status status = producer.Flush();
  EXPECT_TRUE(absl::IsPermissionDenied(status)) << status;
  EXPECT_TRUE(absl::StartsWith(status.message(), "2 of the records")) << status;
  EXPECT_TRUE(producer.Flush().ok());
  EXPECT_TRUE(producer.Close().ok());
}

TEST_F(ProducerFlushTest, EachCloseReportsWhatOnlyAThirdThreadWasTold) {
  Producer producer(*client_, {.stream_name = "s"});
  std::thread([&] { PutAndFail(producer); }).join();
  EXPECT_FALSE(FlushOnAnotherThread(producer));
  EXPECT_FALSE(producer.Close().ok());
  EXPECT_FALSE(producer.Close().ok());
}

TEST_F(ProducerFlushTest, AThreadIsToldOfAPutThatItMayHaveDelegated) {
  Producer producer(*client_, {.stream_name = "s"});
  std::thread([&] {
    std::thread([&] { PutAndFail(producer); }).join();
    EXPECT_FALSE(FlushOnAnotherThread(producer));
    EXPECT_FALSE(producer.Flush().ok());
    EXPECT_TRUE(producer.Flush().ok());
  }).join();
}

TEST_F(ProducerFlushTest, CloseDoesNotRepeatWhatItsThreadWasTold) {
  Producer producer(*client_, {.stream_name = "s"});
  std::thread([&] { PutAndFail(producer); }).join();
  EXPECT_FALSE(producer.Flush().ok());
  EXPECT_TRUE(producer.Close().ok());
}

TEST_F(ProducerFlushTest, FlushReportsARecordThatOnlyItsFutureHasRejected) {
  Producer producer(*client_, {.stream_name = "s"});
  producer.Put({"", "has no key"});
  EXPECT_EQ(Reason(producer.Flush()), "ValidationException");
}

TEST_F(ProducerFlushTest, CloseReportsWhatAnIgnoredFlushHasReported) {
  Producer producer(*client_, {.stream_name = "s"});
  producer.Put({"", "has no key"});
  producer.Flush();
  EXPECT_EQ(Reason(producer.Close()), "ValidationException");
}

TEST(FailureLedgerTest, TheFailuresOfEndedThreadsAreKeptForClose) {
  constexpr pid_t kAboveAllThreads = 1 << 23;
  const auto ledger = std::make_shared<FailureLedger>("s");
  ledger->Add(PuttingThread(), absl::AbortedError("own"));
  for (pid_t i = 0; i < 3'000; ++i)
    ledger->Add(kAboveAllThreads + i, absl::AbortedError("other"));
  std::thread([&] { ledger->Flush([] {}); }).join();
  EXPECT_EQ(ledger->Flush([] {}).status().message(),
            "1 of the records failed; the first: own");
  std::thread([&] {
    EXPECT_EQ(ledger->Remaining().status().message(),
              "3000 of the records failed; the first: other");
  }).join();
}

TEST(UploadTimeTest, ItFollowsTheLinkAndRecoversAfterOneTimeout) {
  constexpr uint64_t kBytes = 1'000'000;
  UploadTime time;
  for (int i = 0; i < 10; ++i) time.OnResponse(kBytes, absl::Milliseconds(10));
  EXPECT_LT(time.Of(kBytes), absl::Milliseconds(100));
  time.OnTimeout(kBytes);
  EXPECT_EQ(time.Of(kBytes), absl::Seconds(64));
  time.OnResponse(kBytes, absl::Seconds(20));
  time.OnResponse(100, absl::Seconds(20));
  EXPECT_EQ(time.Of(kBytes), absl::Seconds(60));
}

TEST(UploadTimeTest, OnlyAnAttemptThatHasNotTimedOutExtendsTheRetries) {
  constexpr uint64_t kBytes = 1'000'000;
  UploadTime time;
  time.OnTimeout(kBytes);
  time.OnBroken(kBytes, absl::Seconds(94));
  EXPECT_EQ(time.ForRetries(), absl::ZeroDuration());
  time.OnBroken(kBytes, absl::Seconds(20));
  EXPECT_EQ(time.ForRetries(), absl::Seconds(40));
  time.OnProgress();
  EXPECT_EQ(time.ForRetries(), absl::ZeroDuration());
}

}  // namespace
}  // namespace trireme::client
