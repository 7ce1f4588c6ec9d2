// ProtobufDecoder converts the payloads of Glue's Protobuf serializer to JSON.
//
// One thread.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_PROTOBUF_DECODER_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_PROTOBUF_DECODER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/dynamic_message.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/util/type_resolver.h"
#include "server/schemas/protobuf_file.h"

namespace trireme {

class ProtobufDecoder {
 public:
  static constexpr size_t kPayloadBytesMax = 1U << 20;
  // Of the parsed message, and of its JSON. Two bytes of a payload can stand
  // for kilobytes of either.
  static constexpr size_t kMemoryBytesMax = 16U << 20;

  explicit ProtobufDecoder(std::unique_ptr<ProtobufFile> file);

  // A payload is the index of its message type as a varint, then the message.
  // Errors: InvalidArgument.
  absl::StatusOr<std::string> ToJson(absl::string_view payload);

 private:
  // Adds an estimate of the parsed size of the fields up to the end of `in`, or
  // of a group. False if they are malformed, or once `bytes` exceeds the limit.
  bool Measure(const google::protobuf::Descriptor* type,
               google::protobuf::io::CodedInputStream* in, size_t* bytes);
  bool MeasureAny(google::protobuf::io::CodedInputStream* in, size_t* bytes);
  absl::Status CheckSize(const google::protobuf::Descriptor& type,
                         absl::string_view body);
  absl::StatusOr<std::string> Print(const google::protobuf::Message& message);

  const std::unique_ptr<ProtobufFile> file_;
  // By full name, which is how Glue numbers them.
  std::vector<const google::protobuf::Descriptor*> types_;
  const size_t longest_name_;
  const bool has_reserved_name_;
  google::protobuf::DynamicMessageFactory factory_;
  // The size of an empty message.
  absl::flat_hash_map<const google::protobuf::Descriptor*, size_t> sizes_;
  std::unique_ptr<google::protobuf::util::TypeResolver> resolver_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_PROTOBUF_DECODER_H_
