// Protocol Buffers: the text of a .proto file, proto2 or proto3.
#ifndef TRIREME_SERVER_SCHEMAS_PROTOBUF_FORMAT_H_
#define TRIREME_SERVER_SCHEMAS_PROTOBUF_FORMAT_H_

#include "server/schemas/schema_format.h"

namespace trireme {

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

#endif  // TRIREME_SERVER_SCHEMAS_PROTOBUF_FORMAT_H_
