#include "proto/common/text/text_decoder.h"

#include <cerrno>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "proto/common/text/text_place.h"
#include "proto/common/text/utf8.h"

namespace trireme {
namespace {

struct ByteOrderMark {
  absl::string_view bytes;
  const char* encoding;
};
// The mark of UTF-32LE begins with that of UTF-16LE, so it comes first.
constexpr ByteOrderMark kByteOrderMarks[] = {{"\xEF\xBB\xBF", nullptr},
                                             {{"\xFF\xFE\0\0", 4}, "UTF-32LE"},
                                             {{"\0\0\xFE\xFF", 4}, "UTF-32BE"},
                                             {"\xFF\xFE", "UTF-16LE"},
                                             {"\xFE\xFF", "UTF-16BE"}};

absl::Status InvalidTextError(char byte, absl::string_view place) {
  return absl::InvalidArgumentError(absl::StrCat(
      byte == '\0' ? "has a zero byte" : "is not valid UTF-8", " at ", place,
      "; save it as UTF-8 (\"CSV UTF-8\" in Excel), or convert it from its "
      "encoding, as in `iconv -f ",
      byte == '\0' ? "UTF-16LE" : "WINDOWS-1252", " -t UTF-8`"));
}

}  // namespace

absl::Status CheckNoZeroByte(absl::string_view text) {
  const size_t zero = text.find('\0');
  if (zero == absl::string_view::npos) return absl::OkStatus();
  return InvalidTextError('\0', absl::StrCat("byte ", zero + 1));
}

absl::Status ValidateText(absl::string_view text) {
  if (IsUtf8(text)) return CheckNoZeroByte(text);
  size_t at = 0;
  while (const size_t bytes = Utf8CharacterBytes(text, at)) at += bytes;
  return InvalidTextError(text[at], absl::StrCat("byte ", at + 1));
}

TextDecoder::~TextDecoder() {
  if (converter_ != nullptr) iconv_close(converter_);
}

absl::StatusOr<absl::string_view> TextDecoder::DecodeAll(
    absl::string_view bytes) {
  const absl::string_view text = Decode(bytes, /*is_last=*/true);
  if (!status_.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(status_.message(), " (", PlaceIn(text, text.size()), ")"));
  }
  const size_t zero = text.find('\0');
  if (zero == absl::string_view::npos) return text;
  return InvalidTextError('\0', PlaceIn(text, zero));
}

absl::string_view TextDecoder::Decode(absl::string_view piece, bool is_last) {
  if (!held_.empty()) {
    joined_ = absl::StrCat(held_, piece);
    held_.clear();
    piece = joined_;
  }
  if (!has_begun_) has_begun_ = ReadMark(&piece, is_last);
  if (!has_begun_) {
    held_ = std::string(piece);
    return {};
  }
  if (!status_.ok()) return {};
  if (encoding_ == nullptr) return piece;
  Convert(piece, is_last);
  return text_;
}

bool TextDecoder::ReadMark(absl::string_view* bytes, bool is_last) {
  for (const ByteOrderMark& mark : kByteOrderMarks) {
    if (absl::ConsumePrefix(bytes, mark.bytes)) {
      encoding_ = mark.encoding;
      break;
    }
    if (!is_last && absl::StartsWith(mark.bytes, *bytes)) return false;
  }
  if (encoding_ == nullptr) return true;
  converter_ = iconv_open("UTF-8", encoding_);
  if (reinterpret_cast<intptr_t>(converter_) == -1) {
    converter_ = nullptr;
    status_ = absl::InvalidArgumentError(absl::StrCat(
        "is ", encoding_, ", which iconv cannot convert on this system (",
        std::strerror(errno), "); save it as UTF-8"));
  }
  return true;
}

void TextDecoder::Convert(absl::string_view bytes, bool is_last) {
  // Two bytes become at most three, and four at most four.
  text_.resize(bytes.size() * 2);
  if (bytes.empty()) return;
  char* in = const_cast<char*>(bytes.data());  // iconv only reads it.
  size_t in_left = bytes.size();
  char* out = text_.data();
  size_t out_left = text_.size();
  const bool is_invalid =
      iconv(converter_, &in, &in_left, &out, &out_left) == SIZE_MAX &&
      errno != EINVAL;
  text_.resize(text_.size() - out_left);
  if (is_invalid || (is_last && in_left > 0)) {
    status_ = absl::InvalidArgumentError(
        absl::StrCat("is not valid ", encoding_, ": it ",
                     is_invalid ? "has an invalid character"
                                : "ends in the middle of a character",
                     "; export it again"));
    return;
  }
  held_.assign(in, in_left);
}

}  // namespace trireme
