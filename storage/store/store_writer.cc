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

// Of the write buffer, for the growing rows.
constexpr uint64_t kGrowingShare = 16;
constexpr size_t kKeptBatchBytesMax = 3U << 20;

void PutChange(const HeldRows::Change& row, rocksdb::WriteBatch& batch) {
  const rocksdb::Slice key = ToSlice(row.key.view());
  const rocksdb::Status status =
      row.value.has_value() ? batch.Put(key, *row.value) : batch.Delete(key);
  CHECK(status.ok(), status.ToString());
}

}  // namespace

StoreWriter::StoreWriter(rocksdb::DB* db, uint64_t write_buffer_bytes,
                         bool compresses)
    : db_(db),
      write_buffer_bytes_(write_buffer_bytes),
      compresses_(compresses),
      growing_(write_buffer_bytes / kGrowingShare),
      memtable_bytes_(write_buffer_bytes) {}

rocksdb::Status StoreWriter::Write(StoreChanges& changes) {
  if (TryHold(changes)) return rocksdb::Status::OK();
  absl::MutexLock db_lock(&db_mu_);
  absl::MutexLock lock(&mu_);
  if (changes.is_self_contained) {
    for (const HeldRows::Change& row : std::exchange(changes.rows, {})) {
      rows_.Forget(row.key);
      PutChange(row, changes.others);
    }
  } else if (changes.others.Count() > 0) {
    // A later block must not join a row that began before one of these.
    WriteWithBlocks(empty_, AllLogs());
  }
  Hold(changes);
  holds_ = MayHold(changes.others);
  // A group's rows in RocksDB are those of one moment, and never ahead of its
  // blocks.
  const bool has_tables = std::exchange(changes.others_have_tables, false);
  if (!holds_ || (has_tables && !changes.is_self_contained) || rows_.is_full())
    return WriteWithAll(changes.others);
  NoteHeld();
  if (changes.others.Count() > 0 || blocks_.is_full())
    return WriteWithBlocks(changes.others, std::nullopt);
  return failure_;
}

bool StoreWriter::TryHold(StoreChanges& changes) {
  absl::MutexLock lock(&mu_);
  if (!holds_ || changes.others.Count() > 0 || changes.is_self_contained ||
      rows_.is_full() || blocks_.is_full() || changes.blocks.is_full() ||
      !IsFarFromFlush(
          MemtableBytesMax(blocks_.count() + changes.blocks.count(),
                           blocks_.bytes() + changes.blocks.bytes())))
    return false;
  Hold(changes);
  NoteHeld();
  return true;
}

void StoreWriter::Hold(StoreChanges& changes) {
  for (HeldRows::Change& row : changes.rows) rows_.Add(std::move(row));
  changes.rows.clear();
  changes.blocks.MoveTo(blocks_);
}

// Not before a write that holds nothing: if RocksDB stalls that one, readers
// would wait for it.
void StoreWriter::NoteHeld() {
  lacks_rows_ = true;
  if (blocks_.count() > 0) lacks_blocks_ = true;
  blocks_are_due_ = blocks_.is_worth_a_write();
}

bool StoreWriter::MayHold(const rocksdb::WriteBatch& others) {
  if (may_hold_again_.exchange(false)) {
    // Behind two flushes writes wait, and readers would wait for what is held.
    uint64_t is_stopped = 1;
    db_->GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &is_stopped);
    holds_ = is_stopped == 0;
  }
  if (!holds_ || !failure_.ok()) return false;
  const uint64_t bytes = MemtableBytesMax(
      others.Count() + blocks_.count(), others.GetDataSize() + blocks_.bytes());
  if (IsFarFromFlush(bytes)) return true;
  uint64_t taken = 0;
  if (!db_->GetAggregatedIntProperty(
          rocksdb::DB::Properties::kCurSizeActiveMemTable, &taken))
    return false;
  memtable_bytes_ =
      taken + MemtableBytesMax(growing_.count(), growing_.bytes());
  return IsFarFromFlush(bytes);
}

bool StoreWriter::IsFarFromFlush(uint64_t bytes) const {
  // RocksDB flushes by itself when a memtable is within an eighth of its size.
  return memtable_bytes_ + bytes <= write_buffer_bytes_ / 4 * 3;
}

rocksdb::Status StoreWriter::HandOver(const Finishing& finishes) {
  if (!lacks_blocks_) return rocksdb::Status::OK();
  absl::MutexLock db_lock(&db_mu_);
  {
    absl::MutexLock lock(&mu_);
    TakeBlocks();
  }
  WriteTaken(empty_, finishes);
  absl::MutexLock lock(&mu_);
  return OnWritten();
}

rocksdb::Status StoreWriter::HandOverAll() {
  if (!lacks_rows_) return rocksdb::Status::OK();
  absl::MutexLock db_lock(&db_mu_);
  absl::MutexLock lock(&mu_);
  return WriteWithAll(empty_);
}

void StoreWriter::WithAll(
    absl::FunctionRef<void(const rocksdb::Status&)> look) {
  HandOverBlocks();  // Most of the work, while the applier continues.
  absl::MutexLock db_lock(&db_mu_);
  absl::MutexLock lock(&mu_);
  look(WriteWithAll(empty_));
}

rocksdb::Status StoreWriter::BeforeFlush() {
  HandOverBlocks();  // Most of the work, while the applier continues.
  absl::MutexLock db_lock(&db_mu_);
  absl::MutexLock lock(&mu_);
  holds_ = false;
  may_hold_again_ = false;
  return WriteWithAll(empty_);
}

rocksdb::Status StoreWriter::WriteWithAll(rocksdb::WriteBatch& batch) {
  for (const HeldRows::Change& row : rows_.TakeAll()) PutChange(row, batch);
  lacks_rows_ = !WriteWithBlocks(batch, AllLogs()).ok();
  return failure_;
}

rocksdb::Status StoreWriter::WriteWithBlocks(rocksdb::WriteBatch& batch,
                                             const Finishing& finishes) {
  if (batch.Count() > 0)
    memtable_bytes_ += MemtableBytesMax(batch.Count(), batch.GetDataSize());
  TakeBlocks();
  WriteTaken(batch, finishes);
  return OnWritten();
}

void StoreWriter::TakeBlocks() {
  memtable_bytes_ += MemtableBytesMax(blocks_.count(), blocks_.bytes());
  std::swap(blocks_, writing_);
  blocks_are_due_ = false;
}

void StoreWriter::WriteTaken(rocksdb::WriteBatch& batch,
                             const Finishing& finishes) {
  for (const HeldBlocks::Placed& placed : writing_.blocks())
    growing_.Add(placed, batch);
  writing_.Clear();
  if (const auto* const log = std::get_if<GrowingRows::Name>(&finishes))
    growing_.Finish(*log, batch);
  if (std::holds_alternative<AllLogs>(finishes)) growing_.FinishAll(batch);
  const size_t encrypted_bytes = growing_.TakeEncryptedBytes();
  if (failure_.ok() && batch.Count() > 0) {
    if (compresses_) compression_.Add(batch.Data(), encrypted_bytes);
    rocksdb::WriteOptions options;
    options.disableWAL = true;  // The segment log is the write-ahead log.
    failure_ = db_->Write(options, &batch);
  }
  // A batch keeps its memory, and few are so large.
  if (batch.GetDataSize() > kKeptBatchBytesMax) batch = rocksdb::WriteBatch();
  batch.Clear();
}

rocksdb::Status StoreWriter::OnWritten() {
  lacks_blocks_ = blocks_.count() > 0 || growing_.count() > 0 || !failure_.ok();
  if (!failure_.ok()) holds_ = false;
  return failure_;
}

}  // namespace trireme
