#include "proto/common/text/packed_format.h"

#include "absl/strings/match.h"

namespace trireme {
namespace {

struct Format {
  absl::string_view magic;
  absl::string_view name;
};
constexpr Format kFormats[] = {
    {"\x1F\x8B\x08", "gzip"},
    {"\x28\xB5\x2F\xFD", "zstd"},
    {{"\xFD\x37zXZ\0", 6}, "xz"},
    {{"PK\3\4", 4}, "a ZIP archive or workbook"},
};
// Its first block's magic, behind "BZh" and a digit, which a text may have.
constexpr absl::string_view kBzip2Block = "1AY&SY";
constexpr size_t kBzip2HeaderBytes = 4;

}  // namespace

absl::string_view PackedFormatOf(absl::string_view bytes) {
  for (const Format& format : kFormats) {
    if (absl::StartsWith(bytes, format.magic)) return format.name;
  }
  if (absl::StartsWith(bytes, "BZh") && bytes.size() > kBzip2HeaderBytes &&
      absl::StartsWith(bytes.substr(kBzip2HeaderBytes), kBzip2Block)) {
    return "bzip2";
  }
  return "";
}

}  // namespace trireme
