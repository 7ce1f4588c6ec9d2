#include "server/schemas/avro_defaults.h"

#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"

namespace trireme {
namespace {

bool IsIntegerUpTo(const nlohmann::json& value, int64_t max) {
  if (value.is_number_unsigned())
    return value.get<uint64_t>() <= static_cast<uint64_t>(max);
  return value.is_number_integer() && value.get<int64_t>() >= -max - 1 &&
         value.get<int64_t>() <= max;
}

// JSON has no such numbers, so Avro's libraries write them as strings.
bool IsNonFiniteName(const nlohmann::json& value) {
  if (!value.is_string()) return false;
  const auto& name = value.get_ref<const std::string&>();
  return name == "NaN" || name == "Infinity" || name == "-Infinity";
}

}  // namespace

bool AvroDefaults::Fits(const nlohmann::json& value, const AvroType& type) {
  using Kind = AvroType::Kind;
  if (!budget_.Spend(1 + type.symbols.size() / 16)) return false;
  switch (type.kind) {
    case Kind::kNull:
      return value.is_null();
    case Kind::kBoolean:
      return value.is_boolean();
    case Kind::kInt:
      return IsIntegerUpTo(value, INT32_MAX);
    case Kind::kLong:
      return IsIntegerUpTo(value, INT64_MAX);
    case Kind::kFloat:
    case Kind::kDouble:
      return value.is_number() || IsNonFiniteName(value);
    case Kind::kBytes:
    case Kind::kString:
      return value.is_string();
    case Kind::kFixed:
      // Each code point stands for one byte.
      return value.is_string() &&
             budget_.Spend(value.get_ref<const std::string&>().size() / 64) &&
             absl::c_count_if(value.get_ref<const std::string&>(),
                              [](unsigned char c) { return c >> 6 != 2; }) ==
                 type.size;
    case Kind::kEnum:
      return value.is_string() &&
             absl::c_linear_search(type.symbols,
                                   value.get_ref<const std::string&>());
    case Kind::kArray:
      return value.is_array() && AllFit(value, *type.parts[0]);
    case Kind::kMap:
      return value.is_object() && AllFit(value, *type.parts[0]);
    case Kind::kUnion:
      return absl::c_any_of(type.parts, [&](const AvroType* branch) {
        return Fits(value, *branch);
      });
    case Kind::kRecord:
      return FitsRecord(value, type);
  }
  return false;
}

bool AvroDefaults::FitsRecord(const nlohmann::json& value,
                              const AvroType& record) {
  if (!value.is_object() || !budget_.Spend(record.fields.size())) return false;
  return absl::c_all_of(record.fields, [&](const AvroField& field) {
    const auto found = value.find(field.name);
    return found == value.end() ? field.has_default : Fits(*found, *field.type);
  });
}

bool AvroDefaults::AllFit(const nlohmann::json& values, const AvroType& type) {
  return absl::c_all_of(
      values, [&](const nlohmann::json& value) { return Fits(value, type); });
}

}  // namespace trireme
