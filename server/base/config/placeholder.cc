#include "server/base/config/placeholder.h"

#include <string>

#include "re2/re2.h"

namespace trireme {

bool HasPlaceholder(absl::string_view text) {
  static const RE2& anywhere =
      *new RE2(R"re(\$\{.*\}|\{\{.*\}\}|\$\([A-Za-z_][\w ./-]*\)|<%.*%>|)re"
               R"re((^|[-_.:])\$[A-Z][A-Z0-9_]{2,}($|[-.:]))re",
               RE2::Latin1);
  static const RE2& whole =
      *new RE2(R"re(["']?(\$\(.*\)|`.*`|\$(env:)?\w+|%\w+%|<[\w -]+>)["']?)re",
               RE2::Latin1);
  const std::string value(text);
  return RE2::PartialMatch(value, anywhere) || RE2::FullMatch(value, whole);
}

}  // namespace trireme
