#include "server/delivery/parquet/column.h"

#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

std::string PlainName(absl::string_view field) {
  std::string name(field.empty() ? "_" : field);
  for (char& c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isascii(byte) && !absl::ascii_isalnum(byte)) c = '_';
  }
  return name;
}

bool IsPromotion(const Column& from, const Column& to) {
  if (from.type() == Column::Type::kInt)
    return to.type() == Column::Type::kBigint;
  return from.type() == Column::Type::kDecimal && to.type() == from.type() &&
         to.scale() == from.scale() && to.precision() > from.precision();
}

absl::Status MergeColumn(const Column& added, const std::string& path,
                         TypeChange allowed, Column* column) {
  if (added.type() != column->type() || added.scale() != column->scale() ||
      added.precision() != column->precision()) {
    if (allowed == TypeChange::kAny ||
        (allowed == TypeChange::kPromotion && IsPromotion(*column, added))) {
      column->Retype(added);
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(absl::StrCat(
        "column ", path,
        " already exists with a different type, and files with both types "
        "would not read as one table; to change it, also give a key template "
        "(--key-template) that begins with a new directory"));
  }
  if (added.type() != Column::Type::kStruct) {
    return added.fields().empty() ? absl::OkStatus()
                                  : MergeColumn(added.element(), path, allowed,
                                                &column->element());
  }
  absl::Status merged;
  for (const Column& field : added.fields()) {
    Column* const known = column->Find(field.field());
    if (known == nullptr) {
      column->Add(field.field(), field);
      continue;
    }
    merged.Update(MergeColumn(
        field, absl::StrCat(path, path.empty() ? "" : ".", field.field()),
        allowed, known));
  }
  return merged;
}

std::string_view StandardView(absl::string_view text) {
  return {text.data(), text.size()};
}

}  // namespace

Column Column::Decimal(int precision, int scale) {
  Column column(Type::kDecimal);
  column.precision_ = precision;
  column.scale_ = scale;
  return column;
}

Column Column::Of(Type type, Column element) {
  Column column(type);
  column.children_.push_back(std::move(element));
  return column;
}

Column Column::Map(Column key, Column element) {
  Column column = Of(Type::kMap, std::move(element));
  column.key_.push_back(std::move(key));
  return column;
}

Column Column::Text(Type type, int length) {
  Column column(type);
  column.length_ = length;
  return column;
}

const Column& Column::key() const {
  static const Column* const kStringKey = new Column(Type::kString);
  return key_.empty() ? *kStringKey : key_.front();
}

Column::Size Column::size() const {
  Size total;
  for (const Column& child : children_) {
    const Size below = child.size();
    total.columns += 1 + below.columns;
    total.name_bytes += child.field_.size() + below.name_bytes;
  }
  return total;
}

const Column* Column::Find(absl::string_view field) const {
  const auto found = index_by_field_.find(StandardView(field));
  return found == index_by_field_.end() ? nullptr : &children_[found->second];
}

Column* Column::Find(absl::string_view field) {
  const auto found = index_by_field_.find(StandardView(field));
  return found == index_by_field_.end() ? nullptr : &children_[found->second];
}

void Column::Add(absl::string_view field, Column column) {
  const std::string plain = PlainName(field);
  column.field_ = std::string(field);
  column.name_ = plain;
  for (int number = 2;
       !lowercase_names_.insert(absl::AsciiStrToLower(column.name_)).second;
       ++number)
    column.name_ = absl::StrCat(plain, "_", number);
  index_by_field_[column.field_] = children_.size();
  children_.push_back(std::move(column));
}

bool Column::AddVerbatim(absl::string_view name, Column column) {
  if (!lowercase_names_.insert(absl::AsciiStrToLower(name)).second)
    return false;
  column.field_ = std::string(name);
  column.name_ = column.field_;
  index_by_field_[column.field_] = children_.size();
  children_.push_back(std::move(column));
  return true;
}

void Column::Retype(Column other) {
  other.field_ = std::move(field_);
  other.name_ = std::move(name_);
  *this = std::move(other);
}

absl::Status AddColumns(const Column& added, Column* columns,
                        TypeChange allowed) {
  Column result = *columns;
  absl::Status merged = MergeColumn(added, "", allowed, &result);
  const Column::Size size = result.size();
  if (!size.IsWithinLimits()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the channel would have ", size.columns, " columns with ",
        size.name_bytes, " bytes of names; the limits are ", kColumnsMax,
        " columns and ", kColumnNameBytesMax, " bytes"));
  }
  *columns = std::move(result);
  return merged;
}

}  // namespace trireme
