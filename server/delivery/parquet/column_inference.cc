#include "server/delivery/parquet/column_inference.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "server/delivery/parquet/exact_number.h"

namespace trireme {
namespace {

// These bound the memory of an inference.
constexpr size_t kSeenPlacesMax = 20 * kColumnsMax;
constexpr size_t kSeenFieldsMax = kColumnsMax;
// A nested object with more fields is taken for a dictionary.
constexpr size_t kStructFieldsMax = 128;
constexpr int64_t kSpareScale = 18;
constexpr int kDigitsOfAnId = 4;

bool LooksLikeId(absl::string_view name) {
  const auto digits = absl::c_count_if(name, absl::ascii_isdigit);
  return digits >= kDigitsOfAnId ||
         (digits > 0 && static_cast<size_t>(digits) == name.size());
}

bool HasChildrenOf(const Column& column, const JsonNode& value) {
  if (value.kind == JsonNode::Kind::kArray)
    return column.type() == Column::Type::kArray;
  return value.kind == JsonNode::Kind::kObject &&
         (column.type() == Column::Type::kStruct ||
          column.type() == Column::Type::kMap);
}

}  // namespace

// The narrowest type that holds all numbers of one field.
class NumberRange {
 public:
  void Add(const ExactNumber& number) {
    NumberRange wider = *this;
    wider.fits_bigint_ = fits_bigint_ && number.is_integer_literal() &&
                         number.AsInt64().has_value();
    wider.fits_double_ = fits_double_ && number.FitsDouble();
    wider.has_fraction_ = has_fraction_ || !number.is_integer_literal();
    wider.integer_digits_ = std::max(integer_digits_, number.integer_digits());
    wider.scale_ = std::max(scale_, number.scale());
    wider.is_empty_ = false;
    // A number that no type can hold together with the others is left out.
    if (wider.fits_bigint_ || wider.fits_double_ || wider.FitsDecimal())
      *this = wider;
  }

  Column ToColumn() const {
    if (is_empty_) return Column(Column::Type::kJson);
    if (fits_bigint_) return Column(Column::Type::kBigint);
    if (fits_double_ && (has_fraction_ || !FitsDecimal()))
      return Column(Column::Type::kDouble);
    const int64_t spare =
        has_fraction_
            ? std::min(kSpareScale, kDecimalDigitsMax - integer_digits_)
            : 0;
    return Column::Decimal(kDecimalDigitsMax,
                           static_cast<int>(std::max(scale_, spare)));
  }

 private:
  bool FitsDecimal() const {
    return integer_digits_ + scale_ <= kDecimalDigitsMax;
  }

  bool is_empty_ = true;
  bool fits_bigint_ = true;
  bool fits_double_ = true;
  bool has_fraction_ = false;
  int64_t integer_digits_ = 0;
  int64_t scale_ = 0;
};

// The values at one place of the records.
struct ColumnInference::Seen {
  JsonNode::Kind kind = JsonNode::Kind::kNull;
  size_t first_record = 0;
  bool needs_json = false;
  NumberRange numbers;
  // The fields in order of appearance. Elements are under the empty name.
  std::vector<std::pair<std::string, std::unique_ptr<Seen>>> below;
  absl::flat_hash_map<std::string, Seen*> by_name;
};

ColumnInference::ColumnInference(Column columns)
    : columns_(std::move(columns)), root_(std::make_unique<Seen>()) {}

ColumnInference::~ColumnInference() = default;

void ColumnInference::Observe(const JsonNode& record) {
  ++records_;
  Observe(record, &columns_, 0, root_.get());
}

void ColumnInference::Observe(const JsonNode& value, const Column* known,
                              int depth, Seen* seen) {
  if (known != nullptr && !HasChildrenOf(*known, value)) return;
  if (seen->kind == JsonNode::Kind::kNull) {
    seen->kind = value.kind;
    seen->first_record = records_;
  }
  if (seen->kind != value.kind) {
    // An array of mixed values: no other type would take even this record.
    if (seen->first_record == records_) seen->needs_json = true;
    return;
  }
  if (value.kind == JsonNode::Kind::kNumber)
    seen->numbers.Add(ExactNumber(value.text));
  if (depth >= kColumnDepthMax || seen->needs_json) return;
  const bool has_fields =
      value.kind == JsonNode::Kind::kObject &&
      (known == nullptr || known->type() == Column::Type::kStruct);
  for (const JsonNode& child : value) {
    if (child.kind == JsonNode::Kind::kNull) continue;
    Seen* const below = Below(has_fields ? child.key : "", seen);
    if (below == nullptr) continue;
    const Column* column = nullptr;
    if (known != nullptr)
      column = has_fields ? known->Find(child.key) : &known->element();
    Observe(child, column, depth + 1, below);
  }
}

ColumnInference::Seen* ColumnInference::Below(absl::string_view field,
                                              Seen* seen) {
  const auto found = seen->by_name.find(field);
  if (found != seen->by_name.end()) return found->second;
  if (places_ == kSeenPlacesMax || seen->below.size() == kSeenFieldsMax)
    return nullptr;
  ++places_;
  seen->below.emplace_back(std::string(field), std::make_unique<Seen>());
  return seen->by_name[field] = seen->below.back().second.get();
}

Column ColumnInference::ColumnFor(const Seen& seen) {
  if (seen.needs_json) return Column(Column::Type::kJson);
  if (seen.kind == JsonNode::Kind::kBoolean)
    return Column(Column::Type::kBoolean);
  if (seen.kind == JsonNode::Kind::kString)
    return Column(Column::Type::kString);
  if (seen.kind == JsonNode::Kind::kNumber) return seen.numbers.ToColumn();
  if (seen.below.empty() || seen.below.size() > kStructFieldsMax ||
      absl::c_all_of(seen.below,
                     [](const auto& one) { return LooksLikeId(one.first); }))
    return Column(Column::Type::kJson);
  if (seen.kind == JsonNode::Kind::kArray)
    return Column::Of(Column::Type::kArray, ColumnFor(*seen.below[0].second));
  Column column;
  for (const auto& [field, below] : seen.below)
    column.Add(field, ColumnFor(*below));
  return column;
}

void ColumnInference::Grow(const Seen& seen, Column* column,
                           Column::Size* size) {
  // So many IDs would use up the columns that later fields need.
  const bool skips_ids =
      static_cast<size_t>(absl::c_count_if(seen.below, [](const auto& one) {
        return LooksLikeId(one.first);
      })) > kStructFieldsMax;
  for (const auto& [field, below] : seen.below) {
    Column* const known = column->type() == Column::Type::kStruct
                              ? column->Find(field)
                              : &column->element();
    if (known != nullptr) {
      Grow(*below, known, size);
      continue;
    }
    if (skips_ids && LooksLikeId(field)) continue;
    const auto with = [size, bytes = field.size()](const Column::Size& more) {
      return Column::Size{size->columns + 1 + more.columns,
                          size->name_bytes + bytes + more.name_bytes};
    };
    Column added = ColumnFor(*below);
    if (!with(added.size()).IsWithinLimits())
      added = Column(Column::Type::kJson);
    if (!with(added.size()).IsWithinLimits()) continue;
    *size = with(added.size());
    column->Add(field, std::move(added));
  }
}

Column ColumnInference::Result() const {
  Column columns = columns_;
  Column::Size size = columns.size();
  Grow(*root_, &columns, &size);
  return columns;
}

}  // namespace trireme
