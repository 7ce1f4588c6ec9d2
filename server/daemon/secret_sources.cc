#include "server/daemon/secret_sources.h"

#include <fcntl.h>
#include <openssl/rand.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "proto/common/check.h"
#include "proto/common/text/whole_file.h"
#include "server/daemon/file_modes.h"
#include "storage/base/file_system.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kPrintedBytesMax = 64u << 10;
constexpr absl::Duration kCommandTimeout = absl::Seconds(30);
constexpr absl::Duration kCommandPeriod = absl::Milliseconds(100);

absl::StatusOr<std::string> ReadSecretFile(const std::string& path,
                                           const char* what) {
  RETURN_IF_ERROR(CheckKeyFileMode(path));
  return ReadWholeFile(what, path);
}

// Runs in a group of its own, which ends with this object.
class ShellCommand {
 public:
  explicit ShellCommand(const std::string& command) {
    std::array<int, 2> ends = {-1, -1};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) return;
    output_ = ends[0];
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, ends[1], STDOUT_FILENO);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setpgroup(&attributes, 0);
    sigset_t none;  // This process blocks those that end it.
    sigemptyset(&none);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes,
                             POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
    std::string line = command;
    std::string shell = "sh";
    std::string option = "-c";
    std::array<char*, 4> arguments = {shell.data(), option.data(), line.data(),
                                      nullptr};
    if (posix_spawn(&pid_, "/bin/sh", &files, &attributes, arguments.data(),
                    environ) != 0) {
      pid_ = -1;
    }
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    close(ends[1]);
  }
  ~ShellCommand() {
    if (output_ >= 0) close(output_);
    if (pid_ <= 0) return;
    kill(-pid_, SIGKILL);
    waitpid(pid_, nullptr, 0);
  }
  ShellCommand(const ShellCommand&) = delete;
  ShellCommand& operator=(const ShellCommand&) = delete;

  bool started() const { return pid_ > 0; }
  // False when it says nothing for so long.
  bool WaitForOutput(absl::Duration timeout) const {
    pollfd ready = {output_, POLLIN, 0};
    return poll(&ready, 1,
                static_cast<int>(absl::ToInt64Milliseconds(timeout))) != 0;
  }
  // What it has printed; empty: it has closed its output.
  absl::string_view Read() {
    const ssize_t got = read(output_, buffer_.data(), buffer_.size());
    return {buffer_.data(), got > 0 ? static_cast<size_t>(got) : 0};
  }
  // How it has ended, as of waitpid; nothing: it goes on.
  std::optional<int> Ended() {
    int ended = 0;
    if (waitpid(pid_, &ended, WNOHANG) == 0) return std::nullopt;
    pid_ = -1;
    return ended;
  }

 private:
  pid_t pid_ = -1;
  int output_ = -1;
  std::array<char, 4096> buffer_;
};

absl::StatusOr<std::string> OutputOf(const std::string& line,
                                     absl::FunctionRef<bool()> stops) {
  ShellCommand command(line);
  if (!command.started()) {
    return absl::InternalError(
        absl::StrCat("cannot run the master_keys_command `", line, "`"));
  }
  std::string printed;
  std::optional<int> ended;
  bool is_printing = true;
  const absl::Time end = absl::Now() + kCommandTimeout;
  while (!ended.has_value()) {
    if (stops() || absl::Now() >= end) {
      return absl::DeadlineExceededError(absl::StrCat(
          "the master_keys_command `", line, "` ",
          stops() ? "was interrupted"
                  : absl::StrCat("timed out after ",
                                 absl::FormatDuration(kCommandTimeout))));
    }
    if (is_printing) {
      if (!command.WaitForOutput(kCommandPeriod)) continue;
      const absl::string_view more = command.Read();
      if (printed.size() < kPrintedBytesMax) absl::StrAppend(&printed, more);
      is_printing = !more.empty();
    } else {
      ended = command.Ended();
      if (!ended.has_value()) absl::SleepFor(absl::Milliseconds(1));
    }
  }
  if (WIFEXITED(*ended) && WEXITSTATUS(*ended) == 0) return printed;
  return absl::FailedPreconditionError(absl::StrCat(
      "the master_keys_command `", line, "` failed with ",
      WIFEXITED(*ended) ? absl::StrCat("exit code ", WEXITSTATUS(*ended))
                        : absl::StrCat("signal ", WTERMSIG(*ended))));
}

}  // namespace

absl::StatusOr<AccessKeys> LoadAccessKeys(const std::string& path) {
  if (path.empty()) return AccessKeys();
  ASSIGN_OR_RETURN(const std::string text,
                   ReadSecretFile(path, "the access key file"));
  return AccessKeys::Parse(text, path);
}

absl::Status EnsureMasterKeyFile(const std::string& path) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) return absl::OkStatus();
  if (error) return absl::ErrnoToStatus(error.value(), "cannot read " + path);
  std::array<unsigned char, AesGcm::kKeyBytes> key = {};
  CHECK(RAND_bytes(key.data(), key.size()) == 1, "no random numbers");
  const std::string text =
      absl::Base64Escape(std::string(key.begin(), key.end())) + "\n";
  const absl::string_view piece = text;
  // A crash must not leave half a key, or lose one that has been used.
  const std::string draft = path + ".new";
  std::filesystem::remove(draft, error);
  FileSystem* const files = PosixFileSystem::Get();
  ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                   files->CreateFile(draft, text.size()));
  RETURN_IF_ERROR(file->WriteAt(0, {&piece, 1}));
  RETURN_IF_ERROR(file->Sync());
  return files->RenameFile(draft, path);
}

absl::StatusOr<MasterKeys> LoadMasterKeys(const MasterKeySource& source,
                                          absl::FunctionRef<bool()> stops) {
  if (!source.command.empty()) {
    ASSIGN_OR_RETURN(const std::string text, OutputOf(source.command, stops));
    return MasterKeys::Parse(text, absl::StrCat("`", source.command, "`"));
  }
  if (source.file.empty()) return MasterKeys();
  ASSIGN_OR_RETURN(const std::string text,
                   ReadSecretFile(source.file, "the master key file"));
  return MasterKeys::Parse(text, source.file);
}

}  // namespace trireme
