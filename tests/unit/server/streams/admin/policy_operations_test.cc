#include "server/streams/admin/policy_operations.h"

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/resource_operations.h"
#include "server/streams/consumers/consumer_operations.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

constexpr char kArnOfStream[] =
    "arn:aws:kinesis:us-east-1:000000000000:stream/s";

class PolicyOperationsTest : public ::testing::Test {
 protected:
  PolicyOperationsTest() { node_.CreateActive("s", 1); }

  static StreamAddress Resource(absl::string_view arn) {
    return {"", arn, /*is_resource=*/true};
  }
  absl::Status Put(const std::string& policy,
                   const std::string& arn = kArnOfStream) {
    return node_.Run(node_.broker.resources().PutPolicy({Resource(arn), policy},
                                                        node_.Context()));
  }
  absl::StatusOr<std::string> Get(const std::string& arn = kArnOfStream) {
    return node_.Run(
        node_.broker.resources().GetPolicy(Resource(arn), node_.Context()));
  }
  absl::Status Delete(const std::string& arn = kArnOfStream) {
    return node_.Run(
        node_.broker.resources().DeletePolicy(Resource(arn), node_.Context()));
  }

  TestNode node_;
};

TEST_F(PolicyOperationsTest, APolicyIsGivenBackAsItCame) {
  EXPECT_EQ(*Get(), "{}");
  const std::string policy = " {\"Statement\": [ ],\n \"Id\": \"\u00fc\"} ";
  ASSERT_OK(Put(policy));
  EXPECT_EQ(*Get(), policy);
  ASSERT_OK(Put("{\"Version\": \"2012-10-17\"}"));
  EXPECT_EQ(*Get(), "{\"Version\": \"2012-10-17\"}");
  ASSERT_OK(Delete());
  EXPECT_EQ(*Get(), "{}");
}

TEST_F(PolicyOperationsTest, DeletingWhatIsNotThereIsAnError) {
  const absl::Status status = Delete();
  EXPECT_EQ(ReasonOf(status), ErrorReason::kResourceNotFound);
  EXPECT_EQ(
      status.message(),
      absl::StrCat("No resource policy found for resource ARN ", kArnOfStream));
}

TEST_F(PolicyOperationsTest, APolicyIsAJsonObject) {
  for (const char* policy :
       {"no json", "[]", "\"{}\"", "{", "{\"a\": 1} 2", "{'a': 1}"}) {
    const absl::Status status = Put(policy);
    EXPECT_EQ(ReasonOf(status), ErrorReason::kInvalidArgument) << policy;
    EXPECT_THAT(std::string(status.message()),
                testing::ContainsRegex("not (a|valid) JSON"))
        << policy;
  }
  EXPECT_EQ(ReasonOf(Put("")), ErrorReason::kValidation);
  EXPECT_EQ(Put("{\n\"Statement\": [}").message(),
            "the policy is not valid JSON: syntax error at line 2, byte 15");
  // Nesting costs the checker no stack.
  std::string deep;
  for (int i = 0; i < 3'000; ++i) deep += "{\"a\":";
  deep += "1" + std::string(3'000, '}');
  EXPECT_EQ(Put(deep).message(), "the policy is nested too deeply");
}

TEST_F(PolicyOperationsTest, StatementsMustBeReadable) {
  EXPECT_OK(Put(R"({"Statement": []})"));
  const absl::Status status =
      Put(R"({"Statement": [{"Effect": "Allow", "Aktion": "*"}]})");
  EXPECT_EQ(ReasonOf(status), ErrorReason::kInvalidArgument);
  EXPECT_THAT(
      status.message(),
      HasSubstr(R"(Statement[0]: unknown field "Aktion" in the statement)"));
}

TEST_F(PolicyOperationsTest, APolicyHasALimit) {
  const auto policy_of = [](size_t bytes) {
    return absl::StrCat("{\"Id\":\"", std::string(bytes - 9, 'x'), "\"}");
  };
  EXPECT_OK(Put(policy_of(kPolicyBytesMax)));
  const absl::Status status = Put(policy_of(kPolicyBytesMax + 1));
  EXPECT_EQ(ReasonOf(status), ErrorReason::kInvalidArgument);
  EXPECT_THAT(status.message(),
              HasSubstr("the policy is 20481 bytes; the limit is 20480"));
}

TEST_F(PolicyOperationsTest, TheResourceMustBeThere) {
  const std::string absent = absl::StrCat(kArnOfStream, "2");
  EXPECT_EQ(ReasonOf(Put("{}", absent)), ErrorReason::kResourceNotFound);
  EXPECT_EQ(ReasonOf(Get(absent).status()), ErrorReason::kResourceNotFound);
  EXPECT_EQ(ReasonOf(Delete(absent)), ErrorReason::kResourceNotFound);
  EXPECT_EQ(ReasonOf(Put("{}", "s")), ErrorReason::kValidation);
  EXPECT_EQ(ReasonOf(Get("").status()), ErrorReason::kValidation);
}

TEST_F(PolicyOperationsTest, TheResourceMustBeActive) {
  node_.replicas.leader = NodeId(2);  // Nothing drives the stream here.
  ASSERT_OK(node_.Split("s", "0", "1000"));
  EXPECT_EQ(ReasonOf(Put("{}")), ErrorReason::kResourceInUse);
  EXPECT_EQ(*Get(), "{}");
}

TEST_F(PolicyOperationsTest, AConsumerHasAPolicyOfItsOwn) {
  const auto consumer = node_.Run(
      node_.broker.consumers().Register({{"s"}, "app", {}}, node_.Context()));
  ASSERT_OK(consumer);
  const std::string arn =
      absl::StrCat(kArnOfStream, "/consumer/app:", consumer->created_s);
  EXPECT_EQ(*Get(arn), "{}");
  EXPECT_EQ(ReasonOf(Delete(arn)), ErrorReason::kResourceNotFound);
  ASSERT_OK(Put("{\"Statement\": []}", arn));
  EXPECT_EQ(*Get(arn), "{\"Statement\": []}");
  EXPECT_EQ(*Get(), "{}");
  EXPECT_EQ(ReasonOf(Put("[]", arn)), ErrorReason::kInvalidArgument);
  ASSERT_OK(node_.replica.state().Flush());
  node_.replica.Crash();
  EXPECT_EQ(node_.replica.state()
                .catalog()
                .Find(absl::string_view("s"))
                ->consumers.by_name.at("app")
                .policy,
            "{\"Statement\": []}");
}

TEST_F(PolicyOperationsTest, TheResponseWaitsForThisNodeButDoesNotFailWithIt) {
  const auto consumer = node_.Run(
      node_.broker.consumers().Register({{"s"}, "app", {}}, node_.Context()));
  ASSERT_OK(consumer);
  for (const std::string& arn :
       {std::string(kArnOfStream),
        absl::StrCat(kArnOfStream, "/consumer/app:", consumer->created_s)}) {
    InstantReplicas& replicas = node_.replicas;
    const size_t before = replicas.proposals.size();
    replicas.barrier_status = absl::OkStatus();
    replicas.at_barrier = [&](GroupId) {
      if (replicas.proposals.size() > before)
        replicas.barrier_status = MakeError(ErrorReason::kNoLeader, "none");
    };
    EXPECT_OK(Put("{\"Statement\": []}", arn));
    EXPECT_FALSE(replicas.barrier_status.ok()) << "no barrier after " << arn;
    replicas.at_barrier = nullptr;
  }
}

}  // namespace
}  // namespace trireme
