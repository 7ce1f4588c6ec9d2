// Transactions that are asked for again (server/aws/dynamodb/request_token.h).
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/aws/dynamodb/request_token.h"
#include "tests/unit/server/aws/dynamodb/dynamodb_fixture.h"

namespace trireme::dynamodb {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class RequestTokenTest : public DynamoDbTest {
 protected:
  void SetUp() override {
    Ok("CreateTable", R"({"TableName": "counters",
      "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}],
      "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}],
      "BillingMode": "PAY_PER_REQUEST"})");
  }
  // Counts on from `from`, which the counter must show.
  std::string CountOn(const std::string& token, int from = 0) {
    const std::string condition =
        from == 0 ? "attribute_not_exists(n)" : "n = :from";
    const std::string value =
        from == 0 ? ""
                  : R"(, ":from": {"N": ")" + std::to_string(from) + R"("})";
    return R"({"ClientRequestToken": ")" + token +
           R"(", "TransactItems": [{"Update": {"TableName": "counters",
      "Key": {"k": {"S": "a"}}, "UpdateExpression": "ADD n :one",
      "ConditionExpression": ")" +
           condition +
           R"(", "ExpressionAttributeValues": {":one": {"N": "1"})" + value +
           "}}}]}";
  }
  std::string Count() {
    return Ok("GetItem", R"({"TableName": "counters",
      "Key": {"k": {"S": "a"}}})")["Item"]["n"]["N"];
  }
  size_t Remembered() {
    return node_.broker.tables().Find(kRequestTokensTable)->item_count;
  }
};

TEST_F(RequestTokenTest, ARepeatedTransactionHappensOnce) {
  Ok("TransactWriteItems", CountOn("first"));
  Ok("TransactWriteItems", CountOn("first"));
  EXPECT_EQ(Count(), "1");
  EXPECT_EQ(Call("TransactWriteItems", CountOn("second")).type(),
            "TransactionCanceledException");
  // What was refused is not remembered.
  Ok("TransactWriteItems", CountOn("second", 1));
  EXPECT_EQ(Count(), "2");
  EXPECT_THAT(Error("TransactWriteItems", CountOn("first", 2)),
              StartsWith("IdempotentParameterMismatchException"));
}

// As when a client gives up waiting and asks another node.
TEST_F(RequestTokenTest, TwoAtOnceAreOne) {
  Ok("TransactWriteItems", CountOn("before"));
  node_.replicas.holding = true;
  const auto one = Begin("TransactWriteItems", CountOn("same", 1));
  const auto two = Begin("TransactWriteItems", CountOn("same", 1));
  node_.Settle();
  ASSERT_EQ(node_.replicas.held.size(), 2u);
  node_.replicas.holding = false;
  node_.replicas.CommitHeld();
  EXPECT_EQ(Take(one).status, 200);
  EXPECT_EQ(Take(two).status, 200);
  EXPECT_EQ(Count(), "2");
}

TEST_F(RequestTokenTest, TokensAreForgottenWhenOthersCome) {
  Ok("TransactWriteItems", CountOn("a"));
  Ok("TransactWriteItems", CountOn("b", 1));
  node_.clock.Advance(absl::Minutes(10));
  Ok("TransactWriteItems", CountOn("b", 1));
  EXPECT_EQ(Count(), "2");
  EXPECT_EQ(Remembered(), 2u);
  node_.clock.Advance(absl::Minutes(10));
  Ok("TransactWriteItems", CountOn("a", 2));
  EXPECT_EQ(Count(), "3");
  EXPECT_EQ(Remembered(), 1u);
}

TEST_F(RequestTokenTest, ClientsDoNotSeeTheTable) {
  Ok("TransactWriteItems", CountOn("a"));
  EXPECT_EQ(Ok("ListTables", "{}")["TableNames"],
            Json::parse(R"(["counters"])"));
  EXPECT_THAT(Error("Scan", R"({"TableName": "trireme.request-tokens"})"),
              HasSubstr("reserved for internal use"));
}

TEST_F(RequestTokenTest, ATokenHasALength) {
  EXPECT_THAT(Error("TransactWriteItems", CountOn("")),
              HasSubstr("'clientRequestToken'"));
  EXPECT_THAT(Error("TransactWriteItems", CountOn(std::string(37, 'x'))),
              HasSubstr("less than or equal to 36"));
  Ok("TransactWriteItems", CountOn(std::string(36, 'x')));
}

}  // namespace
}  // namespace trireme::dynamodb
