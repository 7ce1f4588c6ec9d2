#include "server/schemas/schema_format.h"

#include "absl/strings/str_cat.h"
#include "server/schemas/schema_formats.h"
#include "storage/base/errors.h"

namespace trireme {

absl::Status SchemaFormat::AsValidity(absl::string_view format_name,
                                      const absl::Status& parsed) {
  if (parsed.ok()) return parsed;
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the definition is not a valid ", format_name,
                                ": ", parsed.message()));
}

absl::Status SchemaFormat::AsCompatibility(absl::string_view problem) {
  if (problem.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument, problem);
}

absl::Status SchemaFormat::NotComparable(const absl::Status& parsed) {
  return absl::FailedPreconditionError(parsed.message());
}

const SchemaFormat* SchemaFormatNamed(absl::string_view name) {
  static const AvroFormat avro;
  static const JsonSchemaFormat json;
  static const ProtobufFormat protobuf;
  if (name == "AVRO") return &avro;
  if (name == "JSON") return &json;
  return name == "PROTOBUF" ? &protobuf : nullptr;
}

}  // namespace trireme
