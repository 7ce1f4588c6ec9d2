#include "proto/common/processes/output_lines.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

constexpr int kOutputPollMs = 100;

}  // namespace

absl::StatusOr<std::unique_ptr<OutputLines>> OutputLines::Start(Take take) {
  std::array<int, 2> ends = {};
  if (pipe2(ends.data(), O_CLOEXEC) != 0)
    return absl::UnavailableError(absl::StrCat("pipe: ", std::strerror(errno)));
  return std::unique_ptr<OutputLines>(
      new OutputLines(ends[0], ends[1], std::move(take)));
}

OutputLines::~OutputLines() {
  stopping_ = true;
  close(write_end_);
  thread_.join();
  close(read_end_);
}

void OutputLines::Run() {
  std::array<char, 64U << 10> buffer = {};  // It holds a full pipe.
  for (bool is_last = false; !is_last;) {
    is_last = stopping_;
    pollfd readable = {read_end_, POLLIN, 0};
    if (poll(&readable, 1, is_last ? 0 : kOutputPollMs) <= 0) continue;
    const ssize_t bytes = read(read_end_, buffer.data(), buffer.size());
    if (bytes > 0) Add({buffer.data(), static_cast<size_t>(bytes)});
  }
  Add("\n");
}

// Python's runtime separates the lines of a traceback by carriage returns.
void OutputLines::Add(absl::string_view bytes) {
  for (const char byte : bytes) {
    const bool ends_line = byte == '\n' || byte == '\r';
    if (!ends_line) line_.push_back(byte);
    if (line_.empty() || (!ends_line && line_.size() < kLineBytesMax)) continue;
    take_(line_);
    line_.clear();
  }
}

}  // namespace trireme
