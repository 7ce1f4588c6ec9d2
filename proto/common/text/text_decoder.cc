#include "proto/common/text/text_decoder.h"

#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "proto/common/text/utf8.h"

namespace trireme {
namespace {

bool IsHighSurrogate(char16_t unit) { return (unit & 0xFC00) == 0xD800; }
bool IsLowSurrogate(char16_t unit) { return (unit & 0xFC00) == 0xDC00; }

void AppendUtf8(char32_t character, std::string* text) {
  const auto continued = [&](int shift) {
    return static_cast<char>(0x80 | ((character >> shift) & 0x3F));
  };
  if (character < 0x80) {
    text->push_back(static_cast<char>(character));
  } else if (character < 0x800) {
    text->push_back(static_cast<char>(0xC0 | character >> 6));
    text->push_back(continued(0));
  } else if (character < 0x10000) {
    text->push_back(static_cast<char>(0xE0 | character >> 12));
    text->push_back(continued(6));
    text->push_back(continued(0));
  } else {
    text->push_back(static_cast<char>(0xF0 | character >> 18));
    text->push_back(continued(12));
    text->push_back(continued(6));
    text->push_back(continued(0));
  }
}

}  // namespace

TextDecoder::Encoding TextDecoder::TakeMark(absl::string_view* text) {
  if (ConsumeByteOrderMark(text)) return Encoding::kUtf8;
  if (absl::ConsumePrefix(text, "\xFF\xFE")) return Encoding::kUtf16Le;
  if (absl::ConsumePrefix(text, "\xFE\xFF")) return Encoding::kUtf16Be;
  // Without a mark: a text in UTF-8 has no zeros, and one in UTF-16 nearly
  // always begins with two characters of ASCII (RFC 4627 §3).
  if (text->size() < 4) return Encoding::kUtf8;
  const auto is_zero = [&](size_t at) { return (*text)[at] == '\0'; };
  if (is_zero(0) != is_zero(1) && is_zero(0) == is_zero(2) &&
      is_zero(1) == is_zero(3)) {
    return is_zero(1) ? Encoding::kUtf16Le : Encoding::kUtf16Be;
  }
  return Encoding::kUtf8;
}

absl::string_view TextDecoder::Decode(absl::string_view piece) {
  if (encoding_ == Encoding::kUnknown) encoding_ = TakeMark(&piece);
  if (encoding_ == Encoding::kUtf8) return piece;
  text_.clear();
  for (const char byte : piece) {
    if (!half_unit_.has_value()) {
      half_unit_ = byte;
      continue;
    }
    const bool is_little = encoding_ == Encoding::kUtf16Le;
    const auto low = static_cast<unsigned char>(is_little ? *half_unit_ : byte);
    const auto high =
        static_cast<unsigned char>(is_little ? byte : *half_unit_);
    half_unit_.reset();
    if (!status_.ok() || !AddUnit(static_cast<char16_t>(high << 8 | low))) {
      break;
    }
  }
  return text_;
}

bool TextDecoder::AddUnit(char16_t unit) {
  if (IsLowSurrogate(unit) != (high_surrogate_ != 0)) {
    status_ = absl::InvalidArgumentError(
        absl::StrFormat("is not valid UTF-16: unpaired surrogate 0x%04X",
                        high_surrogate_ != 0 ? high_surrogate_ : unit));
    return false;
  }
  if (IsHighSurrogate(unit)) {
    high_surrogate_ = unit;
    return true;
  }
  if (high_surrogate_ == 0) {
    AppendUtf8(unit, &text_);
    return true;
  }
  AppendUtf8(0x10000 + ((high_surrogate_ & 0x3FFu) << 10 | (unit & 0x3FFu)),
             &text_);
  high_surrogate_ = 0;
  return true;
}

absl::Status TextDecoder::Finish() const {
  if (!status_.ok() || (!half_unit_.has_value() && high_surrogate_ == 0)) {
    return status_;
  }
  return absl::InvalidArgumentError(
      "is not valid UTF-16: it ends in the middle of a character");
}

}  // namespace trireme
