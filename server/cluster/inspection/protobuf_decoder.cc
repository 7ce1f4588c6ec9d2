#include "server/cluster/inspection/protobuf_decoder.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/any.pb.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/io/zero_copy_stream_impl_lite.h"
#include "google/protobuf/struct.pb.h"
#include "google/protobuf/util/json_util.h"
#include "google/protobuf/util/type_resolver_util.h"
#include "google/protobuf/wire_format_lite.h"
#include "proto/common/protobuf_versions.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

namespace protobuf = google::protobuf;
using Wire = protobuf::internal::WireFormatLite;

constexpr char kTypeUrlPrefix[] = "type.googleapis.com";
// An entry of a repeated or unknown field, with the allocator's overhead.
constexpr size_t kParsedFieldBytes = 16;
constexpr size_t kParsedStringBytes = 48;
// The printer goes on when its output is full, so its input is limited too.
constexpr size_t kPrintedBytesMax = 16 * ProtobufDecoder::kMemoryBytesMax;
constexpr char kAnyName[] = "google.protobuf.Any";

absl::Status TooLargeToDecode(absl::string_view form) {
  return absl::InvalidArgumentError(absl::StrCat(
      "the Protobuf message exceeds the limit of ",
      ProtobufDecoder::kMemoryBytesMax, " bytes for decoding ", form));
}

absl::Status NotValidAs(const protobuf::Descriptor& type) {
  return absl::InvalidArgumentError(
      absl::StrCat("the record is not a valid ", type.full_name()));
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

// The longest name that JSON can have for a byte of a message of `file`.
size_t LongestNameIn(const ProtobufFile& file) {
  size_t longest = 0;
  const auto add_values = [&longest](const protobuf::EnumDescriptor& type) {
    for (int i = 0; i < type.value_count(); ++i)
      longest = std::max(longest, type.value(i)->name().size());
  };
  const auto add_scope = [&](const auto& scope) {
    for (int i = 0; i < scope.enum_type_count(); ++i)
      add_values(*scope.enum_type(i));
    for (int i = 0; i < scope.extension_count(); ++i)
      longest = std::max(longest, scope.extension(i)->full_name().size());
  };
  add_scope(file.descriptor());
  for (const protobuf::Descriptor* const message : file.messages()) {
    add_scope(*message);
    for (int i = 0; i < message->field_count(); ++i)
      longest = std::max(longest, message->field(i)->name().size());
  }
  return longest;
}

}  // namespace

ProtobufDecoder::ProtobufDecoder(std::unique_ptr<ProtobufFile> file)
    : file_(std::move(file)),
      types_(file_->messages()),
      longest_name_(LongestNameIn(*file_)),
      has_reserved_name_(absl::c_any_of(types_, [](const auto* type) {
        return absl::StartsWith(type->full_name(), "google.protobuf.");
      })) {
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
  if (type != nullptr && type->full_name() == kAnyName)
    return MeasureAny(in, bytes);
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

// The parser leaves the value as bytes. The printer parses it without a limit
// on the depth, and aborts the process if it is a Value without a kind.
// NOLINTNEXTLINE(misc-no-recursion)
bool ProtobufDecoder::MeasureAny(protobuf::io::CodedInputStream* in,
                                 size_t* bytes) {
  std::string encoded;
  protobuf::Any any;
  if (in->RecursionBudget() <= 0 ||
      !in->ReadString(&encoded, in->BytesUntilLimit()) ||
      !any.ParseFromString(encoded))
    return false;
  *bytes += sizeof(any) + encoded.size();
  const std::string name = any.type_url().substr(any.type_url().rfind('/') + 1);
  protobuf::io::CodedInputStream inner(
      reinterpret_cast<const uint8_t*>(any.value().data()),
      static_cast<int>(any.value().size()));
  inner.SetRecursionLimit(in->RecursionBudget() - 1);
  if (*bytes > kMemoryBytesMax ||
      !Measure(file_->descriptor().pool()->FindMessageTypeByName(name), &inner,
               bytes))
    return false;
  protobuf::Value value;
  return name != "google.protobuf.Value" ||
         (value.ParseFromString(any.value()) &&
          value.kind_case() != protobuf::Value::KIND_NOT_SET);
}

absl::Status ProtobufDecoder::CheckSize(const protobuf::Descriptor& type,
                                        absl::string_view body) {
  protobuf::io::CodedInputStream in(
      reinterpret_cast<const uint8_t*>(body.data()),
      static_cast<int>(body.size()));
  size_t parsed_bytes = 0;
  const bool is_valid = Measure(&type, &in, &parsed_bytes);
  if (parsed_bytes > kMemoryBytesMax) return TooLargeToDecode("in memory");
  return is_valid ? absl::OkStatus() : NotValidAs(type);
}

absl::StatusOr<std::string> ProtobufDecoder::Print(
    const protobuf::Message& message) {
  const absl::string_view name = message.GetDescriptor()->full_name();
  const std::string bytes = message.SerializeAsString();
  // Parsing may have merged an Any from several parts.
  if (file_->descriptor().pool()->FindMessageTypeByName(kAnyName) != nullptr)
    RETURN_IF_ERROR(CheckSize(*message.GetDescriptor(), bytes));
  if (bytes.size() * longest_name_ > kPrintedBytesMax)
    return TooLargeToDecode("as JSON");
  BoundedJson json;
  protobuf::io::ArrayInputStream in(bytes.data(),
                                    static_cast<int>(bytes.size()));
  protobuf::io::CopyingOutputStreamAdaptor out(&json);
  protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  const bool is_printed =
      protobuf::util::BinaryToJsonStream(
          resolver_.get(), absl::StrCat(kTypeUrlPrefix, "/", name), &in, &out,
          options)
          .ok();
  if (!out.Flush() || json.is_full()) return TooLargeToDecode("as JSON");
  if (is_printed) return json.Take();
  return NotValidAs(*message.GetDescriptor());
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
  // The printer knows those types by name, and aborts if a field is missing.
  if (has_reserved_name_) {
    return absl::InvalidArgumentError(
        "the schema defines a message in the reserved package google.protobuf");
  }
  // Protobuf would log a line for each record that has invalid UTF-8.
  const ProtobufLogSilencer silence;
  RETURN_IF_ERROR(CheckSize(*types_[index], body));
  const std::unique_ptr<protobuf::Message> message(
      factory_.GetPrototype(types_[index])->New());
  if (!message->ParseFromArray(body.data(), static_cast<int>(body.size())))
    return NotValidAs(*types_[index]);
  return Print(*message);
}

}  // namespace trireme
