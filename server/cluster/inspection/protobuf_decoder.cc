#include "server/cluster/inspection/protobuf_decoder.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/io/zero_copy_stream_impl_lite.h"
#include "google/protobuf/stubs/logging.h"
#include "google/protobuf/util/json_util.h"
#include "google/protobuf/util/type_resolver_util.h"
#include "google/protobuf/wire_format_lite.h"

namespace trireme {
namespace {

namespace protobuf = google::protobuf;
using Wire = protobuf::internal::WireFormatLite;

constexpr char kTypeUrlPrefix[] = "type.googleapis.com";
// An entry of a repeated or unknown field, with the allocator's overhead.
constexpr size_t kParsedFieldBytes = 16;
constexpr size_t kParsedStringBytes = 48;
constexpr int kPrintedBlockBytes = 256;

absl::Status TooLargeToDecode(absl::string_view form) {
  return absl::InvalidArgumentError(absl::StrCat(
      "the Protobuf message exceeds the limit of ",
      ProtobufDecoder::kMemoryBytesMax, " bytes for decoding ", form));
}

// Collects JSON up to the limit.
class BoundedJson : public protobuf::io::CopyingOutputStream {
 public:
  bool Write(const void* bytes, int size) override {
    if (!is_full())
      text_.append(static_cast<const char*>(bytes), static_cast<size_t>(size));
    return !is_full();
  }
  bool is_full() const {
    return text_.size() > ProtobufDecoder::kMemoryBytesMax;
  }
  std::string Take() { return std::move(text_); }

 private:
  std::string text_;
};

// Protobuf ignores errors of its output, so the input ends instead.
class InputUntilFull : public protobuf::io::CopyingInputStream {
 public:
  InputUntilFull(absl::string_view bytes, const BoundedJson* output)
      : rest_(bytes), output_(output) {}

  int Read(void* to, int size) override {
    if (output_->is_full()) return -1;
    const size_t count =
        rest_.copy(static_cast<char*>(to), static_cast<size_t>(size));
    rest_.remove_prefix(count);
    return static_cast<int>(count);
  }

 private:
  absl::string_view rest_;
  const BoundedJson* const output_;
};

}  // namespace

ProtobufDecoder::ProtobufDecoder(std::unique_ptr<ProtobufFile> file)
    : file_(std::move(file)), types_(file_->messages()) {
  std::sort(types_.begin(), types_.end(), [](const auto* a, const auto* b) {
    return a->full_name() < b->full_name();
  });
  if (types_.empty()) return;
  resolver_.reset(protobuf::util::NewTypeResolverForDescriptorPool(
      kTypeUrlPrefix, types_.front()->file()->pool()));
}

// The recursion ends at the limit of `in`, as that of the parser does.
// NOLINTNEXTLINE(misc-no-recursion)
bool ProtobufDecoder::Measure(const protobuf::Descriptor* type,
                              protobuf::io::CodedInputStream* in,
                              size_t* bytes) {
  if (type != nullptr) {
    const auto [size, is_new] = sizes_.try_emplace(type);
    if (is_new) size->second = factory_.GetPrototype(type)->SpaceUsedLong();
    *bytes += size->second;
  }
  bool is_valid = in->IncrementRecursionDepth();
  while (is_valid && *bytes <= kMemoryBytesMax) {
    const uint32_t tag = in->ReadTag();
    const Wire::WireType wire = Wire::GetTagWireType(tag);
    if (tag == 0 || wire == Wire::WIRETYPE_END_GROUP) break;
    const int number = Wire::GetTagFieldNumber(tag);
    const protobuf::FieldDescriptor* field = nullptr;
    if (type != nullptr) {
      field = type->FindFieldByNumber(number);
      if (field == nullptr)
        field = type->file()->pool()->FindExtensionByNumber(type, number);
    }
    const protobuf::Descriptor* const nested =
        field == nullptr ? nullptr : field->message_type();
    *bytes += kParsedFieldBytes;
    if (wire == Wire::WIRETYPE_START_GROUP) {
      *bytes += kParsedStringBytes;
      is_valid = Measure(nested, in, bytes);
    } else if (wire == Wire::WIRETYPE_LENGTH_DELIMITED && nested != nullptr) {
      const auto limit = in->ReadLengthAndPushLimit();
      is_valid = Measure(nested, in, bytes);
      in->PopLimit(limit);
    } else {
      if (wire == Wire::WIRETYPE_LENGTH_DELIMITED) *bytes += kParsedStringBytes;
      is_valid = Wire::SkipField(in, tag);
    }
  }
  in->DecrementRecursionDepth();
  return is_valid && *bytes <= kMemoryBytesMax;
}

absl::StatusOr<std::string> ProtobufDecoder::Print(
    const protobuf::Message& message) const {
  const std::string& name = message.GetDescriptor()->full_name();
  const std::string bytes = message.SerializeAsString();
  BoundedJson json;
  InputUntilFull rest(bytes, &json);
  protobuf::io::CopyingInputStreamAdaptor in(&rest, kPrintedBlockBytes);
  protobuf::io::CopyingOutputStreamAdaptor out(&json);
  protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  const bool is_printed =
      protobuf::util::BinaryToJsonStream(
          resolver_.get(), absl::StrCat(kTypeUrlPrefix, "/", name), &in, &out,
          options)
          .ok();
  out.Flush();
  if (json.is_full()) return TooLargeToDecode("as JSON");
  if (is_printed) return json.Take();
  return absl::InvalidArgumentError(
      absl::StrCat("the record is not a valid ", name));
}

absl::StatusOr<std::string> ProtobufDecoder::ToJson(absl::string_view payload) {
  if (payload.size() > kPayloadBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the Protobuf message has ", payload.size(),
                     " bytes; the limit for decoding is ", kPayloadBytesMax));
  }
  protobuf::io::ArrayInputStream bytes(payload.data(),
                                       static_cast<int>(payload.size()));
  protobuf::io::CodedInputStream in(&bytes);
  uint32_t index = 0;
  if (!in.ReadVarint32(&index) || index >= types_.size()) {
    return absl::InvalidArgumentError(
        "the record does not begin with the index of a message of its schema");
  }
  const absl::string_view body =
      payload.substr(static_cast<size_t>(in.CurrentPosition()));
  size_t parsed_bytes = 0;
  const bool is_measured = Measure(types_[index], &in, &parsed_bytes);
  if (parsed_bytes > kMemoryBytesMax) return TooLargeToDecode("in memory");
  // Protobuf would log a line for each record that has invalid UTF-8.
  const protobuf::LogSilencer silence;
  const std::unique_ptr<protobuf::Message> message(
      factory_.GetPrototype(types_[index])->New());
  if (!is_measured ||
      !message->ParseFromArray(body.data(), static_cast<int>(body.size()))) {
    return absl::InvalidArgumentError(
        absl::StrCat("the record is not a valid ", types_[index]->full_name()));
  }
  return Print(*message);
}

}  // namespace trireme
