// Column is a column of Parquet files with its type. The columns of a whole
// file are the fields of one struct (docs/guides/channels.md#parquet).
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_H_

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

// The limits of a file's columns. Nested columns count too.
inline constexpr size_t kColumnsMax = 1'000;
inline constexpr size_t kColumnNameBytesMax = 30'000;  // Of all together.
inline constexpr int kColumnDepthMax = 16;
inline constexpr int kDecimalDigitsMax = 38;

class Column {
 public:
  enum class Type {
    kBoolean,
    kInt,
    kBigint,
    kDouble,
    kDecimal,
    kString,
    kDate,
    kTimestamp,  // In UTC, but the files do not say so.
    kTimestampTz,
    kJson,  // Any value, as JSON text.
    kArray,
    kMap,
    kStruct,
    // Only Glue tables have these types (ParseGlueType).
    kTinyint,
    kSmallint,
    kFloat,
    kBinary,
    kVarchar,
    kChar,
  };
  // What a column and those below it use of the limits.
  struct Size {
    size_t columns = 0;
    size_t name_bytes = 0;

    bool IsWithinLimits() const {
      return columns <= kColumnsMax && name_bytes <= kColumnNameBytesMax;
    }
  };

  explicit Column(Type type = Type::kStruct) : type_(type) {}
  static Column Decimal(int precision, int scale);
  // An array, or a map whose keys are strings.
  static Column Of(Type type, Column element);
  // A map whose keys have any simple type.
  static Column Map(Column key, Column element);
  // A varchar or a char of at most `length` characters.
  static Column Text(Type type, int length);

  Type type() const { return type_; }
  int precision() const { return precision_; }
  int scale() const { return scale_; }
  int length() const { return length_; }
  const Column& key() const;  // Of a map.
  const Column& element() const { return children_.front(); }
  Column& element() { return children_.front(); }
  const std::vector<Column>& fields() const { return children_; }
  Size size() const;

  // Of a struct's field: its name in the records, and its name in the files.
  const std::string& field() const { return field_; }
  const std::string& name() const { return name_; }

  // Null if the struct has no such field.
  const Column* Find(absl::string_view field) const;
  Column* Find(absl::string_view field);
  // Adds a field that the struct lacks. In its name in the files, ASCII
  // characters other than letters and digits become underscores. A name that is
  // taken, whatever its case, gets a number. Files on disk depend on this rule.
  void Add(absl::string_view field, Column column);
  // Adds a field that keeps its name in the files. Returns false, and adds
  // nothing, if the name is taken, whatever its case.
  bool AddVerbatim(absl::string_view name, Column column);
  // Takes the type of `other`, and keeps its own names.
  void Retype(Column other);

 private:
  Type type_;
  int precision_ = 0;
  int scale_ = 0;
  int length_ = 0;
  std::string field_;
  std::string name_;
  std::vector<Column> children_;
  std::vector<Column> key_;  // Empty if a map's keys are strings.
  std::map<std::string, size_t, std::less<>> index_by_field_;
  std::set<std::string> lowercase_names_;
};

enum class TypeChange {
  kNone,
  // From int to bigint, or to a decimal with more digits before the point. The
  // old and the new files still read as one table.
  kPromotion,
  kAny,
};

// Adds the fields that `columns` lacks, at every level, and changes the types
// that are `allowed` to change. InvalidArgument names the first other field
// whose types differ, or a limit. `columns` then has the other additions, or
// none at a limit.
absl::Status AddColumns(const Column& added, Column* columns,
                        TypeChange allowed = TypeChange::kNone);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_H_
