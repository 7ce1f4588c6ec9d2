#include <string>

#include "server/schemas/protobuf_comparison.h"
#include "server/schemas/protobuf_file.h"
#include "server/schemas/schema_formats.h"

namespace trireme {
namespace {

constexpr absl::string_view kProtoFileName = ".proto file";

}  // namespace

absl::StatusOr<std::string> ProtobufFormat::Normalize(
    absl::string_view definition) const {
  const auto file = ParseProtobufSyntax(definition);
  if (file.ok()) return file->SerializeAsString();
  return AsValidity(kProtoFileName, file.status());
}

absl::Status ProtobufFormat::Validate(absl::string_view definition) const {
  return AsValidity(kProtoFileName, ProtobufFile::Build(definition).status());
}

absl::Status ProtobufFormat::CheckReads(absl::string_view reader,
                                        absl::string_view writer) const {
  const auto read = ProtobufFile::Build(reader);
  if (!read.ok()) return NotComparable(read.status());
  const auto written = ProtobufFile::Build(writer);
  if (!written.ok()) return NotComparable(written.status());
  return AsCompatibility(CompareProtobufFiles(**read, **written));
}

}  // namespace trireme
