#include "server/base/api/type_names.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

namespace trireme {
namespace {

// The enumerators stand behind kUnspecified, in the order of their names.
template <typename Type>
constexpr size_t IndexOf(Type type) {
  return static_cast<size_t>(type) - 1;
}
static_assert(kShardIteratorTypes[IndexOf(ShardIteratorType::kTrimHorizon)] ==
              "TRIM_HORIZON");
static_assert(kShardIteratorTypes[IndexOf(ShardIteratorType::kAtTimestamp)] ==
              "AT_TIMESTAMP");
static_assert(kShardFilterTypes[IndexOf(ShardFilterType::kFromTimestamp)] ==
              "FROM_TIMESTAMP");

template <typename Type, size_t kCount>
Type TypeNamed(const absl::string_view (&names)[kCount],
               absl::string_view name) {
  const auto* const found = std::find(std::begin(names), std::end(names), name);
  if (found == std::end(names)) return Type::kUnspecified;
  return static_cast<Type>(found - std::begin(names) + 1);
}

}  // namespace

ShardIteratorType ShardIteratorTypeNamed(absl::string_view name) {
  return TypeNamed<ShardIteratorType>(kShardIteratorTypes, name);
}

ShardFilterType ShardFilterTypeNamed(absl::string_view name) {
  return TypeNamed<ShardFilterType>(kShardFilterTypes, name);
}

absl::string_view ShardIteratorTypeName(ShardIteratorType type) {
  if (type == ShardIteratorType::kUnspecified) return "";
  return kShardIteratorTypes[IndexOf(type)];
}

}  // namespace trireme
