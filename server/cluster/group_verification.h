// What comparing the replicas of one group has shown: a pure function of their
// digests (storage/state/state_digest.h).
#ifndef TRIREME_SERVER_CLUSTER_GROUP_VERIFICATION_H_
#define TRIREME_SERVER_CLUSTER_GROUP_VERIFICATION_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "storage/base/ids.h"
#include "storage/state/state_digest.h"

namespace trireme {

enum class VerificationResult {
  kSame,
  kOneDiffers,   // All others agree, and they are at least two.
  kAllDiffer,    // Nobody can tell who is right.
  kNotCompared,  // See `reason`.
};

struct StateDifference {
  DigestPart part;
  std::string stream_name;  // Empty: of no stream that there is.
};
inline constexpr size_t kDifferencesMax = 100;

struct GroupVerification {
  GroupId group;
  VerificationResult result = VerificationResult::kNotCompared;
  LogIndex index = 0;    // The entry after which the replicas were compared.
  uint64_t records = 0;  // Compared, as most have them.
  uint64_t bytes = 0;
  NodeId differing;  // Of kOneDiffers.
  // The first kDifferencesMax parts that are not the same everywhere, and how
  // many there are.
  std::vector<StateDifference> differences;
  size_t difference_count = 0;
  std::string reason;  // For people.
};

GroupVerification Judge(GroupId group, LogIndex index,
                        const std::map<NodeId, StateDigest>& digests);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_GROUP_VERIFICATION_H_
