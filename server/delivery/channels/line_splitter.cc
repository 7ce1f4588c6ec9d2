#include "server/delivery/channels/line_splitter.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"

namespace trireme {

absl::Status LineSplitter::Add(absl::string_view bytes, TakeLine take) {
  while (true) {
    const size_t end = bytes.find('\n');
    absl::StrAppend(&unfinished_, bytes.substr(0, end));
    if (unfinished_.size() > kLineBytesMax) {
      return absl::ResourceExhaustedError(absl::StrCat(
          "a line exceeds the limit of ", kLineBytesMax, " bytes"));
    }
    if (end == absl::string_view::npos) return absl::OkStatus();
    if (!absl::StripAsciiWhitespace(unfinished_).empty())
      RETURN_IF_ERROR(take(unfinished_));
    unfinished_.clear();
    bytes.remove_prefix(end + 1);
  }
}

}  // namespace trireme
