#include "server/cluster/group_verification.h"

#include <algorithm>
#include <map>
#include <set>

namespace trireme {
namespace {

using Digests = std::map<NodeId, StateDigest>;

size_t CountLike(const Digests& digests, const StateDigest& digest) {
  return static_cast<size_t>(
      std::count_if(digests.begin(), digests.end(),
                    [&](const auto& other) { return other.second == digest; }));
}

void AddTotals(const StateDigest& digest, GroupVerification* found) {
  for (const auto& [part, sums] : digest) {
    found->records += sums.records;
    found->bytes += sums.bytes;
  }
}

}  // namespace

GroupVerification Judge(GroupId group, LogIndex index, const Digests& digests) {
  GroupVerification found;
  found.group = group;
  found.index = index;
  const auto most = std::max_element(
      digests.begin(), digests.end(), [&](const auto& a, const auto& b) {
        return CountLike(digests, a.second) < CountLike(digests, b.second);
      });
  const size_t agree = CountLike(digests, most->second);
  AddTotals(most->second, &found);
  std::set<DigestPart> parts;
  for (const auto& [node, digest] : digests) {
    const std::vector<DigestPart> differ = DifferenceOf(most->second, digest);
    parts.insert(differ.begin(), differ.end());
    if (!differ.empty()) found.differing = node;
  }
  found.difference_count = parts.size();
  for (const DigestPart& part : parts) {
    if (found.differences.size() == kDifferencesMax) break;
    found.differences.push_back({part, ""});
  }
  if (agree == digests.size()) {
    found.result = VerificationResult::kSame;
  } else if (agree >= 2 && agree + 1 == digests.size()) {
    found.result = VerificationResult::kOneDiffers;
  } else {
    found.result = VerificationResult::kAllDiffer;
    found.differing = NodeId();
  }
  return found;
}

}  // namespace trireme
