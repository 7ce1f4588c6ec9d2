// While it lives, std::cin reads through it. The usual buffer takes one
// character at a time from stdio, and reports an error as the end of the input.
#ifndef TRIREME_CLIENT_CLI_SESSION_STANDARD_INPUT_H_
#define TRIREME_CLIENT_CLI_SESSION_STANDARD_INPUT_H_

#include <unistd.h>

#include <array>
#include <cerrno>
#include <iostream>
#include <streambuf>

namespace trireme::cli {

class StandardInput : public std::streambuf {
 public:
  StandardInput() : replaced_(std::cin.rdbuf(this)) { std::cin.tie(nullptr); }
  ~StandardInput() override { std::cin.rdbuf(replaced_); }
  StandardInput(const StandardInput&) = delete;
  StandardInput& operator=(const StandardInput&) = delete;

 protected:
  // An error makes std::cin bad. Ctrl-C interrupts the read, and ends the
  // input.
  int_type underflow() override {
    // A prompt appears before the wait, without a flush for each line.
    std::cout.flush();
    const ssize_t bytes = ::read(STDIN_FILENO, buffer_.data(), buffer_.size());
    if (bytes < 0 && errno != EINTR) std::cin.setstate(std::ios::badbit);
    if (bytes <= 0) return traits_type::eof();
    setg(buffer_.data(), buffer_.data(), buffer_.data() + bytes);
    return traits_type::to_int_type(buffer_.front());
  }

 private:
  std::streambuf* const replaced_;  // Set at construction.
  std::array<char, 64 << 10> buffer_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_STANDARD_INPUT_H_
