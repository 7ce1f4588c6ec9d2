#include "server/delivery/parquet/schema_columns.h"

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/json_tree.h"
#include "server/schemas/avro_schema.h"
#include "server/schemas/definition_json.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// A type without a column type of its own becomes a json column, which holds
// any value. So does a recursive type where it contains itself.
class SchemaWalk {
 public:
  Column OfAvro(const AvroType& type) {
    if (!Enter(&type)) return Column(Column::Type::kJson);
    Column column = AvroColumn(type);
    path_.pop_back();
    return column;
  }

  Column OfJsonSchema(const JsonNode& schema, const JsonNode& root) {
    if (!Enter(&schema)) return Column(Column::Type::kJson);
    Column column = JsonSchemaColumn(schema, root);
    path_.pop_back();
    return column;
  }

  bool is_too_large() const { return steps_ > kStepsMax; }

 private:
  static constexpr size_t kStepsMax = 10 * kColumnsMax;

  bool Enter(const void* type) {
    if (++steps_ > kStepsMax || path_.size() >= size_t{kColumnDepthMax} ||
        absl::c_linear_search(path_, type))
      return false;
    path_.push_back(type);
    return true;
  }

  static std::optional<Column> LogicalColumn(const AvroType& type) {
    switch (type.logical_type) {
      case AvroLogicalType::kDecimal:
        if (type.precision > kDecimalDigitsMax)
          return Column(Column::Type::kJson);
        return Column::Decimal(static_cast<int>(type.precision),
                               static_cast<int>(type.scale));
      case AvroLogicalType::kDate:
        return Column(Column::Type::kDate);
      case AvroLogicalType::kTimestampMillis:
      case AvroLogicalType::kTimestampMicros:
        return Column(Column::Type::kTimestampTz);
      case AvroLogicalType::kTimestampNanos:
      case AvroLogicalType::kLocalTimestampMillis:
      case AvroLogicalType::kLocalTimestampMicros:
      case AvroLogicalType::kLocalTimestampNanos:
        return Column(Column::Type::kString);
      default:
        return std::nullopt;
    }
  }

  Column AvroColumn(const AvroType& type) {
    if (std::optional<Column> logical = LogicalColumn(type))
      return *std::move(logical);
    switch (type.kind) {
      case AvroType::Kind::kNull:
        return Column(Column::Type::kJson);
      case AvroType::Kind::kBoolean:
        return Column(Column::Type::kBoolean);
      // A later version of the schema may promote an int to a long.
      case AvroType::Kind::kInt:
      case AvroType::Kind::kLong:
        return Column(Column::Type::kBigint);
      case AvroType::Kind::kFloat:
      case AvroType::Kind::kDouble:
        return Column(Column::Type::kDouble);
      case AvroType::Kind::kArray:
        return Column::Of(Column::Type::kArray, OfAvro(*type.parts.front()));
      case AvroType::Kind::kMap:
        return Column::Of(Column::Type::kMap, OfAvro(*type.parts.front()));
      case AvroType::Kind::kUnion:
        return UnionColumn(type);
      case AvroType::Kind::kRecord:
        return RecordColumn(type);
      default:
        return Column(Column::Type::kString);
    }
  }

  Column UnionColumn(const AvroType& type) {
    std::vector<const AvroType*> choices = type.parts;
    std::erase_if(choices, [](const AvroType* choice) {
      return choice->kind == AvroType::Kind::kNull;
    });
    return choices.size() == 1 ? OfAvro(*choices[0])
                               : Column(Column::Type::kJson);
  }

  Column RecordColumn(const AvroType& type) {
    Column column;
    for (const AvroField& field : type.fields) {
      if (column.Find(field.name) == nullptr && !is_too_large())
        column.Add(field.name, OfAvro(*field.type));
    }
    return type.fields.empty() ? Column(Column::Type::kJson) : column;
  }

  // The one type that the schema allows besides null, or nothing.
  static absl::string_view TypeNameOf(const JsonNode& schema) {
    const JsonNode* const type = schema.Find("type");
    if (type == nullptr) return schema.Find("properties") ? "object" : "";
    absl::string_view name = type->text;
    for (const JsonNode& choice : *type) {
      if (choice.text == "null") continue;
      if (!name.empty()) return "";
      name = choice.text;
    }
    return name;
  }

  // The schema that this one only refers to, possibly as "it or null".
  static const JsonNode* TargetOf(const JsonNode& schema,
                                  const JsonNode& root) {
    if (const JsonNode* const reference = schema.Find("$ref")) {
      const JsonNode* target = nullptr;
      for (const absl::string_view step :
           absl::StrSplit(reference->text, '/')) {
        target = target ? target->Find(step) : step == "#" ? &root : nullptr;
        if (target == nullptr) break;
      }
      return target;
    }
    const JsonNode* choices = schema.Find("anyOf");
    if (choices == nullptr) choices = schema.Find("oneOf");
    if (choices == nullptr) return nullptr;
    const JsonNode* target = nullptr;
    for (const JsonNode& choice : *choices) {
      if (TypeNameOf(choice) == "null") continue;
      if (target != nullptr) return nullptr;
      target = &choice;
    }
    return target;
  }

  Column JsonSchemaColumn(const JsonNode& schema, const JsonNode& root) {
    const absl::string_view type = TypeNameOf(schema);
    if (type == "string") return Column(Column::Type::kString);
    if (type == "boolean") return Column(Column::Type::kBoolean);
    if (type == "integer") return Column(Column::Type::kBigint);
    if (type == "number") return Column(Column::Type::kDouble);
    const JsonNode* const items = schema.Find("items");
    if (type == "array" && items != nullptr && !schema.Find("prefixItems"))
      return Column::Of(Column::Type::kArray, OfJsonSchema(*items, root));
    if (type == "object") return ObjectColumn(schema, root);
    const JsonNode* const target = TargetOf(schema, root);
    return target ? OfJsonSchema(*target, root) : Column(Column::Type::kJson);
  }

  Column ObjectColumn(const JsonNode& schema, const JsonNode& root) {
    Column column;
    if (const JsonNode* const properties = schema.Find("properties")) {
      for (const JsonNode& field : *properties) {
        if (column.Find(field.key) == nullptr && !is_too_large())
          column.Add(field.key, OfJsonSchema(field, root));
      }
    }
    if (!column.fields().empty()) return column;
    const JsonNode* const values = schema.Find("additionalProperties");
    if (values == nullptr || values->kind != JsonNode::Kind::kObject)
      return Column(Column::Type::kJson);
    return Column::Of(Column::Type::kMap, OfJsonSchema(*values, root));
  }

  std::vector<const void*> path_;  // The types that contain the current one.
  size_t steps_ = 0;
};

}  // namespace

absl::StatusOr<Column> ColumnsOfSchema(absl::string_view definition) {
  ConsumeByteOrderMark(&definition);
  if (!absl::StartsWith(absl::StripLeadingAsciiWhitespace(definition), "{"))
    return ParseColumnList(definition);
  ASSIGN_OR_RETURN(const nlohmann::json json, ParseDefinitionJson(definition));
  JsonTree tree;
  RETURN_IF_ERROR(tree.Parse(definition));
  SchemaWalk walk;
  Column found;
  if (tree.root().Find("fields") != nullptr) {
    ASSIGN_OR_RETURN(const AvroSchema schema, AvroSchema::Parse(json));
    found = walk.OfAvro(schema.root());
  } else {
    found = walk.OfJsonSchema(tree.root(), tree.root());
  }
  if (walk.is_too_large()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the schema exceeds the limit of ", kColumnsMax, " columns"));
  }
  if (found.type() != Column::Type::kStruct) {
    return absl::InvalidArgumentError(
        "the schema must be an Avro record with fields, or a JSON Schema of an "
        "object with properties");
  }
  Column columns;
  RETURN_IF_ERROR(AddColumns(found, &columns));
  return columns;
}

}  // namespace trireme
