#include "server/delivery/parquet/row_encoding.h"

#include <algorithm>
#include <bitset>
#include <optional>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/exact_value.h"
#include "server/delivery/parquet/hive_value.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kShownTextBytesMax = 60;

// Keys that the options make equivalent have the same form.
std::string MatchingForm(absl::string_view key, const HiveOptions& options) {
  std::string form(key);
  if (options.case_insensitive) absl::AsciiStrToLower(&form);
  if (options.dots_to_underscores)
    std::replace(form.begin(), form.end(), '.', '_');
  return form;
}

JsonNode StringNode(absl::string_view text) {
  return {.kind = JsonNode::Kind::kString, .text = text};
}

absl::StatusOr<Column> ColumnsOfGlueTable(
    const std::vector<std::pair<std::string, std::string>>& columns) {
  if (columns.empty())
    return absl::InvalidArgumentError(
        "the table has no columns; add at least one");
  Column table;
  for (const auto& [name, type] : columns) {
    absl::StatusOr<Column> column = ParseGlueType(type);
    if (!column.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("column '", ToUtf8(name),
                       "' has an invalid type: ", column.status().message()));
    }
    RETURN_IF_ERROR(AddGlueColumn(name, *std::move(column), &table));
  }
  const Column::Size size = table.size();
  if (size.IsWithinLimits()) return table;
  return absl::InvalidArgumentError(absl::StrCat(
      "the table has ", size.columns, " columns, including nested ones, with ",
      size.name_bytes, " bytes of names; the limits are ", kColumnsMax,
      " columns and ", kColumnNameBytesMax, " bytes"));
}

}  // namespace

// Writes the rows of one record.
class RowEncoder::Writer {
 public:
  Writer(RowEncoder* encoder, std::string* out)
      : encoder_(*encoder),
        hive_(encoder->hive_ ? &*encoder->hive_ : nullptr),
        out_(out),
        out_bytes_max_(out->size() + kRowBytesMax) {}

  // False if the value does not fit; error() then says why.
  bool Append(const JsonNode& value, const Column& column, const Keys& keys) {
    if (value.kind == JsonNode::Kind::kNull) return AppendText("null");
    const bool is_object = value.kind == JsonNode::Kind::kObject;
    switch (column.type()) {
      case Column::Type::kStruct:
        return is_object ? AppendStruct(value, column, keys)
                         : Reject("value", value, column);
      case Column::Type::kMap:
        return is_object ? AppendMap(value, column, keys)
                         : Reject("value", value, column);
      case Column::Type::kArray:
        return AppendArray(value, column, keys);
      default:
        return AppendScalar(value, column);
    }
  }

  absl::Status error() const {
    if (problem_.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("the record's rows exceed the limit of ", kRowBytesMax,
                       " bytes; send smaller records"));
    }
    return {code_, absl::StrCat(hive_ != nullptr ? "column " : "field ",
                                absl::StripPrefix(path_, "."), " ", problem_)};
  }

 private:
  // Every value ends here. Mappings can make the rows far larger than the
  // record, so the limit is checked while they grow.
  bool AppendText(absl::string_view text) {
    out_->append(text.data(), text.size());
    return out_->size() <= out_bytes_max_;
  }

  bool AppendScalar(const JsonNode& value, const Column& column) {
    if (hive_ == nullptr) {
      return AppendExactValue(value, column, out_)
                 ? AppendText("")
                 : Reject("value", value, column);
    }
    const std::optional<std::string> text = HiveValueText(value, column);
    if (!text.has_value()) return Reject("value", value, column);
    switch (column.type()) {
      case Column::Type::kBoolean:
      case Column::Type::kTinyint:
      case Column::Type::kSmallint:
      case Column::Type::kInt:
      case Column::Type::kBigint:
        return AppendText(*text);
      default:
        // As strings, decimals and floats do not pass through a double.
        AppendJsonString(*text, out_);
        return AppendText("");
    }
  }

  bool AppendElement(const JsonNode& value, const Column& parent,
                     const Keys& keys) {
    encoder_.counts_.nested_values += keys.children.front().values;
    return Append(value, parent.element(), keys.children.front());
  }

  bool AppendArray(const JsonNode& array, const Column& column,
                   const Keys& keys) {
    out_->push_back('[');
    if (array.kind != JsonNode::Kind::kArray) {
      // The OpenX SerDe reads a single value as an array of one element, but an
      // empty string as null.
      if (hive_ == nullptr ||
          (array.kind == JsonNode::Kind::kString && array.text.empty()))
        return Reject("value", array, column);
      return AppendElement(array, column, keys) && AppendText("]");
    }
    size_t index = 0;
    for (const JsonNode& value : array) {
      if (index > 0) out_->push_back(',');
      if (!AppendElement(value, column, keys))
        return FailIn(absl::StrCat("[", index, "]"));
      ++index;
    }
    return AppendText("]");
  }

  bool AppendMap(const JsonNode& object, const Column& column,
                 const Keys& keys) {
    const Column::Type key_type = column.key().type();
    const bool is_real =
        key_type == Column::Type::kFloat || key_type == Column::Type::kDouble;
    const bool is_text = key_type == Column::Type::kString ||
                         key_type == Column::Type::kVarchar ||
                         key_type == Column::Type::kChar;
    // DuckDB fails the whole file if a map has two equal keys.
    absl::flat_hash_set<std::string> written;
    out_->push_back('{');
    for (const JsonNode& value : object) {
      const JsonNode given = StringNode(value.key);
      std::optional<std::string> key = HiveValueText(given, column.key());
      if (!key.has_value()) return Reject("key", given, column);
      if (is_text && hive_ != nullptr && hive_->case_insensitive &&
          hive_->lowercase_map_keys)
        absl::AsciiStrToLower(&*key);
      const bool is_new =
          written.insert(is_real && *key == "-0" ? "0" : *key).second;
      if (written.size() > 1) out_->push_back(',');
      AppendJsonString(*key, out_);
      out_->push_back(':');
      ++encoder_.counts_.nested_values;
      if (is_new ? AppendElement(value, column, keys)
                 : RejectRepeated(value.key))
        continue;
      if (hive_ == nullptr) return FailInField(value.key);
      return is_new && FailIn(absl::StrCat("[", JsonExcerpt(given), "]"));
    }
    return AppendText("}");
  }

  bool AppendStruct(const JsonNode& object, const Column& column,
                    const Keys& keys) {
    std::bitset<kColumnsMax> written;
    out_->push_back('{');
    const size_t start = out_->size();
    for (const JsonNode& value : object) {
      const auto found =
          hive_ == nullptr
              ? keys.fields_by_key.find(value.key)
              : keys.fields_by_key.find(MatchingForm(value.key, *hive_));
      if (found == keys.fields_by_key.end()) {
        if (hive_ != nullptr || value.kind == JsonNode::Kind::kNull) continue;
        code_ = absl::StatusCode::kNotFound;
        problem_ = "has no column";
        return FailInField(value.key);
      }
      for (const size_t index : found->second) {
        const Column& field = column.fields()[index];
        if (out_->size() > start) out_->push_back(',');
        out_->append(keys.children[index].written_key);
        const bool fits = written.test(index)
                              ? RejectRepeated(value.key)
                              : Append(value, field, keys.children[index]);
        written.set(index);
        if (fits) continue;
        if (encoder_.misfit_ != nullptr) encoder_.misfit_ = &field;
        return FailInField(field.field());
      }
    }
    return AppendText("}");
  }

  bool Reject(absl::string_view what, const JsonNode& value,
              const Column& column) {
    encoder_.misfit_ = &column;
    const std::string type(Utf8Prefix(TypeText(column), kShownTextBytesMax));
    problem_ = absl::StrCat(
        "has the ", what, " ", JsonExcerpt(value), ", which ",
        hive_ != nullptr
            ? "does not fit its type " + type
            : "its column of type " + type + " cannot hold unchanged");
    return false;
  }

  bool RejectRepeated(absl::string_view key) {
    problem_ = hive_ == nullptr
                   ? "occurs twice"
                   : absl::StrCat("gets two values, because the key ",
                                  JsonExcerpt(StringNode(key)),
                                  " matches an earlier key of its object");
    return false;
  }

  bool FailIn(absl::string_view step) {
    path_ = absl::StrCat(step, path_);
    return false;
  }
  bool FailInField(absl::string_view name) {
    return FailIn(absl::StrCat(".", Utf8Prefix(name, kShownTextBytesMax)));
  }

  RowEncoder& encoder_;
  const HiveOptions* const hive_;  // Null for a channel.
  std::string* const out_;
  const size_t out_bytes_max_;
  absl::StatusCode code_ = absl::StatusCode::kInvalidArgument;
  std::string path_;
  std::string problem_;  // Empty if the rows are too large.
};

RowEncoder::RowEncoder(Column columns)
    : columns_(std::move(columns)),
      keys_(KeysOf(columns_, /*unused=*/nullptr)) {}

absl::StatusOr<RowEncoder> RowEncoder::ForGlueTable(
    const std::vector<std::pair<std::string, std::string>>& columns,
    HiveOptions options) {
  ASSIGN_OR_RETURN(Column table, ColumnsOfGlueTable(columns));
  // Hive's column names are always case-insensitive.
  std::map<std::string, std::string> mappings;
  std::set<std::string> unused;
  for (const auto& [column, key] : options.json_key_by_column) {
    const std::string name = absl::AsciiStrToLower(column);
    if (!unused.insert(name).second) {
      return absl::InvalidArgumentError(
          absl::StrCat("ColumnToJsonKeyMappings maps column '", ToUtf8(name),
                       "' twice; remove one of the mappings"));
    }
    mappings[name] = key;
  }
  options.json_key_by_column = std::move(mappings);
  RowEncoder rows(std::move(table));
  rows.hive_ = std::move(options);
  rows.keys_ = rows.KeysOf(rows.columns_, &unused);
  if (unused.empty()) return rows;
  return absl::InvalidArgumentError(absl::StrCat(
      "ColumnToJsonKeyMappings maps column '", ToUtf8(*unused.begin()),
      "', which the table does not have; add the column or remove the "
      "mapping"));
}

absl::Status RowEncoder::Parse(absl::string_view record) {
  if (!hive_) {
    const absl::Status parsed = tree_.Parse(record);
    if (!parsed.ok()) return absl::DataLossError(parsed.message());
    return tree_.root().kind == JsonNode::Kind::kObject
               ? absl::OkStatus()
               : absl::DataLossError("the record is not a JSON object");
  }
  ConsumeByteOrderMark(&record);
  const absl::Status parsed = tree_.ParseSequence(record);
  if (!parsed.ok()) return absl::DataLossError(parsed.message());
  if (tree_.root().size == 1)
    return absl::DataLossError(
        "the record is empty; send one or more JSON objects");
  for (const JsonNode& value : tree_.root()) {
    if (value.kind == JsonNode::Kind::kObject) continue;
    return absl::DataLossError(
        absl::StrCat("the record contains ", JsonExcerpt(value),
                     ", which is not a JSON object; send objects one after "
                     "another, without an enclosing array"));
  }
  return absl::OkStatus();
}

absl::Status RowEncoder::Append(absl::string_view record, std::string* rows) {
  counts_ = {};
  misfit_ = nullptr;
  RETURN_IF_ERROR(Parse(record));
  const size_t before = rows->size();
  Writer writer(this, rows);
  const JsonNode& root = tree_.root();
  for (auto object = hive_ ? root.begin() : JsonNode::Iterator(&root);
       object != root.end(); ++object) {
    if (!writer.Append(*object, columns_, keys_)) {
      rows->resize(before);
      return writer.error();
    }
    rows->push_back('\n');
    ++counts_.rows;
  }
  if (!columns_.fields().empty()) return absl::OkStatus();
  rows->resize(before);
  return absl::InvalidArgumentError(
      "the record has no values, and the channel has no columns yet");
}

RowEncoder::Keys RowEncoder::KeysOf(const Column& column,
                                    std::set<std::string>* unused) const {
  Keys keys;
  for (const Column& child : column.fields()) {
    if (column.type() == Column::Type::kStruct) {
      std::string key = child.field();
      if (hive_) {
        // As in the OpenX SerDe, a mapping applies to nested fields too.
        const std::string name = absl::AsciiStrToLower(key);
        const auto mapping = hive_->json_key_by_column.find(name);
        if (mapping != hive_->json_key_by_column.end()) key = mapping->second;
        key = MatchingForm(key, *hive_);
        unused->erase(name);
      }
      keys.fields_by_key[key].push_back(keys.children.size());
    }
    Keys& below = keys.children.emplace_back(KeysOf(child, unused));
    AppendJsonString(child.name(), &below.written_key);
    below.written_key.push_back(':');
    keys.values += below.values;
  }
  return keys;
}

}  // namespace trireme
