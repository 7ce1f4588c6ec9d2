#include "storage/store/options_files.h"

#include <rocksdb/env.h>
#include <rocksdb/version.h>

#include <atomic>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace trireme {
namespace {

constexpr absl::string_view kOptionsRefusal = "options are not kept in files";

class OptionsInMemory final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  const char* Name() const override { return "TriremeOptionsInMemory"; }

  rocksdb::IOStatus NewWritableFile(
      const std::string& path, const rocksdb::FileOptions& options,
      std::unique_ptr<rocksdb::FSWritableFile>* file,
      rocksdb::IODebugContext* debug) override {
    if (!IsOptions(path))
      return target()->NewWritableFile(path, options, file, debug);
    if (!needs_file_.exchange(false))
      return rocksdb::IOStatus::NotSupported(std::string(kOptionsRefusal));
    return memory().NewWritableFile(path, options, file, debug);
  }
  rocksdb::IOStatus NewSequentialFile(
      const std::string& path, const rocksdb::FileOptions& options,
      std::unique_ptr<rocksdb::FSSequentialFile>* file,
      rocksdb::IODebugContext* debug) override {
    return HomeOf(path).NewSequentialFile(path, options, file, debug);
  }
  rocksdb::IOStatus GetFileSize(const std::string& path,
                                const rocksdb::IOOptions& options,
                                uint64_t* bytes,
                                rocksdb::IODebugContext* debug) override {
    return HomeOf(path).GetFileSize(path, options, bytes, debug);
  }
  // This is RocksDB's last use of the file.
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    if (IsOptions(from)) return memory().DeleteFile(from, options, debug);
    return target()->RenameFile(from, to, options, debug);
  }

 private:
  static bool IsOptions(absl::string_view path) {
    return absl::StartsWith(path.substr(path.rfind('/') + 1), "OPTIONS-");
  }
  rocksdb::FileSystem& memory() { return *memory_->GetFileSystem(); }
  rocksdb::FileSystem& HomeOf(absl::string_view path) {
    return IsOptions(path) ? memory() : *target();
  }

  const std::unique_ptr<rocksdb::Env> memory_{
      rocksdb::NewMemEnv(rocksdb::Env::Default())};
  std::atomic<bool> needs_file_{ROCKSDB_MAJOR >= 10};
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> WithoutOptionsFiles(
    const std::shared_ptr<rocksdb::FileSystem>& files) {
  return std::make_shared<OptionsInMemory>(files);
}

rocksdb::Status IgnoreRefusedOptions(const rocksdb::Status& status) {
  const bool is_refusal =
      !status.ok() && absl::StrContains(status.ToString(), kOptionsRefusal);
  return is_refusal ? rocksdb::Status::OK() : status;
}

}  // namespace trireme
