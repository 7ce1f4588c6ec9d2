#include "server/aws/dynamodb/dynamodb.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/dynamodb/calls.h"
#include "server/aws/dynamodb/expressions/json_fields.h"

namespace trireme::dynamodb {
namespace {

// KCL's own is 60 s, those of the SDKs mostly more than this.
constexpr absl::Duration kCallTimeout = absl::Seconds(10);

// Exactly one of the functions is there.
struct Call {
  absl::string_view operation;
  Replied (*read)(const TableReader&, const Json&) = nullptr;
  void (*write)(TableOperations*, const Json&, absl::Duration,
                AnswerDone) = nullptr;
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

void DynamoDb::Serve(absl::string_view operation, Json request, Done done) {
  const Call* const call = FindCall(operation);
  if (call == nullptr) {
    return done(ErrorAnswer(
        Exception("UnknownOperationException",
                  absl::StrCat("unsupported DynamoDB operation '", operation,
                               "': Trireme serves only the subset of DynamoDB "
                               "that the Kinesis Client Library needs"))));
  }
  if (call->write != nullptr) {
    return call->write(tables_, request, kCallTimeout, std::move(done));
  }
  tables_->Refresh(
      kCallTimeout, [tables = tables_, call, request = std::move(request),
                     done = std::move(done)](absl::Status status) mutable {
        if (!status.ok()) return done(ErrorAnswer(status));
        const Replied reply = call->read(TableReader(tables), request);
        done(reply.ok() ? OkAnswer(*reply) : ErrorAnswer(reply.status()));
      });
}

}  // namespace trireme::dynamodb
