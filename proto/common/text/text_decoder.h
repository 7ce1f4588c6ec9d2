// TextDecoder makes UTF-8 of a text from outside: of UTF-16, as Windows and
// spreadsheets save it, and of UTF-8 with a byte-order mark, which is no part
// of the text. What is neither stays as it is: the bytes of an old code page do
// not say which one it is.
//
// The text may come in pieces. One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_TEXT_TEXT_DECODER_H_
#define TRIREME_PROTO_COMMON_TEXT_TEXT_DECODER_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

class TextDecoder {
 public:
  TextDecoder() = default;
  TextDecoder(const TextDecoder&) = delete;
  TextDecoder& operator=(const TextDecoder&) = delete;

  // The next piece, up to what is no UTF-16, if there is any. A part of `piece`
  // itself where nothing is to be changed, else valid until the next call. The
  // first one tells the encoding by its mark or its first two characters: it
  // has these, if the text does.
  absl::string_view Decode(absl::string_view piece);

  // About what was decoded, or, once no more pieces come, the whole text.
  // Errors: InvalidArgument.
  const absl::Status& status() const { return status_; }
  absl::Status Finish() const;

 private:
  enum class Encoding { kUnknown, kUtf8, kUtf16Le, kUtf16Be };

  // The encoding of a text that begins so; takes its byte-order mark away.
  static Encoding TakeMark(absl::string_view* text);
  // Appends to text_. False: `unit` is not where it may stand.
  bool AddUnit(char16_t unit);

  Encoding encoding_ = Encoding::kUnknown;  // Until the first piece.
  std::string text_;                        // Of the last piece of UTF-16.
  std::optional<char> half_unit_;           // The first byte of two.
  char16_t high_surrogate_ = 0;             // The first unit of two; 0: none.
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_TEXT_DECODER_H_
