// Knows files that are packed by their first bytes: what is said to be text and
// begins like one of them is none.
#ifndef TRIREME_PROTO_COMMON_TEXT_PACKED_FORMAT_H_
#define TRIREME_PROTO_COMMON_TEXT_PACKED_FORMAT_H_

#include "absl/strings/string_view.h"

namespace trireme {

// "gzip", "zstd", "bzip2", "xz" or "a ZIP archive or workbook"; empty: none of
// these. No text begins so.
absl::string_view PackedFormatOf(absl::string_view bytes);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_PACKED_FORMAT_H_
