// An Avro schema as a tree of types, whose named types may be used again within
// themselves.
#ifndef TRIREME_SERVER_SCHEMAS_AVRO_SCHEMA_H_
#define TRIREME_SERVER_SCHEMAS_AVRO_SCHEMA_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "nlohmann/json.hpp"

namespace trireme {

struct AvroType;

struct AvroField {
  std::string name;
  std::vector<std::string> aliases;
  const AvroType* type = nullptr;
  bool has_default = false;  // False if the default does not fit the type.
};

// The logical types of the Avro specification.
enum class AvroLogicalType : uint8_t {
  kNone,
  kDecimal,
  kBigDecimal,
  kUuid,
  kDate,
  kTimeMillis,
  kTimeMicros,
  kTimestampMillis,
  kTimestampMicros,
  kTimestampNanos,
  kLocalTimestampMillis,
  kLocalTimestampMicros,
  kLocalTimestampNanos,
  kDuration,
};

struct AvroType {
  enum class Kind {
    kNull,
    kBoolean,
    kInt,
    kLong,
    kFloat,
    kDouble,
    kBytes,
    kString,
    kArray,
    kMap,
    kUnion,
    kRecord,
    kEnum,
    kFixed,
  };

  Kind kind = Kind::kNull;
  // Of the last three kinds: with their namespaces.
  std::string name;
  std::vector<std::string> aliases;
  std::vector<const AvroType*> parts;  // A union's, or an array's or map's one.
  std::vector<AvroField> fields;
  std::vector<std::string> symbols;
  bool has_default = false;  // Of an enum.
  int64_t size = 0;          // Of a fixed.
  // kNone also for an unknown or invalid logical type, which readers ignore.
  AvroLogicalType logical_type = AvroLogicalType::kNone;
  int64_t precision = 0;  // Of a decimal.
  int64_t scale = 0;      // Of a decimal.
};

class AvroSchema {
 public:
  // InvalidArgument says what is wrong.
  static absl::StatusOr<AvroSchema> Parse(const nlohmann::json& definition);

  const AvroType& root() const { return *root_; }
  // The first violation of the specification that does not prevent decoding,
  // such as a default of the wrong type. Parse tolerates these, because earlier
  // releases stored such schemas.
  const absl::Status& flaw() const { return flaw_; }

 private:
  friend class AvroReader;

  std::vector<std::unique_ptr<AvroType>> types_;
  const AvroType* root_ = nullptr;
  absl::Status flaw_;
};

// As people know it: "int", "array", "the record shop.Order".
std::string DescribeAvroType(const AvroType& type);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_AVRO_SCHEMA_H_
