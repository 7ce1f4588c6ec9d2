#include "proto/common/text/field_path.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

// Turns "$.items[0].sku" into "items.0.sku", and "a[*].b" into "a.b".
std::string DottedPath(absl::string_view path) {
  std::string dotted;
  while (!path.empty()) {
    if (absl::ConsumePrefix(&path, "[*]")) continue;
    const size_t end = path.find_first_not_of("0123456789", 1);
    if (path[0] == '[' && end > 1 && end < path.size() && path[end] == ']') {
      absl::StrAppend(&dotted, ".", path.substr(1, end - 1));
      path.remove_prefix(end + 1);
    } else {
      dotted.push_back(path[0]);
      path.remove_prefix(1);
    }
  }
  absl::string_view rest = dotted;
  if (!absl::ConsumePrefix(&rest, "$.")) absl::ConsumePrefix(&rest, ".");
  return std::string(rest);
}

}  // namespace

FieldPath::FieldPath(absl::string_view text) : readings_{std::string(text)} {
  std::string dotted = DottedPath(text);
  if (dotted != text) readings_.push_back(std::move(dotted));
}

}  // namespace trireme
