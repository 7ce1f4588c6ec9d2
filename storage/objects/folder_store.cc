#include "storage/objects/folder_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "proto/common/crypto/sha256.h"
#include "storage/objects/private_file.h"

namespace trireme {
namespace {

namespace fs = std::filesystem;

constexpr size_t kReadBytes = 1u << 20;

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using OpenFile = std::unique_ptr<std::FILE, CloseFile>;

absl::Status ErrorOf(absl::string_view what, const std::string& path) {
  return absl::ErrnoToStatus(errno, absl::StrCat("cannot ", what, " ", path));
}

// That a name is in its folder is on the disk only when the folder is.
absl::Status SyncFolderOf(const std::string& path) {
  const std::string folder = fs::path(path).parent_path();
  const int descriptor =
      open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return ErrorOf("open", folder);
  const int error = fsync(descriptor) == 0 ? 0 : errno;
  close(descriptor);
  errno = error;
  return error == 0 ? absl::OkStatus() : ErrorOf("write", folder);
}

// Hidden, so that nobody takes it for an object.
std::string PartOf(const std::string& path) {
  const fs::path whole(path);
  return whole.parent_path() /
         absl::StrCat(".", whole.filename().string(), ".part");
}

class FileWriter : public ObjectWriter {
 public:
  // `depth`: how many folders of the path are the store's.
  FileWriter(std::string path, int depth, OpenFile file)
      : path_(std::move(path)), depth_(depth), file_(std::move(file)) {}
  ~FileWriter() override {
    if (!is_finished_) unlink(PartOf(path_).c_str());
  }

  absl::Status Write(absl::string_view bytes) override {
    if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) ==
        bytes.size()) {
      return absl::OkStatus();
    }
    return ErrorOf("write", path_);
  }

  absl::Status Finish() override {
    if (std::fflush(file_.get()) != 0 || fsync(fileno(file_.get())) != 0) {
      return ErrorOf("write", path_);
    }
    if (!Name()) return ErrorOf("name", path_);
    is_finished_ = true;
    // Each folder between may be new.
    fs::path at = path_;
    for (int i = 0; i < depth_; ++i, at = at.parent_path()) {
      absl::Status synced = SyncFolderOf(at);
      if (!synced.ok()) return synced;
    }
    (void)SyncFolderOf(at);  // Which may be closed to us: then it is not new.
    return absl::OkStatus();
  }

 private:
  // Whoever was there first stays, where the file system can say so.
  bool Name() const {
    const std::string part = PartOf(path_);
    return renameat2(AT_FDCWD, part.c_str(), AT_FDCWD, path_.c_str(),
                     RENAME_NOREPLACE) == 0 ||
           (errno == EINVAL && std::rename(part.c_str(), path_.c_str()) == 0);
  }

  const std::string path_;
  const int depth_;
  const OpenFile file_;
  bool is_finished_ = false;
};

// A node's umask shuts the group out, so its access is added explicitly.
absl::Status CreateDirectories(const fs::path& path, bool for_group) {
  std::error_code error;
  if (path.empty() || fs::exists(path, error)) return absl::OkStatus();
  absl::Status parent = CreateDirectories(path.parent_path(), for_group);
  if (!parent.ok()) return parent;
  if (fs::create_directory(path, error) && for_group) {
    fs::permissions(path, fs::perms::group_read | fs::perms::group_exec,
                    fs::perm_options::add, error);
  }
  if (!error) return absl::OkStatus();
  return absl::ErrnoToStatus(error.value(), "cannot create " + path.string());
}

}  // namespace

absl::Status FolderStore::CheckExists() const {
  std::error_code error;
  if (!must_exist_ || fs::is_directory(folder_, error)) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "directory ", folder_, " does not exist; create or mount it"));
}

absl::StatusOr<std::unique_ptr<ObjectWriter>> FolderStore::Create(
    const std::string& name) {
  if (absl::Status found = CheckExists(); !found.ok()) return found;
  std::string path = PathOf(name);
  std::error_code error;
  absl::Status created =
      CreateDirectories(fs::path(path).parent_path(), for_group_);
  if (!created.ok()) return created;
  if (fs::exists(path, error)) {
    errno = EEXIST;
    return ErrorOf("write", path);
  }
  const int descriptor =
      open(PartOf(path).c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
           for_group_ ? 0640 : 0600);
  OpenFile file(descriptor < 0 ? nullptr : fdopen(descriptor, "wb"));
  if (file == nullptr) return ErrorOf("write", path);
  if (for_group_ && fchmod(descriptor, 0640) != 0)
    return ErrorOf("write", path);
  const auto depth =
      static_cast<int>(std::count(name.begin(), name.end(), '/')) + 1;
  return std::make_unique<FileWriter>(std::move(path), depth, std::move(file));
}

absl::StatusOr<SmallObject> FolderStore::Get(const std::string& name) {
  SmallObject object;
  absl::Status read = Gather(
      name, [&](TakeBytes take) { return Read(name, take); }, &object.bytes);
  if (absl::IsNotFound(read)) return SmallObject();
  if (!read.ok()) return read;
  object.version = ToHex(Sha256(object.bytes));
  return object;
}

absl::Status FolderStore::Replace(const std::string& name,
                                  const std::string& version,
                                  absl::string_view bytes) {
  if (absl::Status found = CheckExists(); !found.ok()) return found;
  std::error_code ignored;  // Told by what follows.
  fs::create_directories(folder_, ignored);
  const OpenFile lock(std::fopen(PathOf(".lock").c_str(), "ae"));
  if (lock == nullptr || flock(fileno(lock.get()), LOCK_EX) != 0) {
    return ErrorOf("lock", PathOf(".lock"));
  }
  const absl::StatusOr<SmallObject> now = Get(name);
  if (!now.ok()) return now.status();
  if (now->version != version) {
    return absl::AbortedError(
        absl::StrCat(PathOf(name), " was changed by another process"));
  }
  const std::string path = PathOf(name);
  absl::Status written = WritePrivateFile(path, bytes);
  return written.ok() ? SyncFolderOf(path) : written;
}

absl::Status FolderStore::Read(const std::string& name, TakeBytes take) {
  const std::string path = PathOf(name);
  const OpenFile file(std::fopen(path.c_str(), "rbe"));
  if (file == nullptr) return ErrorOf("read", path);
  std::string buffer(kReadBytes, '\0');
  while (const size_t got =
             std::fread(buffer.data(), 1, buffer.size(), file.get())) {
    absl::Status taken = take(absl::string_view(buffer).substr(0, got));
    if (!taken.ok()) return taken;
  }
  return std::ferror(file.get()) == 0 ? absl::OkStatus()
                                      : ErrorOf("read", path);
}

absl::StatusOr<std::string> FolderStore::ReadRange(const std::string& name,
                                                   uint64_t offset,
                                                   size_t size) {
  const std::string path = PathOf(name);
  const OpenFile file(std::fopen(path.c_str(), "rbe"));
  if (file == nullptr ||
      fseeko(file.get(), static_cast<off_t>(offset), SEEK_SET) != 0)
    return ErrorOf("read", path);
  std::string bytes(size, '\0');
  if (std::fread(bytes.data(), 1, size, file.get()) == size) return bytes;
  return std::ferror(file.get()) == 0 ? EndsBefore(name, offset + size)
                                      : ErrorOf("read", path);
}

absl::StatusOr<uint64_t> FolderStore::SizeOf(const std::string& name) {
  const std::string path = PathOf(name);
  struct stat about = {};
  if (stat(path.c_str(), &about) != 0) return ErrorOf("read", path);
  return static_cast<uint64_t>(about.st_size);
}

absl::Status FolderStore::Remove(const std::string& name) {
  const std::string path = PathOf(name);
  // What a killed writer has left would keep the name from being used again.
  for (const std::string& file : {path, PartOf(path)}) {
    if (unlink(file.c_str()) != 0 && errno != ENOENT && errno != ENAMETOOLONG)
      return ErrorOf("remove", file);
  }
  const std::string folder = fs::path(path).parent_path();
  if (folder != fs::path(folder_)) rmdir(folder.c_str());
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> FolderStore::List(
    const std::string& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator entry(PathOf(directory), error);
       !error && entry != fs::directory_iterator(); entry.increment(error)) {
    std::error_code ignored;  // It has just been removed.
    const bool is_directory = fs::is_directory(entry->symlink_status(ignored));
    names.push_back(absl::StrCat(directory, entry->path().filename().string(),
                                 is_directory ? "/" : ""));
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return absl::ErrnoToStatus(error.value(),
                               "cannot list " + PathOf(directory));
  std::sort(names.begin(), names.end());
  return names;
}

std::string FolderStore::PathOf(const std::string& name) const {
  return absl::StrCat(folder_, "/", name);
}

}  // namespace trireme
