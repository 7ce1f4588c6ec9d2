#include "server/streams/reading/log_answers.h"

#include "gtest/gtest.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class ReplicasWithoutGroups : public InstantReplicas {
 public:
  ReplicasWithoutGroups() : InstantReplicas(nullptr, nullptr, nullptr) {}

  bool HasGroup(GroupId /*group*/) const override { return false; }
};

TEST(LogAnswersTest, ANodeThatLacksTheGroupAsksForAnotherAttempt) {
  ReplicasWithoutGroups replicas;
  LogAnswers answers({.replicas = &replicas});
  v1::NodeCall call;
  call.set_group(10);
  absl::Status status;
  Start(answers.Serve(call), [&](const absl::StatusOr<v1::NodeReply>& reply) {
    status = reply.status();
  });
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
}

}  // namespace
}  // namespace trireme
