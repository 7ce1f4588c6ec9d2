#include "server/streams/writing/batch_encryption.h"

#include <algorithm>
#include <atomic>
#include <cstddef>

#include "absl/synchronization/mutex.h"
#include "server/streams/writing/encoded_batches.h"
#include "storage/base/record.h"

namespace trireme {
namespace {

// Compressing this much takes far longer than waking another thread.
constexpr size_t kBytesPerHelper = 128U << 10;

// A reader expands a whole bundle, even if most of its records are duplicates.
constexpr size_t kEncryptedFrameBytesMax = 1U << 20;

bool HasFrame(const Encryption& encryption, const BatchToEncrypt& batch) {
  return encryption.takes_frames() && batch.sent != nullptr &&
         IsFrameWorthStoring(*batch.sent) &&
         batch.sent->record_bytes <= kEncryptedFrameBytesMax;
}

size_t HelpersFor(const Encryption& encryption,
                  std::span<const PutEntry> records,
                  std::span<const BatchToEncrypt> batches) {
  if (batches.size() < 2) return 0;
  size_t bytes = 0;
  for (const BatchToEncrypt& batch : batches) {
    if (HasFrame(encryption, batch)) continue;
    for (const uint32_t at : batch.records) bytes += records[at].data.size();
  }
  return std::min(bytes / kBytesPerHelper, batches.size() - 1);
}

}  // namespace

EncryptionWork EncryptBatches(const Encryption& encryption,
                              std::span<const PutEntry> records,
                              std::span<const BatchToEncrypt> batches,
                              Workers* workers) {
  std::atomic<size_t> next = 0;
  absl::Mutex mu;
  EncryptionWork work;
  const auto encrypt = [&] {
    RecordEncryptor encryptor(encryption);
    for (size_t i = next++; i < batches.size(); i = next++) {
      PutBatch& put = *batches[i].put;
      if (HasFrame(encryption, batches[i])) {
        encryptor.AddFrame(batches[i].sent->frame, batches[i].sent->records,
                           &put.batch);
      } else {
        for (const uint32_t at : batches[i].records)
          encryptor.Add(ViewOf(records[at].record()), &put.batch);
        encryptor.Finish(&put.batch);
      }
      put.unbundled_bytes = UnbundledBytes(put.batch);
    }
    const absl::MutexLock lock(&mu);
    work += encryptor.work();
  };
  const size_t helpers =
      workers == nullptr ? 0 : HelpersFor(encryption, records, batches);
  helpers == 0 ? encrypt() : workers->RunShared(helpers, encrypt);
  return work;
}

}  // namespace trireme
