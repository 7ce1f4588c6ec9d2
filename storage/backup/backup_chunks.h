// The objects of a backup: chunks of a replication group's state, each after
// its size (docs/internals/storage-format.md#backups).
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_CHUNKS_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_CHUNKS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/common/crypto/sha256.h"
#include "storage/backup/backup_index.h"
#include "storage/objects/object_store.h"

namespace trireme {

// Writes such an object, and what the index says of it.
class ChunkWriter {
 public:
  explicit ChunkWriter(std::unique_ptr<ObjectWriter> object)
      : object_(std::move(object)) {}

  absl::Status Add(absl::string_view chunk);
  // Fills `bytes` and `sha256`.
  absl::Status Finish(BackupPart* part);

 private:
  absl::Status Write(absl::string_view bytes);

  const std::unique_ptr<ObjectWriter> object_;
  Sha256Sum sum_;
  uint64_t bytes_ = 0;
};

using TakeChunk = absl::FunctionRef<absl::Status(absl::string_view chunk)>;

// Gives the chunks of the object `name` to `take`, whose errors end it.
// DataLoss, which names the object, when it is missing or differs from `part`.
absl::Status ReadChunks(ObjectStore& store, const std::string& name,
                        const BackupPart& part, TakeChunk take);

absl::Status DamagedObjectError(const ObjectStore& store,
                                const std::string& name, absl::string_view how);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_CHUNKS_H_
