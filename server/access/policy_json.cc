#include "server/access/policy_json.h"

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "proto/common/text/text_place.h"

namespace trireme {
namespace {

using nlohmann::json;

// Statement, its member, a condition's operator, key and values.
constexpr int kPolicyDepthMax = 8;

}  // namespace

absl::StatusOr<json> ReadPolicyJson(absl::string_view text) {
  std::vector<std::set<std::string>> members;  // Of the objects around.
  absl::Status wrong;
  const auto look = [&](int depth, json::parse_event_t event, json& parsed) {
    if (depth > kPolicyDepthMax) {
      wrong = absl::InvalidArgumentError("the policy is nested too deeply");
      return false;
    }
    if (event == json::parse_event_t::object_start) members.emplace_back();
    if (event == json::parse_event_t::object_end) members.pop_back();
    if (event == json::parse_event_t::key &&
        !members.back().insert(parsed.get<std::string>()).second) {
      wrong = absl::InvalidArgumentError(
          absl::StrCat("the policy has a duplicate field ", parsed.dump()));
    }
    return true;
  };
  json policy;
  // The library tells the place only by an exception.
  try {
    policy = json::parse(text.begin(), text.end(), look);
  } catch (const json::parse_error& error) {
    wrong.Update(absl::InvalidArgumentError(
        absl::StrCat("the policy is not valid JSON: syntax error at ",
                     PlaceIn(text, error.byte - 1))));
  } catch (const json::out_of_range&) {
    wrong.Update(absl::InvalidArgumentError(
        "the policy contains a number that is out of range"));
  }
  if (!wrong.ok()) return wrong;
  if (!policy.is_object()) {
    return absl::InvalidArgumentError("the policy is not a JSON object");
  }
  return policy;
}

}  // namespace trireme
