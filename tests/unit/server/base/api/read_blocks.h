// Turns a read of either form into records, as a client does.
#ifndef TRIREME_TESTS_UNIT_SERVER_BASE_API_READ_BLOCKS_H_
#define TRIREME_TESTS_UNIT_SERVER_BASE_API_READ_BLOCKS_H_

#include <memory>
#include <string>

#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "server/base/api/record_encoding.h"
#include "storage/base/sequence_number.h"
#include "trireme/v1/records.pb.h"

namespace trireme {

inline v1::GetRecordsResponse ResponseWith(const RecordRun& run) {
  std::string bytes;
  for (const EncodedSpan& span : run.spans) bytes += std::string(span.bytes);
  v1::GetRecordsResponse response;
  CHECK(response.ParseFromString(bytes) && bytes.size() <= run.bytes);
  CHECK(response.records().empty() || response.blocks().empty());
  return response;
}

inline RecordRun InRecordForm(RecordRun run) {
  if (run.form == ReadForm::kRecords) return run;
  const v1::GetRecordsResponse response = ResponseWith(run);
  const uint32_t count = run.record_count;
  run = {.next = 0};
  for (const v1::RecordBlock& block : response.blocks()) {
    std::string batch = block.encoded_records();
    if (block.compression() == v1::COMPRESSION_ZSTD)
      CHECK(ExpandBatch(block.encoded_records(), &batch).ok());
    const SequenceNumber first =
        SequenceNumber::Parse(block.first_sequence_number()).value();
    const auto bytes = std::make_shared<const std::string>(
        EncodeRecords({first.shard, first.shard_created_s, first.counter,
                       block.arrival_ms()},
                      batch)
            .value());
    AppendToRun(
        {bytes, first.counter, block.record_count(), block.arrival_ms()},
        {UINT32_MAX, SIZE_MAX}, &run);
    CHECK(run.spans.back().bytes.size() == bytes->size(),
          "a block has other records than it says");
  }
  CHECK(run.record_count == count);
  return run;
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_BASE_API_READ_BLOCKS_H_
