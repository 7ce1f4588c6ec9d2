#include "server/aws/dynamodb/table_access.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace trireme::dynamodb {
namespace {

struct AccessCase {
  const char* operation;
  const char* request;
  std::vector<std::string> accesses;  // Actions and tables.
};

TEST(TableAccessTest, IsWhatAwsAsksFor) {
  const AccessCase cases[] = {
      {"GetItem",
       R"({"TableName": "ttt", "Key": {}})",
       {"dynamodb:GetItem table/ttt"}},
      {"Query",
       R"({"TableName":
                       "arn:aws:dynamodb:us-east-1:000000000000:table/ttt"})",
       {"dynamodb:Query table/ttt"}},
      {"TagResource",
       R"({"ResourceArn":
                       "arn:aws:dynamodb:us-east-1:000000000000:table/ttt"})",
       {"dynamodb:TagResource table/ttt"}},
      {"BatchWriteItem",
       R"({"RequestItems": {"aaa": [], "bbb": []}})",
       {"dynamodb:BatchWriteItem table/aaa",
        "dynamodb:BatchWriteItem table/bbb"}},
      {"TransactWriteItems",
       R"({"TransactItems": [{"Put": {"TableName": "aaa"}},
                       {"Delete": {"TableName": "bbb"}},
                       {"ConditionCheck": {"TableName": "ccc"}}]})",
       {"dynamodb:PutItem table/aaa", "dynamodb:DeleteItem table/bbb",
        "dynamodb:ConditionCheckItem table/ccc"}},
      {"Query",
       R"({"TableName": "ttt", "IndexName": "owners"})",
       {"dynamodb:Query table/ttt/index/owners"}},
      // Fields that the operation does not read count for nothing.
      {"Scan",
       R"({"TableName": "theirs", "RequestItems": {"mine": []}})",
       {"dynamodb:Scan table/theirs"}},
      {"DeleteTable",
       R"({"TableName": "theirs", "IndexName": "mine"})",
       {"dynamodb:DeleteTable table/theirs"}},
      {"TagResource",
       R"({"TableName": "mine", "ResourceArn": "theirs"})",
       {"dynamodb:TagResource table/theirs"}},
      {"ListTables",
       R"({"TableName": "mine"})",
       {"dynamodb:ListTables table/*"}},
      {"GetItem", R"({"TableName": 7})", {"dynamodb:GetItem table/*"}},
      {"TransactWriteItems",
       R"({"TransactItems": [7, {"Put": 7}]})",
       {"dynamodb:TransactWriteItems table/*"}}};
  for (const AccessCase& asked : cases) {
    std::vector<std::string> found;
    for (const TableAccess& access : TableAccessesOf(
             DeclaredOperation(absl::StrCat("dynamodb:", asked.operation)),
             Json::parse(asked.request))) {
      found.push_back(
          absl::StrCat(access.operation->action, " table/", access.table,
                       access.index.empty() ? "" : "/index/", access.index));
    }
    EXPECT_EQ(found, asked.accesses) << asked.operation << asked.request;
  }
}

}  // namespace
}  // namespace trireme::dynamodb
