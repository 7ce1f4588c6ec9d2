#include <utility>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/writing/put_operations.h"

namespace trireme {
namespace {

void WritePutRecord(const PutResult& put, KinesisCall& /*call*/,
                    MessageWriter* writer) {
  WritePlace(put, writer);
  WriteEncryptionType(put.encrypted, writer);
}

// The record's error is that of the call.
Task<absl::StatusOr<PutResult>> PutOrFail(KinesisCall& call,
                                          PutRecordRequest request) {
  absl::StatusOr<PutResult> put = co_await call.broker().puts().PutRecord(
      std::move(request), call.context());
  if (put.ok() && !put->status.ok()) co_return put->status;
  co_return std::move(put);
}

Task<absl::Status> RunPutRecord(KinesisCall& call) {
  const MessageView in = call.input();
  PutRecordRequest request;
  request.stream = call.Stream();
  request.record = {in.Bytes("Data"), in.String("PartitionKey"),
                    in.String("ExplicitHashKey")};
  request.sequence_number_for_ordering = in.String("SequenceNumberForOrdering");
  request.dry_run = in.Boolean("DryRun");
  co_return co_await call.ReplyWith(PutOrFail(call, std::move(request)),
                                    WritePutRecord);
}

}  // namespace

KinesisOperation PutRecordOperation() {
  return {"PutRecord",
          OfStream({{"SequenceNumberForOrdering", SequenceNumberShape()},
                    {"PartitionKey", PartitionKeyShape()},
                    {"ExplicitHashKey", HashKeyShape()},
                    {"Data", BytesOfRecordShape()},
                    {"DryRun", Boolean()}}),
          RunPutRecord};
}

}  // namespace trireme
