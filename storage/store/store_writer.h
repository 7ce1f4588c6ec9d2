// StoreWriter is the one way from a Store into RocksDB. What it is given it may
// hold for a while: rows that the next entry replaces (HeldRows), and blocks
// until their producers are answered (HeldBlocks) and then until they fill a
// row (GrowingRows). Nobody can tell: a reader first has it hand over what the
// reader may look for, and a flush finds whole batches
// (docs/internals/storage-format.md#buffered-rows).
//
// While one thread copies blocks into RocksDB, another can add new ones.
//
// Owned by the Store; thread-safe. After a write that fails all others do.
#ifndef TRIREME_STORAGE_STORE_STORE_WRITER_H_
#define TRIREME_STORAGE_STORE_STORE_WRITER_H_

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "storage/store/flush_compression.h"
#include "storage/store/growing_rows.h"
#include "storage/store/held_blocks.h"
#include "storage/store/held_rows.h"

namespace trireme {

// What a Store::Batch consists of.
struct StoreChanges {
  std::vector<HeldRows::Change> rows;
  HeldBlocks blocks;
  rocksdb::WriteBatch others;
  bool others_have_tables = false;
  bool is_self_contained = false;  // See Store::Batch::MarkSelfContained.
};

class StoreWriter {
 public:
  // `db` must outlive this; the other arguments are those of StoreOptions.
  StoreWriter(rocksdb::DB* db, uint64_t write_buffer_bytes, bool compresses);

  // Leaves `changes` empty.
  rocksdb::Status Write(StoreChanges& changes);
  bool BlocksAreDue() const { return blocks_are_due_; }

  // Copies the held blocks out of their entries.
  rocksdb::Status CopyBlocks() { return HandOver(/*finishes=*/std::nullopt); }
  // Afterwards RocksDB has, of each Write that has returned, the blocks of one
  // log, or all blocks, or everything. While nothing of that is held they do
  // not wait for a writer whom the disk holds up.
  rocksdb::Status HandOverLog(const GrowingRows::Name& log) {
    return HandOver(log);
  }
  rocksdb::Status HandOverBlocks() { return HandOver(AllLogs()); }
  rocksdb::Status HandOverAll();
  // Hands over all, and calls `look` before anything else is written.
  void WithAll(absl::FunctionRef<void(const rocksdb::Status&)> look);

  // Hands over all, and holds nothing until the flush has taken its memtables.
  rocksdb::Status BeforeFlush();
  // Takes no lock: a writer may be waiting for the flush.
  void OnMemtablesTaken() { may_hold_again_ = true; }
  // It has seen everything that was handed over, if the store compresses.
  FlushCompression& compression() { return compression_; }

 private:
  // The growing rows that a write finishes, besides those that are full.
  struct AllLogs {};
  using Finishing = std::variant<std::nullopt_t, GrowingRows::Name, AllLogs>;

  rocksdb::Status HandOver(const Finishing& finishes) ABSL_LOCKS_EXCLUDED(mu_);
  // False, with `changes` untouched, unless they can be held without RocksDB.
  bool TryHold(StoreChanges& changes) ABSL_LOCKS_EXCLUDED(mu_);
  void Hold(StoreChanges& changes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteHeld() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool MayHold(const rocksdb::WriteBatch& others)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(db_mu_, mu_);
  // Whether RocksDB begins no flush when its memtables grow by so much.
  bool IsFarFromFlush(uint64_t bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Both write `batch` and leave it empty. The first adds all that is held.
  rocksdb::Status WriteWithAll(rocksdb::WriteBatch& batch)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(db_mu_, mu_);
  rocksdb::Status WriteWithBlocks(rocksdb::WriteBatch& batch,
                                  const Finishing& finishes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(db_mu_, mu_);
  // Moves the held blocks to `writing_`.
  void TakeBlocks() ABSL_EXCLUSIVE_LOCKS_REQUIRED(db_mu_, mu_);
  // Adds those to the growing rows, and writes the finished ones with `batch`.
  void WriteTaken(rocksdb::WriteBatch& batch, const Finishing& finishes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(db_mu_);
  rocksdb::Status OnWritten() ABSL_EXCLUSIVE_LOCKS_REQUIRED(db_mu_, mu_);

  // Set at construction.
  rocksdb::DB* const db_;
  const uint64_t write_buffer_bytes_;
  const bool compresses_;

  FlushCompression compression_;
  std::atomic<bool> may_hold_again_ = false;
  // Changed under mu_.
  std::atomic<bool> lacks_rows_ = false;
  std::atomic<bool> lacks_blocks_ = false;
  std::atomic<bool> blocks_are_due_ = false;

  // Held during each write to RocksDB, and taken before mu_.
  absl::Mutex db_mu_;
  HeldBlocks writing_ ABSL_GUARDED_BY(db_mu_);
  GrowingRows growing_ ABSL_GUARDED_BY(db_mu_);
  rocksdb::WriteBatch empty_ ABSL_GUARDED_BY(db_mu_);  // Kept for its memory.
  rocksdb::Status failure_ ABSL_GUARDED_BY(db_mu_);

  absl::Mutex mu_;
  HeldRows rows_ ABSL_GUARDED_BY(mu_);
  HeldBlocks blocks_ ABSL_GUARDED_BY(mu_);
  // False while a flush may begin, and after a failure.
  bool holds_ ABSL_GUARDED_BY(mu_) = true;
  // What the memtables that are being filled take, at most.
  uint64_t memtable_bytes_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_STORE_WRITER_H_
