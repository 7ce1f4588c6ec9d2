#include "client/cli/output/standard_output.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <iostream>
#include <string>
#include <system_error>

namespace trireme::cli {

StandardOutput::StandardOutput() : replaced_(std::cout.rdbuf(this)) {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(fd, F_GETFD) >= 0) continue;
    // It gets the lowest free number. The mode makes every use of it fail.
    (void)open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}

StandardOutput::~StandardOutput() { std::cout.rdbuf(replaced_); }

std::streamsize StandardOutput::xsputn(const char* bytes,
                                       std::streamsize count) {
  (void)std::fwrite(bytes, 1, static_cast<size_t>(count), stdout);
  return CheckStream() ? count : 0;
}

StandardOutput::int_type StandardOutput::overflow(int_type character) {
  if (character == traits_type::eof()) return traits_type::not_eof(character);
  const char byte = traits_type::to_char_type(character);
  return xsputn(&byte, 1) == 1 ? character : traits_type::eof();
}

int StandardOutput::sync() {
  (void)std::fflush(stdout);
  return CheckStream() ? 0 : -1;
}

bool StandardOutput::CheckStream() {
  if (std::ferror(stdout) == 0) return true;
  if (error_ == 0) error_ = errno;
  return false;
}

absl::Status FlushOutput(std::ostream& out) {
  if (out.flush().good()) return absl::OkStatus();
  std::string message = "cannot write to standard output";
  const auto* const output = dynamic_cast<const StandardOutput*>(out.rdbuf());
  if (output != nullptr && output->error() != 0)
    message += ": " + std::generic_category().message(output->error());
  return absl::AbortedError(message);
}

}  // namespace trireme::cli
