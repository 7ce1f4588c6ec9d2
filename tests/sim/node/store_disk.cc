#include "tests/sim/node/store_disk.h"

#include <atomic>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "proto/common/check.h"
#include "rocksdb/env.h"
#include "rocksdb/file_system.h"

namespace trireme::sim {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

namespace {

// All stores share one thread for compactions. It can lag by many simulated
// days, because RocksDB sleeps for a second when a killed process fails one.
void AwaitCompactions() {
  struct Probe {
    absl::Notification has_run;
    bool was_last = false;
  };
  rocksdb::Env* const threads = rocksdb::Env::Default();
  CHECK(threads->GetBackgroundThreads(rocksdb::Env::LOW) == 1);
  while (true) {
    Probe probe;
    threads->Schedule(
        [](void* argument) {
          auto* const own = static_cast<Probe*>(argument);
          own->was_last = rocksdb::Env::Default()->GetThreadPoolQueueLen() == 0;
          own->has_run.Notify();
        },
        &probe);
    probe.has_run.WaitForNotification();
    if (probe.was_last) return;
  }
}

}  // namespace

class StoreDisk::Mounted : public rocksdb::FileSystemWrapper {
 public:
  explicit Mounted(std::shared_ptr<rocksdb::Env> memory)
      : FileSystemWrapper(memory->GetFileSystem()),
        memory_(std::move(memory)) {}

  void CutOff() {
    const std::lock_guard<std::mutex> lock(mu_);
    is_cut_off_ = true;
  }
  void SetFailing(bool is_failing) { is_failing_ = is_failing; }

  const char* Name() const override { return "SimulatedStoreDisk"; }
  IOStatus NewWritableFile(const std::string& path,
                           const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override {
    if (is_failing_ && absl::EndsWith(path, ".sst"))
      return IOStatus::IOError("injected failure of the store's disk");
    return Change([&] {
      IOStatus status = target()->NewWritableFile(path, options, file, debug);
      if (status.ok()) *file = std::make_unique<File>(this, std::move(*file));
      return status;
    });
  }
  IOStatus DeleteFile(const std::string& path, const IOOptions& options,
                      IODebugContext* debug) override {
    return Change([&] { return target()->DeleteFile(path, options, debug); });
  }
  IOStatus RenameFile(const std::string& from, const std::string& to,
                      const IOOptions& options,
                      IODebugContext* debug) override {
    return Change(
        [&] { return target()->RenameFile(from, to, options, debug); });
  }
  // A killed process would never release its lock.
  IOStatus LockFile(const std::string&, const IOOptions&,
                    rocksdb::FileLock** lock, IODebugContext*) override {
    *lock = nullptr;
    return IOStatus::OK();
  }
  IOStatus GetFreeSpace(const std::string&, const IOOptions&, uint64_t* bytes,
                        IODebugContext*) override {
    *bytes = uint64_t{1} << 40;
    return IOStatus::OK();
  }

 private:
  // The store writes at explicit offsets, which are always the file's end.
  class File : public rocksdb::FSWritableFileOwnerWrapper {
   public:
    File(Mounted* mount, std::unique_ptr<rocksdb::FSWritableFile> file)
        : FSWritableFileOwnerWrapper(std::move(file)), mount_(mount) {}

    using FSWritableFileOwnerWrapper::PositionedAppend;
    IOStatus PositionedAppend(const rocksdb::Slice& data, uint64_t /*offset*/,
                              const IOOptions& options,
                              IODebugContext* debug) override {
      return mount_->Change(
          [&] { return target()->Append(data, options, debug); });
    }

   private:
    Mounted* const mount_;
  };

  IOStatus Change(absl::FunctionRef<IOStatus()> change) {
    const std::lock_guard<std::mutex> lock(mu_);
    return is_cut_off_ ? IOStatus::IOError("the process is dead") : change();
  }

  const std::shared_ptr<rocksdb::Env> memory_;
  std::atomic<bool> is_failing_ = false;
  std::mutex mu_;
  bool is_cut_off_ = false;  // Guarded by mu_.
};

StoreDisk::StoreDisk() : memory_(rocksdb::NewMemEnv(rocksdb::Env::Default())) {}

StoreDisk::~StoreDisk() = default;

std::shared_ptr<rocksdb::FileSystem> StoreDisk::Mount() {
  Unmount();
  mounted_ = std::make_shared<Mounted>(memory_);
  return mounted_;
}

void StoreDisk::Unmount() {
  if (mounted_ != nullptr) mounted_->CutOff();
}

void StoreDisk::SetFailing(bool is_failing) {
  mounted_->SetFailing(is_failing);
}

void StoreDisk::ForEachFile(const std::string& directory, TakeFile take) const {
  AwaitCompactions();
  std::vector<std::string> names;
  CHECK(memory_->GetChildren(directory, &names).ok());
  for (const std::string& name : names) {
    std::string content;
    // RocksDB deletes files in the background.
    if (rocksdb::ReadFileToString(memory_.get(),
                                  absl::StrCat(directory, "/", name), &content)
            .ok())
      take(name, content);
  }
}

}  // namespace trireme::sim
