// Compares two versions of a .proto file (docs/guides/schemas.md#protobuf).
#ifndef TRIREME_SERVER_SCHEMAS_PROTOBUF_COMPARISON_H_
#define TRIREME_SERVER_SCHEMAS_PROTOBUF_COMPARISON_H_

#include <string>

#include "server/schemas/protobuf_file.h"

namespace trireme {

// Describes the first way in which `reader` would reject, lose or change data
// that was written with `writer`. Returns "" if there is none.
std::string CompareProtobufFiles(const ProtobufFile& reader,
                                 const ProtobufFile& writer);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_PROTOBUF_COMPARISON_H_
