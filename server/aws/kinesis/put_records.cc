#include <utility>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/writing/put_operations.h"

namespace trireme {
namespace {

// Room for what one record's answer takes.
constexpr size_t kPutResultBytes = 128;

void WritePutRecords(const PutRecordsResponse& response, KinesisCall& /*call*/,
                     MessageWriter* writer) {
  writer->Reserve(response.records.size() * kPutResultBytes);
  int64_t failed = 0;
  writer->Key("Records").BeginList();
  for (const PutResult& put : response.records) {
    if (!put.status.ok()) ++failed;
    writer->BeginMap();
    WritePlaceOrError(put, writer);
    writer->EndMap();
  }
  writer->EndList();
  writer->Key("FailedRecordCount").Integer(failed);
  WriteEncryptionType(response.encrypted, writer);
}

Task<absl::Status> RunPutRecords(KinesisCall& call) {
  const MessageView in = call.input();
  PutRecordsRequest request;
  request.stream = call.Stream();
  request.records = std::move(call.aws().scanned_records().entries);
  if (request.records.empty()) {
    for (const MessageView& record : in.Structures("Records")) {
      request.records.push_back({record.Bytes("Data"),
                                 record.String("PartitionKey"),
                                 record.String("ExplicitHashKey")});
    }
  }
  request.dry_run = in.Boolean("DryRun");
  co_return co_await call.ReplyWith(
      call.broker().puts().PutRecords(std::move(request), call.context()),
      WritePutRecords);
}

}  // namespace

KinesisOperation PutRecordsOperation() {
  return {"PutRecords",
          OfStream({{"Records", List(Structure({
                                         {"PartitionKey", PartitionKeyShape()},
                                         {"ExplicitHashKey", HashKeyShape()},
                                         {"Data", BytesOfRecordShape()},
                                     }))
                                    .Required()
                                    .Length(1, kPutRecordsMax)},
                    {"DryRun", Boolean()}}),
          RunPutRecords};
}

}  // namespace trireme
