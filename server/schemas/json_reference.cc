#include "server/schemas/json_reference.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/common/text/percent_decoding.h"

namespace trireme {
namespace {

std::string WithoutDotSegments(absl::string_view path) {
  std::vector<absl::string_view> kept;
  for (const absl::string_view segment : absl::StrSplit(path, '/')) {
    if (segment == ".." && !kept.empty() && !kept.back().empty() &&
        kept.back() != "..") {
      kept.pop_back();
    } else if (segment != ".") {
      kept.push_back(segment);
    }
  }
  return absl::StrJoin(kept, "/");
}

std::string ResolveUri(absl::string_view base, absl::string_view uri) {
  if (uri.empty()) return std::string(base);
  if (uri.find(':') < uri.find('/')) return std::string(uri);
  if (absl::StartsWith(uri, "//"))
    return absl::StrCat(base.substr(0, base.find(':') + 1), uri);
  const size_t authority = base.find("://");
  const size_t path_start =
      authority == absl::string_view::npos
          ? 0
          : std::min(base.find('/', authority + 3), base.size());
  const absl::string_view path = base.substr(path_start);
  absl::string_view directory = path.substr(0, path.rfind('/') + 1);
  if (path.empty() && path_start > 0) directory = "/";
  if (uri.front() == '/') directory = "";
  return absl::StrCat(base.substr(0, path_start),
                      WithoutDotSegments(absl::StrCat(directory, uri)));
}

}  // namespace

JsonReference ResolveJsonReference(absl::string_view base,
                                   absl::string_view reference) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(reference, absl::MaxSplits('#', 1));
  return {ResolveUri(base, parts.first), PercentDecode(parts.second)};
}

const nlohmann::json* FindJsonPointer(const nlohmann::json& root,
                                      absl::string_view pointer) {
  const nlohmann::json* at = &root;
  while (absl::ConsumePrefix(&pointer, "/")) {
    const absl::string_view token = pointer.substr(0, pointer.find('/'));
    pointer.remove_prefix(token.size());
    size_t index = 0;
    if (at->is_array() && absl::SimpleAtoi(token, &index) &&
        index < at->size()) {
      at = &(*at)[index];
      continue;
    }
    const auto found =
        at->find(absl::StrReplaceAll(token, {{"~1", "/"}, {"~0", "~"}}));
    if (found == at->end()) return nullptr;
    at = &*found;
  }
  return pointer.empty() ? at : nullptr;
}

}  // namespace trireme
