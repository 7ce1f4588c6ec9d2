// The blocks that FakeTrireme sends to readers.
#ifndef TRIREME_TESTS_UNIT_CLIENT_FAKE_BLOCKS_H_
#define TRIREME_TESTS_UNIT_CLIENT_FAKE_BLOCKS_H_

#include <string>

#include "proto/common/records/batch_compression.h"
#include "proto/common/records/plain_record.h"
#include "proto/common/records/record_headers.h"
#include "trireme/v1/records.pb.h"

namespace trireme::testing {

// Each record has its own, because the fake's numbers do not differ by 2^80.
inline v1::RecordBlock BlockOfRecord(const v1::Record& record) {
  v1::RecordBlock block;
  block.set_first_sequence_number(record.sequence_number());
  const auto& time = record.approximate_arrival_timestamp();
  block.set_arrival_ms(time.seconds() * 1000 + time.nanos() / 1'000'000);
  block.set_record_count(1);
  AppendPlainRecord({record.partition_key(), record.data(),
                     EncodeHeaders(record.headers()).value()},
                    block.mutable_encoded_records());
  if (block.encoded_records().size() < kCompressedBatchBytesMin) return block;
  std::string room;
  const absl::string_view frame =
      Compressor().Compress(block.encoded_records(), &room);
  if (frame.empty()) return block;
  block.set_compression(v1::COMPRESSION_ZSTD);
  block.set_encoded_records(std::string(frame));
  return block;
}

}  // namespace trireme::testing

#endif  // TRIREME_TESTS_UNIT_CLIENT_FAKE_BLOCKS_H_
