#include "storage/state/state_digest.h"

#include <algorithm>
#include <string>

#include "storage/base/fixed_ints.h"
#include "storage/base/hash_key.h"

namespace trireme {

bool IsDigestKind(uint32_t number) {
  return number >= static_cast<uint32_t>(DigestKind::kPosition) &&
         number <= static_cast<uint32_t>(DigestKind::kTier);
}

absl::string_view DigestKindName(DigestKind kind) {
  switch (kind) {
    case DigestKind::kPosition:
      return "position";
    case DigestKind::kRecords:
      return "records";
    case DigestKind::kShard:
      return "shard";
    case DigestKind::kProducers:
      return "producers";
    case DigestKind::kClaims:
      return "claims";
    case DigestKind::kStream:
      return "stream";
    case DigestKind::kNextStreamId:
      return "next stream id";
    case DigestKind::kAccount:
      return "account";
    case DigestKind::kConsumerGroups:
      return "consumer groups";
    case DigestKind::kItemTables:
      return "item tables";
    case DigestKind::kTier:
      return "tier index";
  }
  return "unknown";
}

void PartDigest::AddRow(absl::string_view key, absl::string_view row) {
  std::string bytes;
  bytes.reserve(sizeof(uint32_t) + key.size() + row.size());
  AppendLittle(static_cast<uint32_t>(key.size()), &bytes);
  bytes.append(key.data(), key.size());
  bytes.append(row.data(), row.size());
  ++rows;
  // A sum, so that the order does not matter. It finds faults, not forgeries.
  sum += HashPartitionKey(bytes);  // MD5, of any bytes.
}

void PartDigest::AddBlock(absl::string_view key, const BlockView& block) {
  // Without the link, which replicas begin to write at different entries.
  const auto header =
      MakeBlockHeader(key, block.record_count, block.arrival_ms, block.batch);
  AddRow(key, absl::string_view(header.data(), header.size()));
  first = records == 0 ? block.id.first : std::min(first, block.id.first);
  last = std::max(last, block.last());
  records += block.record_count;
  bytes += block.batch.size();
}

std::vector<DigestPart> DifferenceOf(const StateDigest& a,
                                     const StateDigest& b) {
  std::vector<DigestPart> parts;
  for (const auto& [part, digest] : a) {
    const auto other = b.find(part);
    if (other == b.end() || other->second != digest) parts.push_back(part);
  }
  for (const auto& [part, digest] : b) {
    if (!a.contains(part)) parts.push_back(part);
  }
  std::sort(parts.begin(), parts.end());
  return parts;
}

}  // namespace trireme
