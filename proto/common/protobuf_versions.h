// What differs between Protobuf 3.21, which Debian has, and current versions.
#ifndef TRIREME_PROTO_COMMON_PROTOBUF_VERSIONS_H_
#define TRIREME_PROTO_COMMON_PROTOBUF_VERSIONS_H_

#include <google/protobuf/stubs/common.h>

#include <string>

#include "absl/strings/string_view.h"

#if GOOGLE_PROTOBUF_VERSION < 4022000
#include <google/protobuf/stubs/logging.h>

// The error collectors' method, and the type of its text parameters.
#define TRIREME_RECORD_ERROR AddError
namespace trireme {
using ProtobufText = const std::string&;
using ProtobufLogSilencer = google::protobuf::LogSilencer;
}  // namespace trireme

#else

#define TRIREME_RECORD_ERROR RecordError
namespace trireme {
using ProtobufText = absl::string_view;
// These versions log through Abseil, and TakeGrpcLog drops their messages.
struct [[maybe_unused]] ProtobufLogSilencer {};
}  // namespace trireme

#endif

namespace trireme {

// Makes JSON include the fields that have their default value.
template <typename PrintOptions>
void PrintDefaultValues(PrintOptions& options) {
  if constexpr (requires { options.always_print_primitive_fields; }) {
    options.always_print_primitive_fields = true;
  } else {
    options.always_print_fields_with_no_presence = true;
  }
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROTOBUF_VERSIONS_H_
