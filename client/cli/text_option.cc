#include "client/cli/text_option.h"

#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "client/cli/open_file.h"
#include "client/status_macros.h"
#include "storage/text/text_decoder.h"

namespace trireme::cli {

absl::StatusOr<std::string> ReadTextOption(const std::string& value) {
  absl::string_view path = value;
  if (!absl::ConsumePrefix(&path, "file://")) return value;
  std::ifstream file;
  CLIENT_RETURN_IF_ERROR(OpenFile(std::string(path), file));
  std::ostringstream content;
  content << file.rdbuf();
  if (!content.good()) {
    return absl::InvalidArgumentError(
        absl::StrCat("file ", path, " is empty or cannot be read"));
  }
  TextDecoder decoder;
  const std::string bytes = content.str();
  std::string decoded(decoder.Decode(bytes));
  const absl::Status status = decoder.Finish();
  if (status.ok()) return decoded;
  return absl::InvalidArgumentError(
      absl::StrCat("file ", path, " ", status.message()));
}

}  // namespace trireme::cli
