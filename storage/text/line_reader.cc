#include "storage/text/line_reader.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "storage/text/packed_format.h"

namespace trireme {

bool LineReader::Next(absl::string_view* line) {
  while (!behind_blank_.has_value()) {
    absl::string_view cut;
    if (!Cut(&cut)) {
      if (!status_.ok()) number_ += std::exchange(blank_lines_, 0) + 1;
      return false;
    }
    if (cut.empty()) {
      ++blank_lines_;
    } else {
      behind_blank_ = cut;
    }
  }
  ++number_;
  if (blank_lines_ > 0) {
    --blank_lines_;
    *line = {};
  } else {
    *line = *std::exchange(behind_blank_, std::nullopt);
  }
  return true;
}

bool LineReader::Cut(absl::string_view* line) {
  size_t searched = 0;
  do {
    const size_t end = rest_.find(line_end_, searched);
    if (end != absl::string_view::npos) {
      line_end_found_ = true;
      *line = rest_.substr(0, end);
      absl::ConsumeSuffix(line, "\r");
      rest_.remove_prefix(end + 1);
      return true;
    }
    searched = rest_.size();
  } while (ReadOn());
  return status_.ok() && CutRest(line);
}

bool LineReader::CutRest(absl::string_view* line) {
  if (rest_.empty()) return false;
  if (!line_end_found_ && absl::StrContains(rest_, '\r')) {
    line_end_ = '\r';
    return Cut(line);
  }
  *line = std::exchange(rest_, {});
  absl::ConsumeSuffix(line, "\r");
  return true;
}

bool LineReader::ReadOn() {
  if (ended_) return false;
  // The source is about to take back what rest_ is a part of.
  const bool goes_on = !rest_.empty();
  if (goes_on && rest_.data() != joined_.data()) joined_ = std::string(rest_);
  const absl::string_view piece = source_();
  absl::string_view text;
  if (piece.empty()) {
    status_ = decoder_.Finish();
  } else if (!std::exchange(begun_, true) && !PackedFormatOf(piece).empty()) {
    status_ = absl::InvalidArgumentError(
        absl::StrCat("is compressed data (", PackedFormatOf(piece),
                     "), not text; decompress it first"));
  } else {
    text = decoder_.Decode(piece);
    status_ = decoder_.status();
  }
  ended_ = piece.empty() || !status_.ok();
  if (goes_on) {
    joined_.append(text.data(), text.size());
    text = joined_;
  }
  rest_ = text;
  return true;
}

}  // namespace trireme
