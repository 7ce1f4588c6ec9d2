// Which rates a node holds its callers to (docs/reference/limits.md): none of
// its own, or those of Kinesis. The same on every node of a cluster.
#ifndef TRIREME_SERVER_BASE_LIMITS_LIMITS_PROFILE_H_
#define TRIREME_SERVER_BASE_LIMITS_LIMITS_PROFILE_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "replication/shard_rates.h"
#include "server/base/limits/limits.h"
#include "storage/catalog/catalog.h"

namespace trireme {

enum class LimitsProfile { kNone, kKinesis };

// For all DynamoDB tables together.
struct TableQuota {
  uint32_t tables_max = kTablesMax;
  uint64_t bytes_max = kTableItemsBytesMax;
};

struct LimitsOptions {
  LimitsProfile profile = LimitsProfile::kNone;
  // For streams, by name, that differ from the rest.
  std::map<std::string, LimitsProfile, std::less<>> of_streams;
  TableQuota tables;

  bool LimitsStream(absl::string_view name) const {
    const auto found = of_streams.find(name);
    return (found == of_streams.end() ? profile : found->second) ==
           LimitsProfile::kKinesis;
  }
  // Calls that concern no stream, or many.
  bool LimitsAccount() const { return profile == LimitsProfile::kKinesis; }
  // Whether anything is limited at all.
  bool LimitAny() const {
    if (LimitsAccount()) return true;
    for (const auto& [name, of_stream] : of_streams) {
      if (of_stream == LimitsProfile::kKinesis) return true;
    }
    return false;
  }
};

// For the leaders of groups, which count what is put; `catalog` must outlive
// it. Nothing when no stream is limited.
std::optional<PutLimits> PutLimitsOf(const LimitsOptions& options,
                                     const Catalog* catalog);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_LIMITS_LIMITS_PROFILE_H_
