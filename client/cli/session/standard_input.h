// While it lives, std::cin reads through it. The usual buffer takes one
// character at a time from stdio, and reports an error as the end of the input.
#ifndef TRIREME_CLIENT_CLI_SESSION_STANDARD_INPUT_H_
#define TRIREME_CLIENT_CLI_SESSION_STANDARD_INPUT_H_

#include <unistd.h>

#include <array>
#include <cerrno>
#include <iostream>
#include <streambuf>

#include "client/cancellation.h"

namespace trireme::cli {

class StandardInput : public std::streambuf {
 public:
  explicit StandardInput(const client::Cancellation* interrupt)
      : interrupt_(interrupt), replaced_(std::cin.rdbuf(this)) {
    std::cin.tie(nullptr);
  }
  ~StandardInput() override { std::cin.rdbuf(replaced_); }
  StandardInput(const StandardInput&) = delete;
  StandardInput& operator=(const StandardInput&) = delete;

 protected:
  // An error makes std::cin bad. Ctrl-C interrupts the read, and ends the
  // input.
  int_type underflow() override {
    // A prompt appears before the wait, without a flush for each line.
    std::cout.flush();
    ssize_t bytes = 0;
    do {
      bytes = ::read(STDIN_FILENO, buffer_.data(), buffer_.size());
    } while (bytes < 0 && errno == EINTR && !interrupt_->cancelled());
    if (bytes < 0 && errno != EINTR) std::cin.setstate(std::ios::badbit);
    if (bytes <= 0) return traits_type::eof();
    setg(buffer_.data(), buffer_.data(), buffer_.data() + bytes);
    return traits_type::to_int_type(buffer_.front());
  }

 private:
  // Set at construction.
  const client::Cancellation* const interrupt_;
  std::streambuf* const replaced_;

  std::array<char, 64 << 10> buffer_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_STANDARD_INPUT_H_
