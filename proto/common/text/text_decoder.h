// TextDecoder turns external text into UTF-8. A byte-order mark selects UTF-8,
// UTF-16 or UTF-32, and is removed. Without one, nothing is converted.
//
// One owner, one thread, one text. Errors are InvalidArgument, with a message
// that continues words such as "the file".
#ifndef TRIREME_PROTO_COMMON_TEXT_TEXT_DECODER_H_
#define TRIREME_PROTO_COMMON_TEXT_TEXT_DECODER_H_

#include <iconv.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// UTF-16 without a mark would pass as UTF-8, but has zero bytes.
absl::Status CheckNoZeroByte(absl::string_view text);
// The same, and it must be UTF-8.
absl::Status ValidateText(absl::string_view text);

class TextDecoder {
 public:
  TextDecoder() = default;
  TextDecoder(const TextDecoder&) = delete;
  TextDecoder& operator=(const TextDecoder&) = delete;
  ~TextDecoder();

  // Decodes a whole text, and checks it like CheckNoZeroByte. The result
  // points into `bytes` or into the decoder. An error names the line.
  absl::StatusOr<absl::string_view> DecodeAll(absl::string_view bytes);

  // Decodes the next piece, which may end inside a character or the mark, up to
  // the first error. The result is valid until the next call. Without a mark,
  // the bytes are passed on unchanged.
  absl::string_view Decode(absl::string_view piece, bool is_last);
  const absl::Status& status() const { return status_; }

 private:
  // Removes the mark, if any. False if more bytes are needed to decide.
  bool ReadMark(absl::string_view* bytes, bool is_last);
  void Convert(absl::string_view bytes, bool is_last);

  bool has_begun_ = false;
  const char* encoding_ = nullptr;  // Null for UTF-8.
  iconv_t converter_ = nullptr;
  std::string held_;    // The start of a mark or a character.
  std::string joined_;  // That, and the piece which followed it.
  std::string text_;    // What the last piece was converted to.
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_TEXT_DECODER_H_
