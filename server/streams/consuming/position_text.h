// The positions of the Consume call (docs/guides/grpc.md#positions). Those of
// one shard sort as their texts do, so clients need not parse them.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_POSITION_TEXT_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_POSITION_TEXT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/api/resource_names.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"

namespace trireme {

inline constexpr LeasePosition kShardEndPosition = {
    LeasePositionKind::kShardEnd};

// The order of their texts.
bool IsBefore(const LeasePosition& position, const LeasePosition& other);

// After the user record with this place in the record that has the counter.
LeasePosition PositionAfter(Counter counter, int64_t arrival_ms,
                            uint64_t sub_sequence = kWholeRecordSubSequence);

std::string SequenceNumberAt(const LeasePosition& position, const Shard& shard);
std::string PositionText(const LeasePosition& position, const Shard& shard);

// Whether the text says that its shard has been read to its end.
bool IsEndText(absl::string_view text);
// It also takes the positions that the subscribers of release 0.4 have saved.
// Errors: InvalidArgument.
absl::StatusOr<LeasePosition> ParsePositionText(absl::string_view text,
                                                const Stream& stream,
                                                const Shard& shard,
                                                const Account& account);
absl::StatusOr<LeasePosition> ParseRecordPosition(absl::string_view number,
                                                  uint64_t sub_sequence,
                                                  const Stream& stream,
                                                  const Shard& shard,
                                                  const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_POSITION_TEXT_H_
