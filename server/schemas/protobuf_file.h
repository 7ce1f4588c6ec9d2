// Parses the text of a .proto file, and builds its descriptors with protobuf's
// own DescriptorPool, which applies the same checks as protoc.
#ifndef TRIREME_SERVER_SCHEMAS_PROTOBUF_FILE_H_
#define TRIREME_SERVER_SCHEMAS_PROTOBUF_FILE_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/descriptor.pb.h"

namespace trireme {

// Checks only the syntax. InvalidArgument gives the line and column.
absl::StatusOr<google::protobuf::FileDescriptorProto> ParseProtobufSyntax(
    absl::string_view definition);

// A valid file, with the pool that owns its descriptors. Immutable.
//
// The registry holds single files, so the only imports that it can resolve are
// protobuf's well-known types. Types from other imports are known by name only.
class ProtobufFile {
 public:
  // InvalidArgument names the element that is wrong.
  static absl::StatusOr<std::unique_ptr<ProtobufFile>> Build(
      absl::string_view definition);

  const google::protobuf::FileDescriptor& descriptor() const { return *file_; }
  bool is_proto3() const { return is_proto3_; }
  // All messages of the file, including nested ones and map entries.
  const std::vector<const google::protobuf::Descriptor*>& messages() const {
    return messages_;
  }
  const std::set<std::string>& unresolved_imports() const {
    return unresolved_imports_;
  }
  // Whether the type of `field` comes from an unresolved import.
  bool IsUnresolved(const google::protobuf::FieldDescriptor& field) const;

 private:
  void Import(const google::protobuf::FileDescriptor& well_known);
  void AddMessage(const google::protobuf::Descriptor& message);
  absl::Status CheckUnresolvedTypes() const;

  google::protobuf::DescriptorPool pool_;
  const google::protobuf::FileDescriptor* file_ = nullptr;
  bool is_proto3_ = false;
  std::vector<const google::protobuf::Descriptor*> messages_;
  std::set<std::string> unresolved_imports_;
};

// The full name of the field's message or enum type, or "" for a scalar.
std::string TypeNameOf(const google::protobuf::FieldDescriptor& field);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_PROTOBUF_FILE_H_
