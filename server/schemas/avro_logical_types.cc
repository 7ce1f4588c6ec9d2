#include "server/schemas/avro_logical_types.h"

#include <cmath>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace trireme {
namespace {

using Kind = AvroType::Kind;
using Logical = AvroLogicalType;

struct LogicalTypeRule {
  absl::string_view name;
  Logical logical_type;
  Kind kind;
  int64_t size = 0;  // The size that a fixed must have, or 0 for any.
};
constexpr LogicalTypeRule kLogicalTypeRules[] = {
    {"decimal", Logical::kDecimal, Kind::kBytes},
    {"decimal", Logical::kDecimal, Kind::kFixed},
    {"big-decimal", Logical::kBigDecimal, Kind::kBytes},
    {"uuid", Logical::kUuid, Kind::kString},
    {"uuid", Logical::kUuid, Kind::kFixed, 16},
    {"date", Logical::kDate, Kind::kInt},
    {"time-millis", Logical::kTimeMillis, Kind::kInt},
    {"time-micros", Logical::kTimeMicros, Kind::kLong},
    {"timestamp-millis", Logical::kTimestampMillis, Kind::kLong},
    {"timestamp-micros", Logical::kTimestampMicros, Kind::kLong},
    {"timestamp-nanos", Logical::kTimestampNanos, Kind::kLong},
    {"local-timestamp-millis", Logical::kLocalTimestampMillis, Kind::kLong},
    {"local-timestamp-micros", Logical::kLocalTimestampMicros, Kind::kLong},
    {"local-timestamp-nanos", Logical::kLocalTimestampNanos, Kind::kLong},
    {"duration", Logical::kDuration, Kind::kFixed, 12}};

// Returns 0 if the attribute is absent, and -1 if it is not a valid count.
int64_t DigitCountAt(const nlohmann::json& definition, const char* name) {
  const auto found = definition.find(name);
  if (found == definition.end()) return 0;
  return found->is_number_integer() && found->get<uint64_t>() <= INT32_MAX
             ? found->get<int64_t>()
             : -1;
}

void ReadAvroDecimal(const nlohmann::json& definition, AvroType* type) {
  const int64_t precision = DigitCountAt(definition, "precision");
  const int64_t scale = DigitCountAt(definition, "scale");
  if (precision < 1 || scale < 0 || scale > precision) return;
  const double bits = 8 * static_cast<double>(type->size) - 1;
  if (type->kind == Kind::kFixed &&
      static_cast<double>(precision) > bits * std::log10(2.0)) {
    return;
  }
  type->logical_type = Logical::kDecimal;
  type->precision = precision;
  type->scale = scale;
}

}  // namespace

void ReadAvroLogicalType(const nlohmann::json& definition, AvroType* type) {
  const auto name = definition.find("logicalType");
  if (name == definition.end() || !name->is_string()) return;
  for (const LogicalTypeRule& rule : kLogicalTypeRules) {
    if (rule.name != name->get_ref<const std::string&>() ||
        rule.kind != type->kind ||
        (rule.size != 0 && rule.size != type->size)) {
      continue;
    }
    if (rule.logical_type == Logical::kDecimal) {
      ReadAvroDecimal(definition, type);
    } else {
      type->logical_type = rule.logical_type;
    }
  }
}

bool KeepsAvroMeaning(const AvroType& reader, const AvroType& writer) {
  if (reader.logical_type == writer.logical_type)
    return reader.scale == writer.scale && reader.precision >= writer.precision;
  // The text of a UUID is the same without its logical type.
  return writer.logical_type == Logical::kUuid &&
         writer.kind == Kind::kString && reader.logical_type == Logical::kNone;
}

std::string DescribeAvroLogicalType(const AvroType& type) {
  if (type.logical_type == Logical::kDecimal)
    return absl::StrCat("decimal(", type.precision, ", ", type.scale, ")");
  for (const LogicalTypeRule& rule : kLogicalTypeRules) {
    if (rule.logical_type == type.logical_type) return std::string(rule.name);
  }
  return DescribeAvroType(type);
}

}  // namespace trireme
