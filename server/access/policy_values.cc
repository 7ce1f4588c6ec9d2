#include "server/access/policy_values.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"

namespace trireme {
namespace {

absl::StatusOr<PolicyText> ReadText(const nlohmann::json& value,
                                    absl::string_view path,
                                    Wildcards wildcards) {
  if (value.is_structured() || value.is_null()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " must be a string or a list of strings"));
  }
  absl::StatusOr<PolicyText> text = PolicyText::Parse(
      value.is_string() ? value.get_ref<const std::string&>() : value.dump(),
      wildcards);
  if (text.ok()) return text;
  return absl::InvalidArgumentError(
      absl::StrCat(path, " ", text.status().message()));
}

}  // namespace

absl::StatusOr<std::vector<PolicyText>> ReadPolicyTexts(
    const nlohmann::json& value, absl::string_view path, Wildcards wildcards) {
  std::vector<PolicyText> texts;
  const auto add = [&](const nlohmann::json& one) -> absl::Status {
    absl::StatusOr<PolicyText> text = ReadText(one, path, wildcards);
    if (!text.ok()) return text.status();
    texts.push_back(*std::move(text));
    return absl::OkStatus();
  };
  if (!value.is_array()) {
    if (absl::Status added = add(value); !added.ok()) return added;
    return texts;
  }
  if (value.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " must not be an empty list"));
  }
  for (const nlohmann::json& one : value) {
    if (absl::Status added = add(one); !added.ok()) return added;
  }
  return texts;
}

}  // namespace trireme
