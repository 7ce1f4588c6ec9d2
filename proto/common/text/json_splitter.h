// JsonSplitter cuts a text into JSON values, however they are spread over
// lines. The elements of a top-level array count as values of their own. The
// caller must validate each value, because JsonScanner does not.
//
// One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_TEXT_JSON_SPLITTER_H_
#define TRIREME_PROTO_COMMON_TEXT_JSON_SPLITTER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/common/text/decoded_source.h"

namespace trireme {

class JsonSplitter {
 public:
  JsonSplitter(TextSource source, size_t value_bytes_max)
      : source_(std::move(source)), value_bytes_max_(value_bytes_max) {}

  // The next value, without the white space between its tokens. It is false at
  // the end of the input, or if status() is an error.
  bool Next(std::string* value);

  // Where the last value began, or where reading stopped. The first line is 1.
  uint64_t line() const { return value_line_; }
  // As DecodedSource::status.
  const absl::Status& status() const { return source_.status(); }

 private:
  // The place in a top-level array.
  enum class Place : uint8_t { kOutside, kAtStart, kAfterValue, kAfterComma };

  std::optional<char> Peek();
  absl::string_view Take(size_t bytes);
  // Passes white space and the punctuation of top-level arrays.
  bool FindValue();
  bool ReadValue(std::string* value);
  // Returns false.
  bool Fail(absl::string_view message);

  DecodedSource source_;
  const size_t value_bytes_max_;
  absl::string_view rest_;  // Decoded and not parsed yet.
  Place place_ = Place::kOutside;
  uint64_t line_ = 1;
  uint64_t value_line_ = 1;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_JSON_SPLITTER_H_
