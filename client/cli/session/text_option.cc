#include "client/cli/session/text_option.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "client/status_macros.h"
#include "proto/common/text/text_decoder.h"
#include "proto/common/text/whole_file.h"

namespace trireme::cli {

absl::StatusOr<std::string> ReadTextOption(const std::string& value) {
  absl::string_view path = value;
  if (!absl::ConsumePrefix(&path, "file://")) return value;
  // Far more than any policy, schema or mapping may have.
  constexpr size_t kFileBytesMax = 4 << 20;
  CLIENT_ASSIGN_OR_RETURN(const std::string bytes,
                          ReadWholeFile("", std::string(path), kFileBytesMax,
                                        absl::StatusCode::kInvalidArgument));
  if (bytes.empty())
    return absl::InvalidArgumentError(
        absl::StrCat("file ", path, " is empty or cannot be read"));
  TextDecoder decoder;
  const absl::StatusOr<absl::string_view> text = decoder.DecodeAll(bytes);
  if (text.ok()) return std::string(*text);
  return absl::InvalidArgumentError(
      absl::StrCat("file ", path, " ", text.status().message()));
}

}  // namespace trireme::cli
