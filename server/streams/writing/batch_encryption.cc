#include "server/streams/writing/batch_encryption.h"

#include <algorithm>
#include <atomic>
#include <cstddef>

#include "absl/synchronization/mutex.h"
#include "storage/base/record.h"

namespace trireme {
namespace {

// Compressing this much takes far longer than waking another thread.
constexpr size_t kBytesPerHelper = 128U << 10;

size_t HelpersFor(std::span<const PutEntry> records,
                  std::span<const BatchToEncrypt> batches) {
  if (batches.size() < 2) return 0;
  size_t bytes = 0;
  for (const PutEntry& record : records) bytes += record.data.size();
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
      for (const uint32_t at : batches[i].records)
        encryptor.Add({records[at].partition_key, records[at].data},
                      &put.batch);
      encryptor.Finish(&put.batch);
      put.unbundled_bytes = UnbundledBytes(put.batch);
    }
    const absl::MutexLock lock(&mu);
    work += encryptor.work();
  };
  const size_t helpers = workers == nullptr ? 0 : HelpersFor(records, batches);
  helpers == 0 ? encrypt() : workers->RunShared(helpers, encrypt);
  return work;
}

}  // namespace trireme
