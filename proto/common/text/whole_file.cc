#include "proto/common/text/whole_file.h"

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace trireme {

absl::StatusOr<std::string> ReadWholeFile(absl::string_view what,
                                          const std::string& path,
                                          size_t bytes_max,
                                          absl::StatusCode code) {
  const auto fail = [&](absl::string_view cause) {
    return absl::Status(
        code, absl::StrCat("cannot read ", what, what.empty() ? "" : " ", path,
                           ": ", cause));
  };
  std::FILE* const file = std::fopen(path.c_str(), "rbe");
  if (file == nullptr) return fail(std::strerror(errno));
  std::string text;
  char buffer[4096];
  size_t size = sizeof(buffer);
  while (size == sizeof(buffer) && text.size() <= bytes_max) {
    size = std::fread(buffer, 1, sizeof(buffer), file);
    text.append(buffer, size);
  }
  const int error = std::ferror(file) != 0 ? errno : 0;
  std::fclose(file);
  if (error != 0) return fail(std::strerror(error));
  if (text.size() > bytes_max) {
    return fail(
        absl::StrCat("it is larger than the limit of ", bytes_max, " bytes"));
  }
  return text;
}

}  // namespace trireme
