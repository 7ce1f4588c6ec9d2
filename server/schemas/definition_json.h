// Definitions that are JSON.
#ifndef TRIREME_SERVER_SCHEMAS_DEFINITION_JSON_H_
#define TRIREME_SERVER_SCHEMAS_DEFINITION_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace trireme {

// InvalidArgument for what is none, or is nested too deep to be walked through.
absl::StatusOr<nlohmann::json> ParseDefinitionJson(
    absl::string_view definition);

// The value as ASCII text for an error message, cut short if it is long.
std::string AbbreviateJson(const nlohmann::json& value);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_DEFINITION_JSON_H_
