#include "server/queues/queue_operations.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(QueueOperationsTest, APeersResponseWithoutAReplyIsAnError) {
  v1::QueueCall call;
  call.mutable_receive();
  v1::NodeReply response;
  EXPECT_THAT(QueueReplyIn(response, call).error().message(),
              ::testing::HasSubstr("an empty response"));
  response.mutable_queue_reply();
  EXPECT_EQ(QueueReplyIn(response, call).error().code(), 0u);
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
