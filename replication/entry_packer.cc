#include "replication/entry_packer.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/entry_payload.h"
#include "storage/base/record.h"

namespace trireme {
namespace {

void PackRecords(const EntryPacker::Bodies& bodies, int64_t stamp_ms,
                 BatchCompressor* compressor, PackedEntry* packed) {
  // The records of one shard keep the order in which they came.
  std::vector<std::tuple<ShardKey, uint32_t, uint32_t>> order;
  for (uint32_t i = 0; i < bodies.size(); ++i) {
    const std::vector<PutBatch>& puts = bodies[i]->puts;
    packed->parts[i].resize(puts.size());
    for (uint32_t j = 0; j < puts.size(); ++j)
      order.emplace_back(puts[j].shard, i, j);
  }
  std::sort(order.begin(), order.end());
  std::vector<ShardBatch> pieces;
  pieces.reserve(order.size());
  ProposalPart at;
  for (const auto& [shard, i, j] : order) {
    const PutBatch& put = bodies[i]->puts[j];
    if (!pieces.empty() && shard != pieces.back().shard) at = {at.batch + 1, 0};
    at.record_count = put.record_count;
    packed->parts[i][j] = at;
    at.position += put.record_count;
    pieces.push_back(
        {shard, put.record_count, put.batch, {}, put.expanded_bytes});
    if (put.stamp != nullptr) pieces.back().stamped.push_back({0, put.stamp});
  }
  packed->payload = EncodeRecordsPayload(stamp_ms, pieces, compressor);
}

void PackNow(const EntryPacker::Bodies& bodies, int64_t stamp_ms,
             BatchCompressor* compressor, PackedEntry* packed) {
  packed->parts.resize(bodies.size());
  if (bodies.front()->command.empty()) {
    PackRecords(bodies, stamp_ms, compressor, packed);
  } else {
    packed->payload = EncodeCommandPayload(stamp_ms, bodies.front()->command);
  }
  packed->crc = Crc32c(packed->payload);
  packed->is_done = true;
}

}  // namespace

EntryPacker::EntryPacker(PackingOptions options,
                         std::function<void()> on_packed)
    : options_(options), on_packed_(std::move(on_packed)) {
  const size_t workers =
      options_.workers == nullptr ? 0 : options_.workers->count();
  for (size_t i = 0; i <= workers; ++i)
    compressors_.emplace_back(options_.compressed_batch_bytes_min);
}

std::shared_ptr<PackedEntry> EntryPacker::Pack(Bodies bodies,
                                               int64_t stamp_ms) {
  auto packed = std::make_shared<PackedEntry>();
  if (!NeedsWorker(bodies)) {
    PackNow(bodies, stamp_ms,
            options_.compresses ? &compressors_.back() : nullptr, packed.get());
    return packed;
  }
  options_.workers->Submit(
      [this, bodies = std::move(bodies), stamp_ms, packed](size_t worker) {
        PackNow(bodies, stamp_ms, &compressors_[worker], packed.get());
        on_packed_();
      });
  return packed;
}

bool EntryPacker::NeedsWorker(const Bodies& bodies) const {
  if (!options_.compresses || options_.workers == nullptr) return false;
  size_t bytes = 0;
  for (const auto& body : bodies) {
    for (const PutBatch& put : body->puts) {
      if (put.is_compressed()) continue;
      if (BeginsSealed(put.batch)) break;  // So are the others of its stream.
      bytes += put.batch.size();
    }
  }
  return bytes >= options_.worker_bytes_min;
}

}  // namespace trireme
