// Blocks as a node sends them, some of them corrupt. The C++ library either
// rejects a response or gives exactly the records that its blocks have.
#include <cstdint>
#include <string>

#include "client/record_views.h"
#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/plain_record.h"
#include "proto/common/records/record_headers.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::record_views_fuzz {
namespace {

// Returns whether it has changed a byte.
bool MaybeCorrupt(Input& input, std::string* bytes) {
  if (input.Mostly(8)) return false;
  (*bytes)[input.Below(bytes->size())] = static_cast<char>(input.Byte());
  return true;
}

// Appends its records to `all`, and returns whether the block may be invalid.
bool FillBlock(Input& input, v1::RecordBlock* block, std::string* all) {
  std::string batch;
  block->set_record_count(static_cast<uint32_t>(1 + input.Below(4)));
  for (uint32_t i = 0; i < block->record_count(); ++i) {
    std::string headers;
    for (uint64_t count = input.Byte() % 3; count > 0; --count)
      CHECK(AddHeader({"h", input.Bytes(input.Byte() % 8)}, &headers).ok());
    const std::string key = input.Bytes(input.Byte() % 4);
    AppendPlainRecord({key, std::string(input.Byte(), 'x'), headers}, &batch);
  }
  bool is_changed = MaybeCorrupt(input, &batch);
  all->append(batch);
  std::string room;
  const absl::string_view frame = Compressor().Compress(batch, &room);
  if (!frame.empty() && input.Mostly(3)) {
    block->set_compression(v1::COMPRESSION_ZSTD);
    batch = std::string(frame);
    is_changed |= MaybeCorrupt(input, &batch);
  }
  block->set_encoded_records(batch);
  block->set_first_sequence_number(std::string(56, '4'));
  is_changed |= MaybeCorrupt(input, block->mutable_first_sequence_number());
  if (input.Mostly(16)) return is_changed;
  block->set_record_count(static_cast<uint32_t>(input.Number()));
  return true;
}

void Run(Input input) {
  v1::SubscribeToShardEvent event;
  std::string sent;
  bool is_changed = false;
  for (uint64_t i = input.Below(4); i > 0; --i)
    is_changed |= FillBlock(input, event.add_blocks(), &sent);
  client::RecordViews views;
  if (const absl::Status status = views.Assign(event); !status.ok()) {
    CHECK(is_changed && views.empty(), status.ToString());
    return;
  }
  std::string read;
  for (const client::RecordView& view : views) {
    std::string headers;
    for (const auto [name, value] : view.headers())
      CHECK(AddHeader({name, value}, &headers).ok());
    AppendPlainRecord({view.partition_key(), view.data(), headers}, &read);
    CHECK(view.sequence_number().size() == 56);
  }
  CHECK(read == sent);
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("record_views_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::record_views_fuzz
