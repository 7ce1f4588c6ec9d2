// Schemas of Apache Avro 1.11.
#ifndef TRIREME_SERVER_SCHEMAS_AVRO_FORMAT_H_
#define TRIREME_SERVER_SCHEMAS_AVRO_FORMAT_H_

#include "server/schemas/schema_format.h"

namespace trireme {

class AvroFormat : public SchemaFormat {
 public:
  absl::StatusOr<std::string> Normalize(
      absl::string_view definition) const override;
  absl::Status Validate(absl::string_view definition) const override;
  // By Avro's rules of schema resolution.
  absl::Status CheckReads(absl::string_view reader,
                          absl::string_view writer) const override;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_AVRO_FORMAT_H_
