// A producer that sends any bytes as encoded records, compressed or not. The
// node rejects them, or else every reader can read what it stores.
#include <cstdint>
#include <string>

#include "client/record_views.h"
#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/record_headers.h"
#include "server/grpc/messages/record_messages.h"
#include "server/streams/writing/encoded_batches.h"
#include "server/streams/writing/put_checks.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::encoded_batch_fuzz {
namespace {

// Returns whether it has changed `bytes`.
bool MaybeDamage(Input& input, std::string* bytes) {
  if (bytes->empty() || input.Mostly(3)) return false;
  (*bytes)[input.Below(bytes->size())] = static_cast<char>(input.Byte());
  if (!input.Mostly(4)) bytes->resize(input.Below(bytes->size()));
  return true;
}

// Returns whether the batch is certain to be valid.
bool MakeBatch(Input& input, v1::RecordBatch* batch) {
  std::string records;
  const uint32_t count = 1 + input.Below(4);
  for (uint32_t i = 0; i < count; ++i) {
    std::string headers;
    for (uint64_t left = input.Below(3); left > 0; --left)
      CHECK(AddHeader({"name", input.Bytes(input.Below(4))}, &headers).ok());
    AppendPlainRecord({"key", std::string(input.Below(300), 'd'), headers},
                      &records);
  }
  bool is_damaged = MaybeDamage(input, &records);
  std::string room;
  std::string frame(
      Compressor(Compressor::Use::kEncryption).Compress(records, &room));
  if (!frame.empty() && input.Mostly(4)) {
    is_damaged |= MaybeDamage(input, &frame);
    batch->set_compression(v1::COMPRESSION_ZSTD);
    records = frame;
  }
  batch->set_shard_id("0");
  batch->set_encoded_records(records);
  batch->set_record_count(input.Mostly(8) ? count : input.Number());
  return !is_damaged && batch->record_count() == count;
}

absl::Status Accept(const v1::PutRecordsRequest& message) {
  ASSIGN_OR_RETURN(PutRecordsRequest request, FromMessage(message));
  RETURN_IF_ERROR(CheckPutRecordsShape(request));
  RETURN_IF_ERROR(OpenEncodedBatches(&request));
  const EncodedPutBatch& sent = request.encoded.at(0);
  const StoredBlock block{{.record_count = sent.record_count,
                           .batch = message.batches(0).encoded_records()},
                          !sent.frame.empty(),
                          sent.record_bytes};
  for (const ReadForm form : {ReadForm::kRecords, ReadForm::kBlocks}) {
    v1::GetRecordsResponse response;
    CHECK(response.ParseFromString(
        *EncodeForReaders(form, {}, block, nullptr).value().bytes));
    client::RecordViews views;
    CHECK(views.Assign(response).ok() && views.size() == sent.record_count);
    for (size_t i = 0; i < views.size(); ++i) {
      const PutEntry& entry = request.records[i];
      v1::Record record;
      views[i].CopyTo(&record);
      CHECK(record.partition_key() == entry.partition_key &&
            record.data() == entry.data &&
            EncodeHeaders(record.headers()).value() == entry.headers);
    }
  }
  return absl::OkStatus();
}

void Fuzz(const uint8_t* data, size_t size) {
  Input input(data, size);
  v1::PutRecordsRequest message;
  const bool is_valid = MakeBatch(input, message.add_batches());
  const absl::Status status = Accept(message);
  CHECK(status.ok() || (!is_valid && absl::IsInvalidArgument(status)),
        status.ToString());
}

const FuzzTarget kTarget("encoded_batch_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::encoded_batch_fuzz
