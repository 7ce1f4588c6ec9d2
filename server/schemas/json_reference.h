// The URIs and JSON Pointers of `$id` and `$ref`.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_REFERENCE_H_
#define TRIREME_SERVER_SCHEMAS_JSON_REFERENCE_H_

#include <string>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace trireme {

struct JsonReference {
  std::string document;  // The URI without its fragment.
  std::string fragment;  // Percent-decoded, without the '#'.
};

// Resolves `reference` against the URI `base`, as RFC 3986 section 5.2 does.
JsonReference ResolveJsonReference(absl::string_view base,
                                   absl::string_view reference);

// The value at a JSON Pointer (RFC 6901), or null if there is none.
const nlohmann::json* FindJsonPointer(const nlohmann::json& root,
                                      absl::string_view pointer);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_REFERENCE_H_
