// Lines of a file or of standard input, for a LineReader.
#ifndef TRIREME_CLIENT_CLI_SESSION_LINE_SOURCE_H_
#define TRIREME_CLIENT_CLI_SESSION_LINE_SOURCE_H_

#include <cstdint>
#include <istream>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme::cli {

// A piece is a line as it is in the file, or a part of a long one: what comes
// slowly is read as soon as its line ends, and Ctrl-C ends the wait for it.
class LineSource {
 public:
  // `in` must outlive the source, and `bytes_read`, which counts.
  LineSource(std::istream& in, uint64_t* bytes_read)
      : in_(in), bytes_read_(bytes_read) {}

  absl::string_view operator()() {
    in_.getline(piece_.data(), static_cast<std::streamsize>(piece_.size()));
    const auto bytes = static_cast<size_t>(in_.gcount());
    if (in_.good()) {
      piece_[bytes - 1] = '\n';
    } else if (bytes + 1 == piece_.size()) {  // The line goes on.
      in_.clear(in_.rdstate() & ~std::ios::failbit);
    }
    *bytes_read_ += bytes;
    return {piece_.data(), bytes};
  }

 private:
  static constexpr size_t kPieceBytesMax = 64 << 10;

  std::istream& in_;
  uint64_t* const bytes_read_;
  std::string piece_ = std::string(kPieceBytesMax, '\0');
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_LINE_SOURCE_H_
