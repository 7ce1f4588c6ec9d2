// FieldPath names a field of a JSON value (docs/reference/field-paths.md).
//
// A field's name may contain dots, so a path cannot be split into steps in
// advance. The caller walks its own form of the JSON, and asks Follow about
// each name or array index. Immutable.
#ifndef TRIREME_PROTO_COMMON_TEXT_FIELD_PATH_H_
#define TRIREME_PROTO_COMMON_TEXT_FIELD_PATH_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace trireme {

class FieldPath {
 public:
  struct Match {
    bool is_whole = false;  // The path ends at this field.
    // Otherwise the part of the path to follow inside the field, if any.
    std::optional<absl::string_view> rest;
  };

  explicit FieldPath(absl::string_view text);

  const std::string& text() const { return readings_.front(); }
  // The dotted paths to try, in order: the text itself, and then its meaning in
  // the notation of jq or JSONPath, if that differs. The text comes first
  // because names such as "$" and "tags[0]" occur in records.
  const std::vector<std::string>& readings() const { return readings_; }
  // Whether it names the whole value, as "" and "." do.
  bool is_root() const { return readings_.back().empty(); }

  // `path` is a reading, or the rest of one.
  static Match Follow(absl::string_view path, absl::string_view name) {
    if (!absl::ConsumePrefix(&path, name)) return {};
    if (path.empty()) return {true, std::nullopt};
    if (!absl::ConsumePrefix(&path, ".")) return {};
    return {false, path};
  }

 private:
  std::vector<std::string> readings_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_FIELD_PATH_H_
