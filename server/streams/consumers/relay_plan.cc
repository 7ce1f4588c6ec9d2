#include "server/streams/consumers/relay_plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/compressed_record.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// Written to disk; never change it.
constexpr absl::string_view kRelayPlanMagic =
    "\xFF"
    "trireme relay plan 1\n";
constexpr size_t kCompressedSourcesBytesMin = 256;
// More than the sources of one request can take.
constexpr uint32_t kOutputSourcesBytesMax = 256U << 10U;

}  // namespace

std::string EncodeOutputSources(std::span<const OutputSource> sources) {
  v1::OutputSources message;
  OutputSource last;
  for (const OutputSource& source : sources) {
    message.add_counters(static_cast<int64_t>(source.counter - last.counter));
    message.add_sub_sequences(
        static_cast<int64_t>(source.sub_sequence - last.sub_sequence));
    message.add_indexes(static_cast<int64_t>(source.index - last.index));
    last = source;
  }
  std::string plain = message.SerializeAsString();
  if (plain.size() < kCompressedSourcesBytesMin) return plain;
  std::string room;
  const absl::string_view frame = Compressor().Compress(plain, &room);
  return frame.empty() ? plain : std::string(frame);
}

absl::StatusOr<std::vector<OutputSource>> DecodeOutputSources(
    absl::string_view encoded) {
  std::string plain(encoded);
  const bool is_expanded =
      !MayBeCompressed(encoded) ||
      (ExpandedBytes(encoded).value_or(UINT32_MAX) <= kOutputSourcesBytesMax &&
       ExpandBatch(encoded, &plain).ok());
  v1::OutputSources message;
  if (!is_expanded || !message.ParseFromString(plain) ||
      message.counters().empty() ||
      message.counters_size() != message.sub_sequences_size() ||
      message.counters_size() != message.indexes_size()) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "the pending state of a relay's lease is malformed; reset "
                     "the shard with `trireme group reset`");
  }
  std::vector<OutputSource> sources;
  sources.reserve(static_cast<size_t>(message.counters_size()));
  OutputSource source;
  for (int i = 0; i < message.counters_size(); ++i) {
    source.counter += static_cast<uint64_t>(message.counters(i));
    source.sub_sequence += static_cast<uint64_t>(message.sub_sequences(i));
    source.index += static_cast<uint64_t>(message.indexes(i));
    sources.push_back(source);
  }
  return sources;
}

std::string EncodeRelayPlan(const v1::RelayPlan& plan) {
  return absl::StrCat(kRelayPlanMagic, plan.SerializeAsString());
}

std::optional<v1::RelayPlan> ParseRelayPlan(absl::string_view state) {
  v1::RelayPlan plan;
  if (!absl::ConsumePrefix(&state, kRelayPlanMagic) ||
      !plan.ParseFromArray(state.data(), static_cast<int>(state.size())))
    return std::nullopt;
  return plan;
}

std::map<std::string, int64_t> OldestPlannedOutputs(const LeaseTable& leases) {
  std::map<std::string, int64_t> oldest;
  const auto note = [&oldest](const Lease& lease) {
    if (!lease.pending.has_value()) return;
    const std::optional<v1::RelayPlan> plan =
        ParseRelayPlan(lease.pending->state);
    if (!plan.has_value()) return;
    for (const v1::PlannedOutputs& outputs : plan->outputs()) {
      int64_t& ms =
          oldest.try_emplace(outputs.stream_name(), INT64_MAX).first->second;
      ms = std::min(ms, outputs.planned_ms());
    }
  };
  leases.Read([&note](const ConsumerGroups& groups) {
    for (const auto& [id, group] : groups) {
      for (const auto& [shard, lease] : group.leases) note(lease);
    }
  });
  return oldest;
}

}  // namespace trireme
