// What a schema's definition may be, whatever format it is written in: Avro,
// JSON Schema or Protocol Buffers.
#ifndef TRIREME_SERVER_SCHEMAS_SCHEMA_FORMAT_H_
#define TRIREME_SERVER_SCHEMAS_SCHEMA_FORMAT_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// Of a definition's types within types: what people write has a handful.
inline constexpr int kSchemaDepthMax = 64;
// Of types that lead to each other by their names.
inline constexpr int kComparisonDepthMax = 500;

class SchemaFormat {
 public:
  virtual ~SchemaFormat() = default;

  // The definition without white space, comments and the order of JSON fields.
  // Stored keys are hashes of the result, so it must never change for a
  // definition that an earlier release accepted. It therefore checks only the
  // syntax, and returns kInvalidArgument for that.
  virtual absl::StatusOr<std::string> Normalize(
      absl::string_view definition) const = 0;
  // The full check of a new version. kInvalidArgument says what is wrong.
  // Versions that an earlier release stored may fail it.
  virtual absl::Status Validate(absl::string_view definition) const = 0;
  // Whether a consumer with the definition `reader` can read all records of a
  // producer with the definition `writer`. kInvalidArgument names the first
  // obstacle. FailedPrecondition means that a definition is too broken to be
  // compared.
  virtual absl::Status CheckReads(absl::string_view reader,
                                  absl::string_view writer) const = 0;

 protected:
  // These build the results of the functions above.
  static absl::Status AsValidity(absl::string_view format_name,
                                 const absl::Status& parsed);
  static absl::Status AsCompatibility(absl::string_view problem);  // "" is OK.
  static absl::Status NotComparable(const absl::Status& parsed);
};

// By its name: AVRO, JSON, PROTOBUF. Null: there is none of that name.
const SchemaFormat* SchemaFormatNamed(absl::string_view name);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_SCHEMA_FORMAT_H_
