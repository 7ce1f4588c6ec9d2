// A relay's plan is the pending state of a lease. It has the producer numbers
// of the outputs that may have been written after the checkpoint, so that the
// next owner uses the same ones (docs/internals/decisions/0027).
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_RELAY_PLAN_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_RELAY_PLAN_H_

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/consumer_groups/lease_table.h"
#include "trireme/internal/group_commands.pb.h"

namespace trireme {

// Identifies an output among those of one shard to one stream.
struct OutputSource {
  Counter counter = 0;
  uint64_t sub_sequence = 0;
  uint64_t index = 0;  // Among the outputs of that input.

  friend auto operator<=>(const OutputSource&, const OutputSource&) = default;
};

std::string EncodeOutputSources(std::span<const OutputSource> sources);
// Errors: InvalidArgument, because a client can store any pending state.
absl::StatusOr<std::vector<OutputSource>> DecodeOutputSources(
    absl::string_view encoded);

std::string EncodeRelayPlan(const v1::RelayPlan& plan);
// Nothing if the state is a program's own.
std::optional<v1::RelayPlan> ParseRelayPlan(absl::string_view state);

// For each stream name, the Unix time of the oldest outputs in any plan.
std::map<std::string, int64_t> OldestPlannedOutputs(const LeaseTable& leases);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_RELAY_PLAN_H_
