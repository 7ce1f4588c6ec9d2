// The formats of the schema registry.
#ifndef TRIREME_SERVER_SCHEMAS_SCHEMA_FORMATS_H_
#define TRIREME_SERVER_SCHEMAS_SCHEMA_FORMATS_H_

#include "server/schemas/schema_format.h"

namespace trireme {

// Schemas of Apache Avro 1.11.
class AvroFormat : public SchemaFormat {
 public:
  absl::StatusOr<std::string> Normalize(
      absl::string_view definition) const override;
  absl::Status Validate(absl::string_view definition) const override;
  // By Avro's rules of schema resolution.
  absl::Status CheckReads(absl::string_view reader,
                          absl::string_view writer) const override;
};

// JSON Schema, drafts 4 to 2020-12.
class JsonSchemaFormat : public SchemaFormat {
 public:
  absl::StatusOr<std::string> Normalize(
      absl::string_view definition) const override;
  absl::Status Validate(absl::string_view definition) const override;
  // The rules are in docs/guides/schemas.md#json-schema.
  absl::Status CheckReads(absl::string_view reader,
                          absl::string_view writer) const override;
};

// Protocol Buffers: the text of a .proto file, proto2 or proto3.
class ProtobufFormat : public SchemaFormat {
 public:
  absl::StatusOr<std::string> Normalize(
      absl::string_view definition) const override;
  absl::Status Validate(absl::string_view definition) const override;
  // The rules are in docs/guides/schemas.md#protobuf.
  absl::Status CheckReads(absl::string_view reader,
                          absl::string_view writer) const override;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_SCHEMA_FORMATS_H_
