#include "proto/common/text/line_reader.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace trireme {

bool LineReader::Next(absl::string_view* line) {
  while (!behind_blank_.has_value()) {
    absl::string_view cut;
    dropped_bytes_ = 0;
    if (!Cut(&cut)) {
      if (!status().ok()) number_ += std::exchange(blank_lines_, 0) + 1;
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
    // Lines that end with CR alone are one long line until here.
    if (!line_end_found_ && rest_.size() > line_bytes_max_ &&
        !absl::StrContains(rest_, '\n') &&
        absl::StrContains(rest_.substr(0, rest_.size() - 1), '\r')) {
      line_end_ = '\r';
      searched = 0;
    }
    const size_t end = rest_.find(line_end_, searched);
    if (end != absl::string_view::npos) {
      line_end_found_ = true;
      *line = rest_.substr(0, end);
      absl::ConsumeSuffix(line, "\r");
      rest_.remove_prefix(end + 1);
      return true;
    }
    DropLongLine();
    searched = rest_.size();
  } while (ReadOn());
  return status().ok() && CutRest(line);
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

// It keeps enough for the line not to look blank.
void LineReader::DropLongLine() {
  constexpr size_t kKeptBytes = 2;
  if (rest_.size() <= std::max(line_bytes_max_, kKeptBytes)) return;
  dropped_bytes_ += rest_.size() - kKeptBytes;
  rest_.remove_prefix(rest_.size() - kKeptBytes);
}

bool LineReader::ReadOn() {
  if (source_.has_ended()) return false;
  // The source is about to take back what rest_ is a part of.
  const bool goes_on = !rest_.empty();
  if (goes_on && rest_.data() != joined_.data()) joined_ = std::string(rest_);
  const absl::string_view text = source_.Next();
  if (goes_on) joined_.append(text.data(), text.size());
  rest_ = goes_on ? absl::string_view(joined_) : text;
  return true;
}

}  // namespace trireme
