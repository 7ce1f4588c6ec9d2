#include "server/schemas/protobuf_file.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/any.pb.h"
#include "google/protobuf/api.pb.h"
#include "google/protobuf/compiler/parser.h"
#include "google/protobuf/duration.pb.h"
#include "google/protobuf/empty.pb.h"
#include "google/protobuf/field_mask.pb.h"
#include "google/protobuf/io/tokenizer.h"
#include "google/protobuf/io/zero_copy_stream_impl_lite.h"
#include "google/protobuf/source_context.pb.h"
#include "google/protobuf/struct.pb.h"
#include "google/protobuf/timestamp.pb.h"
#include "google/protobuf/type.pb.h"
#include "google/protobuf/wrappers.pb.h"
#include "proto/common/protobuf_versions.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

namespace pb = google::protobuf;

// The parser recurses for each level.
constexpr int kBracesDepthMax = 32;
// The builder compares all pairs of reserved and extension ranges.
constexpr int kNumberRangesMax = 1000;
// The builder copies the full name of a scope for everything in it.
constexpr size_t kScopeNameBytesMax = 1000;
// The builder recurses for each part of an option's name.
constexpr int kDottedNamePartsMax = 100;

// Keeps the first error of the tokenizer and the parser.
class FirstSyntaxError : public pb::io::ErrorCollector {
 public:
  void TRIREME_RECORD_ERROR(int line, int column,
                            ProtobufText message) override {
    if (!text_.empty()) return;
    text_ =
        absl::StrCat("line ", line + 1, ", column ", column + 1, ": ", message);
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

class FirstBuildError : public pb::DescriptorPool::ErrorCollector {
 public:
  void TRIREME_RECORD_ERROR(ProtobufText /*file*/, ProtobufText element,
                            const pb::Message* /*descriptor*/,
                            ErrorLocation /*location*/,
                            ProtobufText message) override {
    if (text_.empty()) text_ = absl::StrCat(element, ": ", message);
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

struct ProtoNesting {
  int braces = 0;
  int name_parts = 0;
};

// Counts tokens, so that comments and strings neither add nor hide a level.
ProtoNesting MeasureNesting(absl::string_view definition) {
  FirstSyntaxError reported_by_the_parser;
  pb::io::ArrayInputStream input(definition.data(),
                                 static_cast<int>(definition.size()));
  pb::io::Tokenizer tokenizer(&input, &reported_by_the_parser);
  ProtoNesting deepest;
  int braces = 0;
  int brackets = 0;  // In a map's type, or in the value of an option.
  int dots = 0;
  while (tokenizer.Next()) {
    if (tokenizer.current().type != pb::io::Tokenizer::TYPE_SYMBOL) continue;
    const char symbol = tokenizer.current().text[0];
    if (symbol == '{') ++braces;
    if (symbol == '}' && braces > 0) --braces;
    if (symbol == '<' || symbol == '[') ++brackets;
    if ((symbol == '>' || symbol == ']') && brackets > 0) --brackets;
    if (symbol != '(' && symbol != ')') dots = symbol == '.' ? dots + 1 : 0;
    deepest.braces = std::max(deepest.braces, braces + brackets);
    deepest.name_parts = std::max(deepest.name_parts, dots + 1);
  }
  return deepest;
}

absl::Status ExceedsLimit(absl::string_view what, size_t value, size_t limit) {
  return absl::InvalidArgumentError(
      absl::StrCat(what, " is ", value, "; the limit is ", limit));
}

// Measures what makes the builder slow. `Scope` is a file or a message.
struct BuildCost {
  template <typename Scope>
  void AddEnums(const Scope& scope) {
    for (const auto& type : scope.enum_type())
      ranges += type.reserved_range_size();
  }
  void AddMessage(const pb::DescriptorProto& message, size_t outer_bytes) {
    const size_t bytes = outer_bytes + 1 + message.name().size();
    name_bytes = std::max(name_bytes, bytes);
    ranges += message.reserved_range_size() + message.extension_range_size();
    AddEnums(message);
    for (const auto& inner : message.nested_type()) AddMessage(inner, bytes);
  }

  int ranges = 0;
  size_t name_bytes = 0;
};

absl::Status CheckBuildCost(absl::string_view definition,
                            const pb::FileDescriptorProto& file) {
  BuildCost cost;
  cost.AddEnums(file);
  for (const auto& message : file.message_type())
    cost.AddMessage(message, file.package().size());
  for (const auto& service : file.service()) {
    cost.name_bytes = std::max(
        cost.name_bytes, file.package().size() + 1 + service.name().size());
  }
  if (cost.ranges > kNumberRangesMax) {
    return ExceedsLimit("the number of reserved and extension ranges",
                        cost.ranges, kNumberRangesMax);
  }
  if (cost.name_bytes > kScopeNameBytesMax) {
    return ExceedsLimit("the length of the longest full name", cost.name_bytes,
                        kScopeNameBytesMax);
  }
  const int parts = MeasureNesting(definition).name_parts;
  if (parts <= kDottedNamePartsMax) return absl::OkStatus();
  return ExceedsLimit("the number of parts in a dotted name", parts,
                      kDottedNamePartsMax);
}

// Serializers that print a descriptor write a map as a message with this
// option. Current parsers reject that, so they see it under an alias.
constexpr char kMapEntryOption[] = "map_entry";
constexpr char kMapEntryAlias[] = "mAp_eNtRy";  // Of equal length.

bool IsOption(const pb::UninterpretedOption& option, absl::string_view name) {
  return !option.name(0).is_extension() && option.name(0).name_part() == name;
}

std::string HideMapEntries(absl::string_view definition) {
  std::string text(definition);
  if (!absl::StrContains(definition, kMapEntryOption)) return text;
  FirstSyntaxError reported_by_the_parser;
  // With blocks of one byte, the tokenizer is one byte past each token.
  pb::io::ArrayInputStream input(definition.data(),
                                 static_cast<int>(definition.size()), 1);
  pb::io::Tokenizer tokenizer(&input, &reported_by_the_parser);
  std::string before_previous;
  while (tokenizer.Next()) {
    if (tokenizer.current().text == kMapEntryOption &&
        tokenizer.previous().text == "option" &&
        (before_previous == "{" || before_previous == "}" ||
         before_previous == ";")) {
      const auto end = static_cast<size_t>(input.ByteCount());
      text.replace(definition.substr(0, end).rfind(kMapEntryOption),
                   sizeof(kMapEntryAlias) - 1, kMapEntryAlias);
    }
    before_previous = tokenizer.previous().text;
  }
  return text;
}

// NOLINTNEXTLINE(misc-no-recursion): kBracesDepthMax limits the depth.
void RestoreMapEntries(pb::RepeatedPtrField<pb::DescriptorProto>& messages) {
  for (pb::DescriptorProto& message : messages) {
    RestoreMapEntries(*message.mutable_nested_type());
    if (!message.has_options()) continue;
    for (auto& option :
         *message.mutable_options()->mutable_uninterpreted_option()) {
      if (IsOption(option, kMapEntryAlias))
        option.mutable_name(0)->set_name_part(kMapEntryOption);
    }
  }
}

// Current builders validate an entry only if the option is already interpreted
// and a field uses the entry. One with other fields would crash the decoder, so
// it becomes an ordinary message.
void InterpretMapEntry(pb::DescriptorProto& message) {
  const auto is_plain = [&message](int index) {
    const pb::FieldDescriptorProto& field = message.field(index);
    return field.number() == index + 1 && !field.has_oneof_index() &&
           field.label() == pb::FieldDescriptorProto::LABEL_OPTIONAL;
  };
  if (message.field_size() != 2 || !is_plain(0) || !is_plain(1)) return;
  for (const auto& option : message.options().uninterpreted_option()) {
    if (IsOption(option, kMapEntryOption) &&
        option.identifier_value() == "true")
      message.mutable_options()->set_map_entry(true);
  }
}

// Whether only some versions of Protobuf accept `element`, which has no effect
// on the encoding of a record.
bool IsDispensable(const pb::Message& element) {
  static constexpr absl::string_view kOptions[] = {
      "debug_redact",
      "declaration",
      "deprecated_legacy_json_field_conflicts",
      "edition_defaults",
      "feature_support",
      kMapEntryOption,
      "php_generic_services",
      "retention",
      "targets",
      "unverified_lazy",
      "verification"};
  if (const auto* const option =
          dynamic_cast<const pb::UninterpretedOption*>(&element)) {
    return absl::c_any_of(kOptions, [option](absl::string_view name) {
      return IsOption(*option, name);
    });
  }
  const auto* const range =
      dynamic_cast<const pb::DescriptorProto::ReservedRange*>(&element);
  return range != nullptr && range->start() >= range->end();
}

// Removes what the versions of Protobuf disagree on, where that is possible, so
// that nodes of either build read the definitions that the other has stored.
// NOLINTNEXTLINE(misc-no-recursion): kBracesDepthMax limits the depth.
void MakePortable(pb::Message& element) {
  auto* const message = dynamic_cast<pb::DescriptorProto*>(&element);
  if (message != nullptr) InterpretMapEntry(*message);
  const pb::Reflection& reflection = *element.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(element, &fields);
  for (const pb::FieldDescriptor* const field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      MakePortable(*reflection.MutableMessage(&element, field));
      continue;
    }
    int kept = 0;
    for (int i = 0; i < reflection.FieldSize(element, field); ++i) {
      pb::Message& part =
          *reflection.MutableRepeatedMessage(&element, field, i);
      if (IsDispensable(part)) continue;
      MakePortable(part);
      reflection.SwapElements(&element, field, kept++, i);
    }
    while (reflection.FieldSize(element, field) > kept)
      reflection.RemoveLast(&element, field);
  }
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  if (message != nullptr)
    message->mutable_options()->set_deprecated_legacy_json_field_conflicts(
        true);
  if (auto* const type = dynamic_cast<pb::EnumDescriptorProto*>(&element))
    type->mutable_options()->set_deprecated_legacy_json_field_conflicts(true);
#endif
}

// Current versions of Protobuf leave this check to protoc.
absl::Status CheckFieldNumbers(const std::vector<const pb::Descriptor*>& all) {
  constexpr int kFirst = pb::FieldDescriptor::kFirstReservedNumber;
  constexpr int kLast = pb::FieldDescriptor::kLastReservedNumber;
  for (const pb::Descriptor* const message : all) {
    for (int i = 0; i < message->field_count(); ++i) {
      const pb::FieldDescriptor& field = *message->field(i);
      if (field.number() < kFirst || field.number() > kLast) continue;
      return absl::InvalidArgumentError(
          absl::StrCat(field.full_name(), ": the field numbers ", kFirst,
                       " to ", kLast, " are reserved"));
    }
  }
  return absl::OkStatus();
}

const pb::FileDescriptor* FindWellKnownFile(const std::string& name) {
  for (const pb::Descriptor* const type :
       {pb::Any::descriptor(), pb::Api::descriptor(),
        pb::Duration::descriptor(), pb::Empty::descriptor(),
        pb::FieldMask::descriptor(), pb::FileDescriptorProto::descriptor(),
        pb::SourceContext::descriptor(), pb::StringValue::descriptor(),
        pb::Struct::descriptor(), pb::Timestamp::descriptor(),
        pb::Type::descriptor()}) {
    if (type->file()->name() == name) return type->file();
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<pb::FileDescriptorProto> ParseProtobufSyntax(
    absl::string_view definition) {
  if (MeasureNesting(definition).braces > kBracesDepthMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "it is nested more than ", kBracesDepthMax, " levels deep"));
  }
  const ProtobufLogSilencer quiet;  // The parser warns if `syntax` is missing.
  FirstSyntaxError error;
  const std::string text = HideMapEntries(definition);
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokenizer(&input, &error);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&error);
  pb::FileDescriptorProto file;
  if (!parser.Parse(&tokenizer, &file) || !error.text().empty())
    return absl::InvalidArgumentError(error.text());
  // Only current versions of Protobuf parse them, and all nodes must agree.
  if (file.syntax() == "editions")
    return absl::InvalidArgumentError(
        "editions are not supported; use the syntax proto2 or proto3");
  if (file.message_type().empty())
    return absl::InvalidArgumentError("it defines no message");
  file.clear_source_code_info();
  RestoreMapEntries(*file.mutable_message_type());
  return file;
}

absl::StatusOr<std::unique_ptr<ProtobufFile>> ProtobufFile::Build(
    absl::string_view definition) {
  ASSIGN_OR_RETURN(pb::FileDescriptorProto parsed,
                   ParseProtobufSyntax(definition));
  RETURN_IF_ERROR(CheckBuildCost(definition, parsed));
  MakePortable(parsed);
  parsed.set_name("<definition>");
  auto built = std::make_unique<ProtobufFile>();
  built->is_proto3_ = parsed.syntax() == "proto3";
  for (const std::string& name : parsed.dependency()) {
    if (const pb::FileDescriptor* const known = FindWellKnownFile(name)) {
      built->Import(*known);
    } else {
      built->unresolved_imports_.insert(name);
    }
  }
  if (!built->unresolved_imports_.empty())
    built->pool_.AllowUnknownDependencies();
  const ProtobufLogSilencer quiet;
  FirstBuildError error;
  built->file_ = built->pool_.BuildFileCollectingErrors(parsed, &error);
  if (built->file_ == nullptr) return absl::InvalidArgumentError(error.text());
  for (int i = 0; i < built->file_->message_type_count(); ++i)
    built->AddMessage(*built->file_->message_type(i));
  RETURN_IF_ERROR(CheckFieldNumbers(built->messages_));
  RETURN_IF_ERROR(built->CheckUnresolvedTypes());
  return built;
}

bool ProtobufFile::IsUnresolved(const pb::FieldDescriptor& field) const {
  if (const pb::Descriptor* const message = field.message_type())
    return pool_.FindMessageTypeByName(message->full_name()) != message;
  const pb::EnumDescriptor* const type = field.enum_type();
  return type != nullptr && pool_.FindEnumTypeByName(type->full_name()) != type;
}

void ProtobufFile::Import(const pb::FileDescriptor& well_known) {
  if (pool_.FindFileByName(well_known.name()) != nullptr) return;
  for (int i = 0; i < well_known.dependency_count(); ++i)
    Import(*well_known.dependency(i));
  pb::FileDescriptorProto copy;
  well_known.CopyTo(&copy);
  pool_.BuildFile(copy);
}

void ProtobufFile::AddMessage(const pb::Descriptor& message) {
  messages_.push_back(&message);
  for (int i = 0; i < message.nested_type_count(); ++i)
    AddMessage(*message.nested_type(i));
}

// With an unresolved import, the builder accepts every unknown type. Files
// under google/ only define qualified names, so a bare name is still a typo.
absl::Status ProtobufFile::CheckUnresolvedTypes() const {
  if (absl::StartsWith(file_->package(), "google.") ||
      !absl::c_all_of(unresolved_imports_, [](const std::string& name) {
        return absl::StartsWith(name, "google/");
      })) {
    return absl::OkStatus();
  }
  for (const pb::Descriptor* const message : messages_) {
    for (int i = 0; i < message->field_count(); ++i) {
      const pb::FieldDescriptor& field = *message->field(i);
      if (!IsUnresolved(field) || absl::StrContains(TypeNameOf(field), '.'))
        continue;
      return absl::InvalidArgumentError(absl::StrCat(
          field.full_name(), ": \"", TypeNameOf(field), "\" is not defined"));
    }
  }
  return absl::OkStatus();
}

std::string TypeNameOf(const pb::FieldDescriptor& field) {
  if (field.message_type() != nullptr)
    return std::string(field.message_type()->full_name());
  if (field.enum_type() == nullptr) return "";
  return std::string(field.enum_type()->full_name());
}

}  // namespace trireme
