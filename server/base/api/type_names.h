// The types that requests name, as both wires write them. Errors list the names
// of a kind in this order, which is AWS's.
#ifndef TRIREME_SERVER_BASE_API_TYPE_NAMES_H_
#define TRIREME_SERVER_BASE_API_TYPE_NAMES_H_

#include "absl/strings/string_view.h"
#include "server/base/api/api.h"
#include "server/base/api/shard_filter.h"

namespace trireme {

inline constexpr absl::string_view kShardIteratorTypes[] = {
    "AFTER_SEQUENCE_NUMBER", "LATEST", "AT_TIMESTAMP", "AT_SEQUENCE_NUMBER",
    "TRIM_HORIZON"};
inline constexpr absl::string_view kShardFilterTypes[] = {
    "AFTER_SHARD_ID", "AT_TRIM_HORIZON", "FROM_TRIM_HORIZON",
    "AT_LATEST",      "AT_TIMESTAMP",    "FROM_TIMESTAMP"};

// kUnspecified for a name that is none of them.
ShardIteratorType ShardIteratorTypeNamed(absl::string_view name);
ShardFilterType ShardFilterTypeNamed(absl::string_view name);

// Empty for kUnspecified.
absl::string_view ShardIteratorTypeName(ShardIteratorType type);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_TYPE_NAMES_H_
