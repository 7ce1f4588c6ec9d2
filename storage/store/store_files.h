// StoreFiles is the file system that RocksDB is given: the machine's, except
// that what finds no space, or no descriptor, waits for it. RocksDB must not
// hear of a full disk: after one failed flush it takes no more writes, and when
// it is resumed its Flush() returns OK for what is not on disk
// (docs/internals/decisions/0004).
//
// Owned by a Store; thread-safe. Any other failed write or sync is final, and
// kept for the owner to see.
#ifndef TRIREME_STORAGE_STORE_STORE_FILES_H_
#define TRIREME_STORAGE_STORE_STORE_FILES_H_

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/folder_limit.h"
#include "storage/base/monotonic_event.h"
#include "storage/store/space_reserve.h"

namespace trireme {

class StoreFiles final : public rocksdb::FileSystemWrapper {
 public:
  // For the store in `directory`, which exists. Tables are written below
  // `limit` (may be null); the rest is small. Until OpeningEnds, `stop_opening`
  // (may be empty) is asked while a write waits; once true, such writes fail.
  // `simulated` (may be null) replaces the real disk, and has no reserve.
  StoreFiles(const std::string& directory, std::shared_ptr<FolderLimit> limit,
             std::function<bool()> stop_opening,
             const std::shared_ptr<rocksdb::FileSystem>& simulated = nullptr,
             bool has_reserve = true);

  // True while a write waits.
  bool waits_for_space() const { return waiting_.load() > 0; }
  // Whether a small file can be written now, with the help of the reserve.
  bool HasSpaceForSmallFiles() const;
  // Whether it can, and HasSpaceForSmallFiles() will be true after it still.
  bool HasSpaceToSpare() const;
  // The first error that RocksDB was told of.
  absl::Status failure() const;
  // So much more is in memory, for a later flush.
  void NoteArrived(uint64_t bytes) { arrived_bytes_ += bytes; }
  // Each byte of the next table files holds about `ratio` bytes from memory.
  void ExpectCompression(double ratio) { compression_ratio_ = ratio; }
  // Flushes make the pauses of FlushPace only while nobody is in a hurry.
  void BeginHurry() { ++in_a_hurry_; }
  void EndHurry() { --in_a_hurry_; }
  void RestoreReserve() { reserve_.Restore(); }
  // A rewrite whose result is at most this large may use the reserve, and
  // exceed the limit. Until it ends, a waiting flush leaves that space to it.
  uint64_t reserve_for_rewrites() const { return reserve_.bytes() / 2; }
  void BeginRewrite(uint64_t output_bytes_max);
  void EndRewrite();
  void OpeningEnds();
  // Writes that wait fail from now on: the owner closes the store.
  void StopWaiting();

  // rocksdb::FileSystem
  const char* Name() const override { return "TriremeStoreFiles"; }
  rocksdb::IOStatus NewWritableFile(
      const std::string& path, const rocksdb::FileOptions& options,
      std::unique_ptr<rocksdb::FSWritableFile>* file,
      rocksdb::IODebugContext* debug) override;
  // A flush reads back what it wrote, so it waits for a descriptor here, too.
  rocksdb::IOStatus NewRandomAccessFile(
      const std::string& path, const rocksdb::FileOptions& options,
      std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
      rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewDirectory(
      const std::string& path, const rocksdb::IOOptions& options,
      std::unique_ptr<rocksdb::FSDirectory>* directory,
      rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  class WaitingFile;
  using Attempt = absl::FunctionRef<rocksdb::IOStatus()>;

  // Tries `write`, which may be repeated, until it finds space.
  rocksdb::IOStatus WriteWithSpace(bool may_use_reserve, Attempt write);
  // NoSpace when the limit leaves no room for `bytes` more of a table.
  rocksdb::IOStatus TakeRoom(uint64_t bytes);
  // Goes on trying after `status`, its first outcome, while that may pass.
  rocksdb::IOStatus Repeat(rocksdb::IOStatus status, Attempt attempt);
  // Keeps an error for failure(); what cannot be repeated goes through here.
  rocksdb::IOStatus Keep(rocksdb::IOStatus status);
  // False: stopped.
  bool Pause();
  bool OpeningIsStopped() const;
  uint64_t FreeBytes() const;

  // Set at construction.
  const std::string directory_;
  const bool is_simulated_;
  const std::shared_ptr<FolderLimit> limit_;

  std::atomic<int> waiting_{0};
  std::atomic<uint64_t> arrived_bytes_{0};
  std::atomic<double> compression_ratio_{1};
  std::atomic<int> in_a_hurry_{0};
  std::atomic<bool> lends_reserve_{false};
  // For all files but tables: those are small, and what makes room again
  // (dropping a family) or lets a node start (a new manifest) must not wait for
  // room.
  SpaceReserve reserve_;

  MonotonicEvent stop_;  // Ends the pauses of writes that wait.

  mutable absl::Mutex mu_;
  std::function<bool()> stop_opening_ ABSL_GUARDED_BY(mu_);
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_STORE_FILES_H_
