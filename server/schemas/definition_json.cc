#include "server/schemas/definition_json.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

constexpr int kNestingMax = 200;

// The parser's own callback could check this, but makes it take quadratic time.
bool IsNestedTooDeeply(absl::string_view text) {
  int depth = 0;
  bool is_in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (is_in_string) {
      if (c == '\\') ++i;
      is_in_string = c != '"';
    } else if (c == ']' || c == '}') {
      --depth;
    } else if (!absl::ascii_isspace(c)) {
      if (depth > kNestingMax) return true;
      if (c == '[' || c == '{') ++depth;
      is_in_string = c == '"';
    }
  }
  return false;
}

}  // namespace

absl::StatusOr<nlohmann::json> ParseDefinitionJson(
    absl::string_view definition) {
  if (IsNestedTooDeeply(definition)) {
    return absl::InvalidArgumentError(
        absl::StrCat("it is nested more than ", kNestingMax, " levels deep"));
  }
  nlohmann::json parsed = nlohmann::json::parse(definition, nullptr,
                                                /*allow_exceptions=*/false);
  if (parsed.is_discarded())
    return absl::InvalidArgumentError("it is not valid JSON");
  return parsed;
}

std::string AbbreviateJson(const nlohmann::json& value) {
  constexpr size_t kCharactersMax = 80;
  const std::string text = value.dump(-1, ' ', /*ensure_ascii=*/true);
  return text.size() <= kCharactersMax ? text
                                       : text.substr(0, kCharactersMax) + "...";
}

}  // namespace trireme
