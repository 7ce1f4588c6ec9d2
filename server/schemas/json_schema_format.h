// JSON Schema, drafts 4 to 2020-12.
#ifndef TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_FORMAT_H_
#define TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_FORMAT_H_

#include "server/schemas/schema_format.h"

namespace trireme {

class JsonSchemaFormat : public SchemaFormat {
 public:
  absl::StatusOr<std::string> Normalize(
      absl::string_view definition) const override;
  absl::Status Validate(absl::string_view definition) const override;
  // The rules are in docs/guides/schemas.md#json-schema.
  absl::Status CheckReads(absl::string_view reader,
                          absl::string_view writer) const override;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_JSON_SCHEMA_FORMAT_H_
