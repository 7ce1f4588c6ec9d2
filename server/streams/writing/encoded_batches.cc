#include "server/streams/writing/encoded_batches.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/text/quantity.h"
#include "proto/common/text/utf8.h"
#include "server/streams/writing/put_checks.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::Status MalformedBatch(const EncodedPutBatch& batch,
                            absl::string_view why) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the encoded batch of ",
                                Quantity(batch.record_count, "record"),
                                " that begins with record ", batch.first + 1,
                                " of the request is malformed: ", why));
}

absl::Status ExpandFrame(EncodedPutBatch* batch, PutBuffers* buffers) {
  std::shared_ptr<char[]> buffer =
      std::make_unique_for_overwrite<char[]>(batch->record_bytes);
  const absl::Status expanded =
      ExpandBatch(batch->frame, {buffer.get(), batch->record_bytes});
  if (!expanded.ok()) return MalformedBatch(*batch, expanded.message());
  batch->records = {buffer.get(), batch->record_bytes};
  buffers->push_back(std::move(buffer));
  return absl::OkStatus();
}

absl::Status FillEntries(const EncodedPutBatch& batch,
                         std::span<PutEntry> entries) {
  absl::string_view rest = batch.records;
  for (size_t i = 0; i < entries.size(); ++i) {
    PlainRecord record;
    if (!TakePlainRecord(&rest, &record)) {
      return MalformedBatch(
          batch, absl::StrCat("its record ", i + 1,
                              " is missing, cut off, or has unknown flags"));
    }
    if (!IsUtf8(record.partition_key)) {
      return MalformedBatch(
          batch, absl::StrCat("the partition key of its record ", i + 1,
                              " is not valid UTF-8"));
    }
    entries[i].partition_key = record.partition_key;
    entries[i].data = record.data;
    entries[i].headers = record.headers;
  }
  if (rest.empty()) return absl::OkStatus();
  return MalformedBatch(batch, absl::StrCat("its last record is followed by ",
                                            Quantity(rest.size(), "byte")));
}

}  // namespace

uint64_t EncodedBytesOf(const PutRecordsRequest& request) {
  uint64_t bytes = 0;
  size_t next = 0;
  const auto add_entries_before = [&](size_t end) {
    for (; next < end; ++next)
      bytes +=
          kRecordHeaderBytes + request.records[next].record().content_bytes();
  };
  for (const EncodedPutBatch& batch : request.encoded) {
    add_entries_before(batch.first);
    bytes += batch.record_bytes;
    next += batch.record_count;
  }
  add_entries_before(request.records.size());
  return bytes;
}

absl::Status OpenEncodedBatches(PutRecordsRequest* request) {
  if (request->encoded.empty()) return absl::OkStatus();
  for (EncodedPutBatch& batch : request->encoded) {
    if (!batch.frame.empty())
      RETURN_IF_ERROR(ExpandFrame(&batch, &request->buffers));
    RETURN_IF_ERROR(FillEntries(
        batch,
        std::span(request->records).subspan(batch.first, batch.record_count)));
  }
  return CheckRecordShapes(request->records);
}

const EncodedPutBatch* FindEncodedBatch(const PutRecordsRequest& request,
                                        std::span<const uint32_t> records) {
  const auto batch = std::ranges::lower_bound(request.encoded, records.front(),
                                              {}, &EncodedPutBatch::first);
  const bool is_found = batch != request.encoded.end() &&
                        batch->first == records.front() &&
                        batch->record_count == records.size() &&
                        records.back() - records.front() + 1 == records.size();
  return is_found ? &*batch : nullptr;
}

// A small batch compresses better together with its neighbors.
bool IsFrameWorthStoring(const EncodedPutBatch& batch) {
  return !batch.frame.empty() && batch.frame.size() < batch.record_bytes &&
         batch.record_bytes >= kCompressedBatchBytesMin;
}

}  // namespace trireme
