// How a budget is divided among those who want different amounts of it. A pure
// function.
#ifndef TRIREME_REPLICATION_FAIR_SHARE_H_
#define TRIREME_REPLICATION_FAIR_SHARE_H_

#include <algorithm>
#include <cstdint>
#include <vector>

namespace trireme {

// The most that any one may have, so that all together stay within `budget`:
// an equal part of what those leave who want less.
inline uint64_t FairShare(std::vector<uint64_t> wanted, uint64_t budget) {
  std::ranges::sort(wanted);
  uint64_t sharing = wanted.size();
  for (const uint64_t amount : wanted) {
    if (sharing == 1 || amount > budget / sharing) return budget / sharing;
    budget -= amount;
    --sharing;
  }
  return budget;
}

}  // namespace trireme

#endif  // TRIREME_REPLICATION_FAIR_SHARE_H_
