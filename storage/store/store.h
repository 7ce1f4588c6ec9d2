// Store is one node's RocksDB, reduced to what Trireme needs: column families,
// atomic batches without a write-ahead log, ordered reading, snapshots, and
// one flush of everything at one moment. No other room includes RocksDB.
//
// Thread-safe. What was written before a Flush() survives a crash of the
// machine, all families together; what came later is gone as a whole or there
// as a whole up to some batch (atomic flush), never in parts.
//
// A full disk is not an error: what must write waits, reads and Write() go on
// in memory. kDiskFull is only said by what the caller can do without for now.
#ifndef TRIREME_STORAGE_STORE_STORE_H_
#define TRIREME_STORAGE_STORE_STORE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/monotonic_event.h"
#include "storage/store/block.h"
#include "storage/store/block_index.h"
#include "storage/store/block_sizes.h"
#include "storage/store/held_blocks.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class Snapshot;
class Env;
class FileSystem;
class TableFactory;
}  // namespace rocksdb

namespace trireme {

class BlockIterator;
class DeadBlockFilters;
class FolderLimit;
class LogHorizons;
struct StoreChanges;
class StoreFiles;
class StoreWriter;

struct StoreOptions {
  // A family's unflushed bytes that make RocksDB flush by itself, and at twice
  // of which writers wait. The owner is expected to Flush() well before.
  uint64_t write_buffer_bytes = 192u << 20;
  uint64_t cache_bytes = 64u << 20;
  // Whether the files of time partitions are compressed with zstd.
  bool compresses = true;
  // Whether it sets disk space aside, so that it can work on a full disk.
  bool reserves_space = true;
  // For a salvage: a table file that cannot be opened fails only its readers.
  bool opens_corrupt_files = false;
  // What the store's files must fit in beside others. Null: the disk.
  std::shared_ptr<FolderLimit> folder_limit;
  // Asked while Open waits for space on a full disk; once true, Open fails.
  std::function<bool()> stop_opening;
  // Where RocksDB keeps its files. Null: on the real disk, with direct I/O and
  // a space reserve.
  std::shared_ptr<rocksdb::FileSystem> file_system;
};

// One of the files of a time partition.
struct TableFile {
  std::string name;
  int level = 0;  // Only earlier releases wrote to the levels above 0.
  uint64_t bytes = 0;
  bool is_compressed = false;
  std::optional<BlockIndex> index;
};

class Store {
 public:
  // A column family. Readers that hold one may go on after it was dropped.
  class Family {
   public:
    Family(std::shared_ptr<rocksdb::DB> db, rocksdb::ColumnFamilyHandle* handle,
           std::string name);
    ~Family();
    Family(const Family&) = delete;
    const std::string& name() const { return name_; }

   private:
    friend class Store;
    const std::shared_ptr<rocksdb::DB> db_;
    rocksdb::ColumnFamilyHandle* const handle_;
    const std::string name_;
  };
  using FamilyRef = std::shared_ptr<const Family>;

  // Writes that happen together. Not thread-safe; Clear() keeps its memory.
  class Batch {
   public:
    Batch();
    ~Batch();
    void Put(const Family& family, absl::string_view key,
             absl::string_view value);
    // Of a key that has no row by now, which is cheaper to delete soon.
    void PutNew(const Family& family, absl::string_view key, std::string value);
    // Not of the tables. It comes after all blocks that its log has there.
    void PutBlock(const Family& family, HeldBlocks::Block block);
    // In a partition, it deletes all blocks of the row that has this key.
    void Delete(const Family& family, absl::string_view key);
    // Says that it has only rows of the tables, and that no other rows or
    // blocks belong to them. It may then be written ahead of earlier batches.
    void MarkSelfContained();
    void Clear();
    // Of keys and values, since it was cleared.
    size_t bytes() const { return bytes_; }

   private:
    friend class Store;
    const std::unique_ptr<StoreChanges> changes_;
    size_t bytes_ = 0;
  };

  // The store as it was at one moment.
  class Snapshot {
   public:
    Snapshot(std::shared_ptr<rocksdb::DB> db, absl::Status failure);
    ~Snapshot();
    Snapshot(const Snapshot&) = delete;

   private:
    friend class Store;
    const std::shared_ptr<rocksdb::DB> db_;
    const rocksdb::Snapshot* const snapshot_;
    const absl::Status failure_;  // Why it lacks rows: its iterators say so.
  };

  // Keys of one family in order, below an upper bound. Not thread-safe. Views
  // last until the next move.
  class Iterator {
   public:
    ~Iterator();
    void Seek(absl::string_view key);
    // To the last key at or before `key`.
    void SeekForPrev(absl::string_view key);
    void Next();
    // False at the end and on an error: ask status() then.
    bool Valid() const;
    absl::string_view key() const;
    absl::string_view value() const;
    absl::Status status() const;

   private:
    friend class Store;
    struct Bounds;
    Iterator(FamilyRef family, std::unique_ptr<Bounds> bounds,
             std::unique_ptr<BlockIterator> iterator);

    const FamilyRef family_;  // Keeps the files of a dropped family.
    const std::unique_ptr<Bounds> bounds_;
    const std::unique_ptr<BlockIterator> iterator_;
  };

  // Flushes leave the disk to the segment log as far as they can (FlushPace),
  // but not while one of these lives.
  class Hurry {
   public:
    explicit Hurry(Store& store);
    ~Hurry();
    Hurry(const Hurry&) = delete;

   private:
    StoreFiles& files_;
  };

  // Opens or creates the store in `directory`. DataLoss, with what to do,
  // when its files are damaged or missing.
  static absl::StatusOr<std::unique_ptr<Store>> Open(
      const std::string& directory, const StoreOptions& options);
  ~Store();

  // The family of small tables, compacted as RocksDB usually does.
  const FamilyRef& tables() const { return tables_; }
  // All other families, by name. Those are written in ascending time and
  // dropped as a whole, and RocksDB never compacts them on its own.
  std::vector<FamilyRef> families() const;

  // Both write RocksDB's manifest and take milliseconds. On a full disk
  // CreateFamily does nothing (kDiskFull): it leaves what a DropFamily needs.
  // Before that one CheckSpace tells.
  absl::Status CheckSpace() const;
  absl::StatusOr<FamilyRef> CreateFamily(const std::string& name);
  // Promises that nothing is written to the family any more: once flushed, it
  // is no part of later flushes, and dropping it returns its space even while
  // one of those waits for space.
  // `is_flushed` says that it has no rows in memory.
  void Seal(const Family& family, bool is_flushed = false);
  // True once a sealed family's files have all of its rows.
  bool IsFinal(const Family& family) const;
  absl::Status DropFamily(const FamilyRef& family);

  // One thread at a time may call these two. The files of level 0 come oldest
  // first.
  absl::StatusOr<std::vector<TableFile>> FilesOf(const Family& family) const;
  // Atomically replaces neighboring files of one level with one that has only
  // their live blocks, or with none. Snapshots lose the dead blocks, too. The
  // caller makes sure that the result fits: it cannot be interrupted.
  absl::Status Rewrite(const Family& family, std::span<const TableFile> files,
                       const LogHorizons& horizons, uint64_t output_bytes_max);
  // Merges the files of the tables, so that they keep no deleted or replaced
  // row. False if RocksDB is compacting some of them.
  absl::StatusOr<bool> MergeTables();
  // The size of the largest result that fits even on a full disk.
  uint64_t reserve_for_rewrites() const;
  bool HasSnapshots() const;
  // Shrinks the cache by this much memory that its owner needs for indexes,
  // down to a quarter of its size.
  void ChargeCache(uint64_t bytes);

  // The batch is to be cleared before it is written again.
  absl::Status Write(Batch* batch);
  // Write leaves the copying of blocks to the next reader, or to a later Write.
  // Another thread can do it for them when it is due.
  bool BlocksAreDue() const;
  absl::Status WriteBlocks();
  absl::StatusOr<std::optional<std::string>> Get(const Family& family,
                                                 absl::string_view key) const;
  // Gives `take` the key and value of each row of the tables with this prefix.
  absl::Status ForEachRow(
      const Key& prefix,
      absl::FunctionRef<absl::Status(absl::string_view, absl::string_view)>
          take) const;
  // `snapshot`, if any, must outlive the iterator.
  std::unique_ptr<Iterator> NewIterator(
      FamilyRef family, absl::string_view upper_bound,
      const Snapshot* snapshot = nullptr) const;
  // The same for the blocks of one log, which is cheaper for writers. It must
  // not be moved to the key of another log.
  std::unique_ptr<Iterator> NewLogIterator(FamilyRef family,
                                           const LogPlace& log) const;
  // The same for rows of the tables that are never buffered (HeldRows). It does
  // not make the writer give up the others.
  std::unique_ptr<Iterator> NewUnbufferedIterator(
      absl::string_view upper_bound) const;
  // The same for who reads much, and once: the cache is left to others.
  std::unique_ptr<Iterator> NewScan(FamilyRef family,
                                    absl::string_view upper_bound,
                                    const Snapshot* snapshot) const;
  // Reads only the rows that are not flushed yet, and never the disk.
  std::unique_ptr<Iterator> NewUnflushedScan(FamilyRef family) const;
  std::unique_ptr<Snapshot> NewSnapshot() const;
  // Gives a log's blocks to `take`, in order, and skips the corrupt ones. It
  // opens every file, and nothing may write or flush meanwhile.
  absl::Status ReadIntactBlocks(
      BlockId from,
      absl::FunctionRef<absl::Status(const BlockView&)> take) const;

  // Makes everything written before this call durable. Blocks, on a full disk
  // until there is space or StopWaiting() was called.
  absl::Status Flush();
  // True once a Flush() of this process has succeeded.
  bool has_flushed() const { return has_flushed_; }
  // True while something waits for space: what is written stays in memory.
  bool waits_for_space() const;
  // What waits for space fails, now and later: for an owner that is about to
  // close the store.
  void StopWaiting();
  // Every read of records passes its outcome through here. DataLoss, the first
  // there was, is kept: the store can no longer be relied on.
  absl::Status NoteRead(absl::Status status) const;
  absl::Status damage() const;
  uint64_t bytes_on_disk() const;
  uint64_t family_bytes_on_disk(const Family& family) const;
  // Reads the properties of each of the family's files.
  absl::StatusOr<BlockSizes> FlushedBlockSizes(
      const Family& family, const BlockSizes::Horizons& horizons = {}) const;
  // Changes with every flush and compaction of the family.
  uint64_t FamilyVersion(const Family& family) const;

 private:
  class FlushWatch;

  explicit Store(std::string directory);
  absl::Status OpenDatabase(const StoreOptions& options);
  std::unique_ptr<Iterator> NewIterator(FamilyRef family,
                                        absl::string_view upper_bound,
                                        const Snapshot* snapshot,
                                        bool fill_cache,
                                        const absl::Status& completed) const;
  absl::Status Complete(const Family& family, const Snapshot* snapshot) const;
  // Returns when no flush runs, or the one that does waits for space: false.
  bool AwaitFlush() ABSL_EXCLUSIVE_LOCKS_REQUIRED(families_mu_);
  // Afterwards RocksDB has all that was written to the family.
  absl::Status Complete(const Family& family) const;
  // Switches compression off while the records do not compress, and on again.
  absl::Status ChooseCompression(const std::vector<FamilyRef>& families);
  absl::Status FlushWhole(
      const std::vector<rocksdb::ColumnFamilyHandle*>& handles);

  // Set by Open.
  const std::string directory_;
  std::shared_ptr<StoreFiles> files_;
  uint64_t write_buffer_bytes_ = 0;
  bool compresses_ = false;
  uint64_t cache_bytes_ = 0;
  std::shared_ptr<rocksdb::TableFactory> table_factory_;
  std::shared_ptr<DeadBlockFilters> filters_;
  std::shared_ptr<FlushWatch> flush_watch_;
  std::shared_ptr<rocksdb::DB> db_;
  FamilyRef tables_;
  std::unique_ptr<StoreWriter> writer_;

  // Not held by readers and writers, nor while a flush runs.
  mutable absl::Mutex families_mu_;
  // No family is made meanwhile: a flush without it would bring to the disk
  // that it holds something, but not what it holds.
  bool flushing_ ABSL_GUARDED_BY(families_mu_) = false;
  MonotonicEvent flush_ended_;
  std::atomic<bool> has_flushed_ = false;
  enum class Writes { kOpen, kSealed, kSealedAndFlushed };
  struct KnownFamily {
    FamilyRef family;
    Writes writes = Writes::kOpen;
  };
  std::map<std::string, KnownFamily> families_ ABSL_GUARDED_BY(families_mu_);

  mutable absl::Mutex damage_mu_;
  mutable absl::Status damage_ ABSL_GUARDED_BY(damage_mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_STORE_H_
