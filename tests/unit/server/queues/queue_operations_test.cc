#include "server/queues/queue_operations.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(QueueOperationsTest, AnEmptyResponseFitsAReceiveButNoAcknowledgement) {
  v1::QueueCall call;
  call.mutable_receive();
  EXPECT_EQ(QueueReplyIn(v1::NodeReply(), call).error().code(), 0u);
  call.mutable_deliveries()->add_deliveries();
  EXPECT_THAT(QueueReplyIn(v1::NodeReply(), call).error().message(),
              ::testing::HasSubstr("0 outcomes for 1 receipt handles"));
}

TEST(QueueOperationsTest, APeerMustReportOneOutcomeForEachHandle) {
  v1::QueueCall call;
  call.mutable_deliveries()->add_deliveries();
  call.mutable_deliveries()->add_deliveries();
  v1::NodeReply response;
  response.mutable_queue_reply()->add_outcomes();
  EXPECT_THAT(QueueReplyIn(response, call).error().message(),
              ::testing::HasSubstr("1 outcomes for 2 receipt handles"));
  response.mutable_queue_reply()->add_outcomes();
  EXPECT_EQ(QueueReplyIn(response, call).error().code(), 0u);
  response.mutable_queue_reply()->add_outcomes();
  EXPECT_NE(QueueReplyIn(response, call).error().code(), 0u);
}

}  // namespace
}  // namespace trireme
