// Reads the JSON of tokens and key sets, which comes from outside.
#ifndef TRIREME_SERVER_AWS_STS_JSON_CLAIMS_H_
#define TRIREME_SERVER_AWS_STS_JSON_CLAIMS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace trireme {

// Null unless `text` is an object. What is nested too deeply is left out.
inline nlohmann::json ParseJsonObject(absl::string_view text) {
  constexpr int kDepthMax = 8;
  nlohmann::json parsed = nlohmann::json::parse(
      text.begin(), text.end(),
      [](int depth, auto /*event*/, auto& /*value*/) {
        return depth <= kDepthMax;
      },
      /*allow_exceptions=*/false);
  return parsed.is_object() ? parsed : nlohmann::json();
}

// Empty unless `object` has the field and it is a string.
inline std::string StringClaim(const nlohmann::json& object, const char* name) {
  const auto field = object.find(name);
  return field != object.end() && field->is_string() ? field->get<std::string>()
                                                     : "";
}

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_STS_JSON_CLAIMS_H_
