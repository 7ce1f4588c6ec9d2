// Which versions of a schema must be able to read what others wrote: the modes
// of AWS Glue (docs/guides/schemas.md#compatibility).
#ifndef TRIREME_SERVER_SCHEMAS_SCHEMA_COMPATIBILITY_H_
#define TRIREME_SERVER_SCHEMAS_SCHEMA_COMPATIBILITY_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/schemas/schema_format.h"

namespace trireme {

inline constexpr absl::string_view kCompatibilityModes[] = {
    "NONE",    "DISABLED",    "BACKWARD", "BACKWARD_ALL",
    "FORWARD", "FORWARD_ALL", "FULL",     "FULL_ALL"};

// Whether `definition` may follow these, by their numbers. kInvalidArgument
// says which version it breaks with, and by what. `definition` must have passed
// SchemaFormat::Validate.
absl::Status CheckMayFollow(const SchemaFormat& format, absl::string_view mode,
                            absl::string_view definition,
                            const std::map<uint32_t, std::string>& earlier);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_SCHEMA_COMPATIBILITY_H_
