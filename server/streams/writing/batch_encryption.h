// Fills the batches of a put to an encrypted stream
// (docs/internals/write-path.md#3-validate-route-and-encode).
#ifndef TRIREME_SERVER_STREAMS_WRITING_BATCH_ENCRYPTION_H_
#define TRIREME_SERVER_STREAMS_WRITING_BATCH_ENCRYPTION_H_

#include <cstdint>
#include <span>

#include "replication/proposal.h"
#include "replication/workers.h"
#include "server/base/api/api.h"
#include "server/base/encryption/record_encryption.h"

namespace trireme {

struct BatchToEncrypt {
  std::span<const uint32_t> records;  // Their indexes in the put.
  PutBatch* put = nullptr;
  const EncodedPutBatch* sent = nullptr;  // See FindEncodedBatch.
};

// The idle ones of `workers` help with a large put. It may be null.
EncryptionWork EncryptBatches(const Encryption& encryption,
                              std::span<const PutEntry> records,
                              std::span<const BatchToEncrypt> batches,
                              Workers* workers);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_BATCH_ENCRYPTION_H_
