#include "proto/common/text/decoded_source.h"

#include "absl/strings/str_cat.h"
#include "proto/common/text/packed_format.h"

namespace trireme {

absl::string_view DecodedSource::Next() {
  absl::string_view text;
  while (text.empty() && !ended_) {
    const absl::string_view piece = source_();
    if (!std::exchange(begun_, true) && !PackedFormatOf(piece).empty()) {
      status_ = absl::InvalidArgumentError(
          absl::StrCat("is compressed data (", PackedFormatOf(piece),
                       "), not text; decompress it first"));
    } else {
      text = decoder_.Decode(piece, /*is_last=*/piece.empty());
      status_ = decoder_.status();
    }
    ended_ = piece.empty() || !status_.ok();
  }
  return text;
}

}  // namespace trireme
