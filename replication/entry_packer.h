// EntryPacker joins proposals into the payload of a log entry. It passes those
// with much to compress to workers, because the event loop has one core for all
// groups (docs/internals/write-path.md#5-propose-and-replicate).
//
// Owned by the GroupLoop, for its turns.
#ifndef TRIREME_REPLICATION_ENTRY_PACKER_H_
#define TRIREME_REPLICATION_ENTRY_PACKER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "proto/common/records/batch_compression.h"
#include "replication/applier.h"
#include "replication/proposal.h"
#include "replication/workers.h"

namespace trireme {

struct PackedEntry {
  std::string payload;
  uint32_t crc = 0;
  std::vector<std::vector<ProposalPart>> parts;  // By proposal.
  // Until then, only the packer may use the other fields.
  std::atomic<bool> is_done = false;
};

struct PackingOptions {
  bool compresses = false;
  size_t compressed_batch_bytes_min = kCompressedBatchBytesMin;
  // They get the entries with this many bytes to compress, and must stop before
  // the packer is destroyed. Null: the caller packs all entries.
  Workers* workers = nullptr;
  size_t worker_bytes_min = 64U << 10;
};

class EntryPacker {
 public:
  using Bodies = std::vector<std::shared_ptr<const ProposalBody>>;

  // A worker calls `on_packed` after each of its entries.
  explicit EntryPacker(PackingOptions options = {},
                       std::function<void()> on_packed = nullptr);

  // `bodies` are records, or one command.
  std::shared_ptr<PackedEntry> Pack(Bodies bodies, int64_t stamp_ms);
  // How many entries of one group keep the workers busy.
  size_t width() const { return compressors_.size(); }

 private:
  bool NeedsWorker(const Bodies& bodies) const;

  const PackingOptions options_;
  const std::function<void()> on_packed_;
  // One for each worker, and the last one for the caller.
  std::vector<BatchCompressor> compressors_;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_ENTRY_PACKER_H_
