#include "storage/objects/aws_profile.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/common/text/line_reader.h"

namespace trireme {
namespace {

// Each nested name repeats its parent's, which must not multiply the memory.
constexpr size_t kParentBytesMax = 64;

}  // namespace

std::map<std::string, std::string> ReadAwsProfile(absl::string_view text,
                                                  absl::string_view section) {
  std::map<std::string, std::string> values;
  LineReader lines([text]() mutable { return std::exchange(text, {}); });
  bool is_in_section = false;
  std::string parent;  // The section's last setting that was not nested.
  size_t parent_indent = 0;
  for (absl::string_view line; lines.Next(&line);) {
    const size_t indent = line.find_first_not_of(" \t");
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#' || line[0] == ';') continue;
    const bool is_nested = !parent.empty() && indent > parent_indent;
    if (!is_nested && absl::ConsumePrefix(&line, "[")) {
      is_in_section =
          absl::StripAsciiWhitespace(line.substr(0, line.find(']'))) == section;
      parent.clear();
      continue;
    }
    const std::pair<absl::string_view, absl::string_view> setting =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    std::string name =
        absl::AsciiStrToLower(absl::StripAsciiWhitespace(setting.first));
    if (is_nested) {
      name = absl::StrCat(parent, ".", name);
    } else {
      parent = name.substr(0, kParentBytesMax);
      parent_indent = indent;
    }
    if (is_in_section) {
      values[name] = std::string(absl::StripAsciiWhitespace(setting.second));
    }
  }
  return values;
}

}  // namespace trireme
