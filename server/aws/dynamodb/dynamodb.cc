#include "server/aws/dynamodb/dynamodb.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/dynamodb/calls.h"
#include "server/aws/dynamodb/expressions/json_fields.h"

namespace trireme::dynamodb {
namespace {

// Exactly one of the functions is there.
struct Call {
  absl::string_view operation;
  Replied (*read)(const TableReader&, const Json&) = nullptr;
  Task<absl::StatusOr<Answer>> (*write)(TableOperations*, const Json&,
                                        RequestContext) = nullptr;
};
constexpr Call kCalls[] = {
    {"BatchGetItem", BatchGetItem},
    {"BatchWriteItem", nullptr, BatchWriteItem},
    {"CreateTable", nullptr, CreateTable},
    {"DeleteItem", nullptr, DeleteItem},
    {"DeleteTable", nullptr, DeleteTable},
    {"DescribeContinuousBackups", DescribeContinuousBackups},
    {"DescribeTable", DescribeTable},
    {"DescribeTimeToLive", DescribeTimeToLive},
    {"GetItem", GetItem},
    {"ListTables", ListTables},
    {"ListTagsOfResource", ListTagsOfResource},
    {"PutItem", nullptr, PutItem},
    {"Query", Query},
    {"Scan", Scan},
    {"TagResource", nullptr, TagResource},
    {"TransactGetItems", TransactGetItems},
    {"TransactWriteItems", nullptr, TransactWriteItems},
    {"UntagResource", nullptr, UntagResource},
    {"UpdateContinuousBackups", UpdateContinuousBackups},
    {"UpdateItem", nullptr, UpdateItem},
    {"UpdateTable", nullptr, UpdateTable},
    {"UpdateTimeToLive", nullptr, UpdateTimeToLive},
};

const Call* FindCall(absl::string_view operation) {
  for (const Call& call : kCalls) {
    if (call.operation == operation) return &call;
  }
  return nullptr;
}

}  // namespace

bool DynamoDb::Has(absl::string_view operation) {
  return FindCall(operation) != nullptr;
}

Task<Answer> DynamoDb::Serve(absl::string_view operation, Json request,
                             RequestContext context) const {
  const Call* const call = FindCall(operation);
  if (call == nullptr) {
    co_return ErrorAnswer(
        Exception("UnknownOperationException",
                  absl::StrCat("unsupported DynamoDB operation '", operation,
                               "': Trireme serves only the subset of DynamoDB "
                               "that the Kinesis Client Library needs")));
  }
  if (call->write != nullptr) {
    absl::StatusOr<Answer> answer =
        co_await call->write(tables_, request, context);
    if (!answer.ok()) co_return ErrorAnswer(answer.status());
    co_return *std::move(answer);
  }
  const absl::Status fresh = co_await tables_->Refresh(context);
  if (!fresh.ok()) co_return ErrorAnswer(fresh);
  const Replied reply = call->read(TableReader(tables_), request);
  if (!reply.ok()) co_return ErrorAnswer(reply.status());
  co_return OkAnswer(*reply);
}

}  // namespace trireme::dynamodb
