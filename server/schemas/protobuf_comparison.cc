#include "server/schemas/protobuf_comparison.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::OneofDescriptor;
using ProtoField = google::protobuf::FieldDescriptor;

// Whether every value of one scalar type keeps its meaning in another.
bool IsLossless(ProtoField::Type written, ProtoField::Type read) {
  if (written == ProtoField::TYPE_ENUM) written = ProtoField::TYPE_INT32;
  if (read == ProtoField::TYPE_ENUM) read = ProtoField::TYPE_INT32;
  if (written == read) return true;
  switch (written) {
    case ProtoField::TYPE_BOOL:
      return read == ProtoField::TYPE_INT32 ||
             IsLossless(ProtoField::TYPE_UINT32, read);
    case ProtoField::TYPE_INT32:
      return read == ProtoField::TYPE_INT64;
    case ProtoField::TYPE_UINT32:
      return read == ProtoField::TYPE_INT64 || read == ProtoField::TYPE_UINT64;
    case ProtoField::TYPE_SINT32:
      return read == ProtoField::TYPE_SINT64;
    case ProtoField::TYPE_STRING:
      return read == ProtoField::TYPE_BYTES;
    default:
      return false;
  }
}

std::string DescribeProtoField(const ProtoField& field) {
  return absl::StrCat(field.full_name(), " (field ", field.number(), ")");
}

std::string DescribeProtoType(const ProtoField& field) {
  if (field.is_map()) {
    const Descriptor& entry = *field.message_type();
    return absl::StrCat("map<", DescribeProtoType(*entry.field(0)), ", ",
                        DescribeProtoType(*entry.field(1)), ">");
  }
  const std::string name = TypeNameOf(field);
  return absl::StrCat(field.is_repeated() ? "repeated " : "",
                      name.empty() ? field.type_name() : name);
}

// The value that a reader sees when a singular scalar field is not set.
std::string DefaultOf(const ProtoField& field) {
  switch (field.cpp_type()) {
    case ProtoField::CPPTYPE_INT32:
      return absl::StrCat(field.default_value_int32());
    case ProtoField::CPPTYPE_INT64:
      return absl::StrCat(field.default_value_int64());
    case ProtoField::CPPTYPE_UINT32:
      return absl::StrCat(field.default_value_uint32());
    case ProtoField::CPPTYPE_UINT64:
      return absl::StrCat(field.default_value_uint64());
    case ProtoField::CPPTYPE_FLOAT:
      return absl::StrFormat("%.9g", field.default_value_float());
    case ProtoField::CPPTYPE_DOUBLE:
      return absl::StrFormat("%.17g", field.default_value_double());
    case ProtoField::CPPTYPE_BOOL:
      return field.default_value_bool() ? "1" : "0";
    case ProtoField::CPPTYPE_ENUM:
      return absl::StrCat(field.default_value_enum()->number());
    case ProtoField::CPPTYPE_STRING:
      return absl::StrCat("\"", absl::CEscape(field.default_value_string()),
                          "\"");
    default:
      return "";
  }
}

std::vector<const ProtoField*> FieldsAndExtensions(const Descriptor& message) {
  std::vector<const ProtoField*> fields;
  fields.reserve(message.field_count());
  for (int i = 0; i < message.field_count(); ++i)
    fields.push_back(message.field(i));
  message.file()->pool()->FindAllExtensions(&message, &fields);
  return fields;
}

const ProtoField* FieldOrExtension(const Descriptor& message, int number) {
  const ProtoField* const field = message.FindFieldByNumber(number);
  return field != nullptr
             ? field
             : message.file()->pool()->FindExtensionByNumber(&message, number);
}

// Whether `message` gave up `number` on purpose: it reserves the number, or
// keeps it under a name that `other` does not have.
bool HasRetired(const Descriptor& message, int number,
                const Descriptor& other) {
  const ProtoField* const field = message.FindFieldByNumber(number);
  return field == nullptr ? message.IsReservedNumber(number)
                          : other.FindFieldByName(field->name()) == nullptr;
}

std::string CheckRenumbering(const ProtoField& read, const Descriptor& writer) {
  const Descriptor& reader = *read.containing_type();
  const ProtoField* const namesake = writer.FindFieldByName(read.name());
  if (read.is_extension() || namesake == nullptr ||
      namesake->number() == read.number() ||
      HasRetired(reader, namesake->number(), writer) ||
      HasRetired(writer, read.number(), reader)) {
    return "";
  }
  return absl::StrCat(read.full_name(), " is written as field ",
                      namesake->number(), ", but read as field ", read.number(),
                      "; to replace a field, reserve its old number");
}

std::string CheckOneof(const OneofDescriptor& oneof, const Descriptor& writer) {
  const ProtoField* first = nullptr;
  for (int i = 0; i < oneof.field_count(); ++i) {
    const ProtoField* const written =
        FieldOrExtension(writer, oneof.field(i)->number());
    if (written == nullptr) continue;
    if (first == nullptr) {
      first = written;
    } else if (first->containing_oneof() == nullptr ||
               first->containing_oneof() != written->containing_oneof()) {
      return absl::StrCat(DescribeProtoField(*first), " and ",
                          DescribeProtoField(*written),
                          " may both be set, but the reader's oneof ",
                          oneof.name(), " keeps only one of them");
    }
  }
  if (first == nullptr || first->containing_oneof() == nullptr) return "";
  const OneofDescriptor& before = *first->containing_oneof();
  for (int i = 0; i < before.field_count(); ++i) {
    const ProtoField& written = *before.field(i);
    if (oneof.containing_type()->FindFieldByNumber(written.number()) != nullptr)
      continue;
    return absl::StrCat(DescribeProtoField(written),
                        " is unknown to the reader, whose oneof ", oneof.name(),
                        " would appear to be unset");
  }
  return "";
}

// Compares messages of the same full name, each pair once. Recursion is only
// for map entries, which cannot contain maps.
class ProtobufComparison {
 public:
  ProtobufComparison(const ProtobufFile& reader, const ProtobufFile& writer)
      : reader_(reader),
        writer_(writer),
        shares_an_import_(absl::c_any_of(
            reader.unresolved_imports(), [&writer](const std::string& name) {
              return writer.unresolved_imports().contains(name);
            })) {}

  std::string Check() {
    const std::string package(writer_.descriptor().package());
    if (package != reader_.descriptor().package()) {
      return absl::StrCat("the writer's package is \"", package,
                          "\", but the reader's is \"",
                          reader_.descriptor().package(), "\"");
    }
    for (const Descriptor* const written : writer_.messages()) {
      // A map's entry type is compared as a part of its field.
      if (written->options().map_entry()) continue;
      // Any other message may be the type of whole records.
      const Descriptor* const read =
          reader_.descriptor().pool()->FindMessageTypeByName(
              written->full_name());
      if (read == nullptr) {
        return absl::StrCat("the reader does not have the message ",
                            written->full_name());
      }
      std::string problem = CheckMessage(*read, *written);
      if (!problem.empty()) return problem;
    }
    return "";
  }

 private:
  std::string CheckMessage(const Descriptor& reader, const Descriptor& writer) {
    for (const ProtoField* const field : FieldsAndExtensions(reader)) {
      const ProtoField& read = *field;
      std::string problem = CheckRenumbering(read, writer);
      if (!problem.empty()) return problem;
      const ProtoField* const written = FieldOrExtension(writer, read.number());
      if (read.is_required() &&
          (written == nullptr || !written->is_required())) {
        return DescribeProtoField(read) + " may be missing, but is required";
      }
      if (written != nullptr) problem = CheckField(read, *written);
      if (!problem.empty()) return DescribeProtoField(read) + problem;
    }
    for (int i = 0; i < reader.real_oneof_decl_count(); ++i) {
      std::string problem = CheckOneof(*reader.oneof_decl(i), writer);
      if (!problem.empty()) return problem;
    }
    return "";
  }

  // The result continues a sentence that starts with the field.
  std::string CheckField(const ProtoField& read, const ProtoField& written) {
    if (!HasReadableType(read, written)) {
      return absl::StrCat(" is written as ", DescribeProtoType(written),
                          ", which cannot be read as ", DescribeProtoType(read),
                          " without loss");
    }
    if (read.is_map()) {
      return CheckField(*read.message_type()->field(1),
                        *written.message_type()->field(1));
    }
    if (reader_.IsUnresolved(read) || writer_.IsUnresolved(written)) {
      if (shares_an_import_ && reader_.IsUnresolved(read) &&
          writer_.IsUnresolved(written)) {
        return "";
      }
      return absl::StrCat(" has the type ", TypeNameOf(read),
                          ", which cannot be compared because it moved to or "
                          "from an imported file");
    }
    if (read.enum_type() != nullptr) {
      std::string problem = CheckEnum(read, written);
      if (!problem.empty()) return problem;
    }
    if (read.is_repeated() || read.is_required() ||
        DefaultOf(read) == DefaultOf(written)) {
      return "";
    }
    return absl::StrCat(" defaults to ", DefaultOf(written),
                        " for the writer, but to ", DefaultOf(read),
                        " for the reader");
  }

  bool HasReadableType(const ProtoField& read, const ProtoField& written) {
    if (read.is_map() != written.is_map()) return false;
    if (read.is_map()) {
      const Descriptor& entry = *read.message_type();
      const Descriptor& before = *written.message_type();
      return HasReadableType(*entry.field(0), *before.field(0)) &&
             HasReadableType(*entry.field(1), *before.field(1));
    }
    if (written.is_repeated() && !read.is_repeated()) return false;
    // Protobuf guarantees this change only for strings, bytes and messages.
    if (read.is_packable() && !written.is_repeated()) return false;
    if (reader_.IsUnresolved(read) || writer_.IsUnresolved(written))
      return NamesSameType(TypeNameOf(read), TypeNameOf(written));
    if (!IsLossless(written.type(), read.type())) return false;
    return read.message_type() == nullptr ||
           TypeNameOf(read) == TypeNameOf(written);
  }

  // An unresolved name may be written with or without the file's own package.
  bool NamesSameType(const std::string& one, const std::string& other) const {
    const std::string prefix =
        absl::StrCat(reader_.descriptor().package(), ".");
    return absl::StripPrefix(one, prefix) == absl::StripPrefix(other, prefix);
  }

  std::string CheckEnum(const ProtoField& read, const ProtoField& written) {
    // A proto2 reader treats an unknown value as a missing field.
    const bool is_closed = !reader_.is_proto3();
    if (written.enum_type() == nullptr) {
      return is_closed ? " may hold a number that the reader's enum lacks" : "";
    }
    const EnumDescriptor& reader = *read.enum_type();
    const EnumDescriptor& writer = *written.enum_type();
    const bool needs_all = read.is_required();
    if (!checked_enums_.insert({{&reader, &writer}, needs_all}).second)
      return "";
    for (int i = 0; i < writer.value_count(); ++i) {
      const auto& value = *writer.value(i);
      const auto* const namesake = reader.FindValueByName(value.name());
      if (namesake != nullptr && namesake->number() != value.number()) {
        return absl::StrCat(" has the value ", value.name(), ", which is ",
                            value.number(), " for the writer, but ",
                            namesake->number(), " for the reader");
      }
      if (needs_all && reader.FindValueByNumber(value.number()) == nullptr) {
        return absl::StrCat(" is required and may be ", value.name(),
                            ", which the reader does not have");
      }
    }
    return "";
  }

  const ProtobufFile& reader_;
  const ProtobufFile& writer_;
  const bool shares_an_import_;
  std::set<
      std::pair<std::pair<const EnumDescriptor*, const EnumDescriptor*>, bool>>
      checked_enums_;
};

}  // namespace

std::string CompareProtobufFiles(const ProtobufFile& reader,
                                 const ProtobufFile& writer) {
  return ProtobufComparison(reader, writer).Check();
}

}  // namespace trireme
