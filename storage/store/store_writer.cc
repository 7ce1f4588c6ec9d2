#include "storage/store/store_writer.h"

#include <utility>

#include "proto/common/check.h"
#include "storage/store/slices.h"

namespace trireme {
namespace {

// Generous: with the nodes of the skip list, hints, and what arenas waste.
uint64_t MemtableBytesMax(uint64_t rows, uint64_t bytes) {
  return 1024 * rows + 2 * bytes;
}

}  // namespace

StoreWriter::StoreWriter(rocksdb::DB* db, uint64_t write_buffer_bytes,
                         bool compresses)
    : db_(db),
      write_buffer_bytes_(write_buffer_bytes),
      compresses_(compresses),
      memtable_bytes_(write_buffer_bytes) {}

rocksdb::Status StoreWriter::Write(StoreChanges& changes) {
  absl::MutexLock lock(&mu_);
  // They may be of the key of a block that is held.
  if (changes.others.Count() > 0) WriteWithBlocks(empty_);
  for (HeldRows::Change& row : changes.rows) rows_.Add(std::move(row));
  changes.rows.clear();
  changes.blocks.MoveTo(blocks_);
  holds_ = MayHold(changes.others);
  // The tables that RocksDB has are always those of one moment.
  const bool has_tables = std::exchange(changes.others_have_tables, false);
  if (!holds_ || has_tables || rows_.is_full())
    return WriteWithAll(changes.others);
  lacks_rows_ = true;
  if (changes.others.Count() > 0 || blocks_.is_full())
    return WriteWithBlocks(changes.others);
  if (blocks_.count() > 0) lacks_blocks_ = true;
  blocks_are_due_ = blocks_.is_worth_a_write();
  return failure_;
}

bool StoreWriter::MayHold(const rocksdb::WriteBatch& others) {
  if (may_hold_again_.exchange(false)) {
    // Behind two flushes writes wait, and readers would wait for what is held.
    uint64_t is_stopped = 1;
    db_->GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &is_stopped);
    holds_ = is_stopped == 0;
  }
  return holds_ && IsFarFromFlush(MemtableBytesMax(
                       others.Count() + blocks_.count(),
                       others.GetDataSize() + blocks_.bytes()));
}

bool StoreWriter::IsFarFromFlush(uint64_t bytes) {
  // RocksDB flushes by itself when a memtable is within an eighth of its size.
  const uint64_t bytes_max = write_buffer_bytes_ / 4 * 3;
  if (memtable_bytes_ + bytes <= bytes_max) return true;
  uint64_t taken = 0;
  if (!db_->GetAggregatedIntProperty(
          rocksdb::DB::Properties::kCurSizeActiveMemTable, &taken))
    return false;
  memtable_bytes_ = taken;
  return taken + bytes <= bytes_max;
}

rocksdb::Status StoreWriter::HandOverBlocks() {
  if (!lacks_blocks_) return rocksdb::Status::OK();
  absl::MutexLock lock(&mu_);
  return WriteWithBlocks(empty_);
}

rocksdb::Status StoreWriter::HandOverAll() {
  if (!lacks_rows_) return rocksdb::Status::OK();
  absl::MutexLock lock(&mu_);
  return WriteWithAll(empty_);
}

void StoreWriter::WithAll(
    absl::FunctionRef<void(const rocksdb::Status&)> look) {
  absl::MutexLock lock(&mu_);
  look(WriteWithAll(empty_));
}

rocksdb::Status StoreWriter::BeforeFlush() {
  absl::MutexLock lock(&mu_);
  holds_ = false;
  may_hold_again_ = false;
  return WriteWithAll(empty_);
}

rocksdb::Status StoreWriter::WriteWithAll(rocksdb::WriteBatch& batch) {
  for (const HeldRows::Change& row : rows_.TakeAll()) {
    const rocksdb::Slice key = ToSlice(row.key.view());
    const rocksdb::Status status =
        row.value.has_value() ? batch.Put(key, *row.value) : batch.Delete(key);
    CHECK(status.ok(), status.ToString());
  }
  lacks_rows_ = !WriteWithBlocks(batch).ok();
  return failure_;
}

rocksdb::Status StoreWriter::WriteWithBlocks(rocksdb::WriteBatch& batch) {
  blocks_.MoveTo(batch);
  blocks_are_due_ = false;
  if (failure_.ok() && batch.Count() > 0) {
    memtable_bytes_ += MemtableBytesMax(batch.Count(), batch.GetDataSize());
    if (compresses_) compression_.Add(batch.Data());
    rocksdb::WriteOptions options;
    options.disableWAL = true;  // The segment log is the write-ahead log.
    failure_ = db_->Write(options, &batch);
  }
  batch.Clear();
  lacks_blocks_ = !failure_.ok();
  return failure_;
}

}  // namespace trireme
