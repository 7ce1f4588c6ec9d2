#include "server/streams/reading/stream_usage.h"

#include <algorithm>
#include <set>
#include <utility>

#include "server/streams/reading/other_cells.h"

namespace trireme {
namespace {

constexpr absl::Duration kUsageTimeMax = absl::Seconds(2);

void AddUsageOfGroups(const StateMachine& state, const WriteMeter* written,
                      const Clock& clock, const std::set<GroupId>& groups,
                      const v1::UsageCall& call, v1::NodeReply* reply) {
  StreamSizes::Streams streams;
  for (const v1::UsageCall::Stream& one : call.streams())
    streams[StreamId(one.stream())] = {one.created_ms(), one.horizon_ms()};
  const absl::Duration deadline =
      clock.MonotonicNow() +
      std::min(absl::Milliseconds(call.time_limit_ms()), kUsageTimeMax);
  const absl::StatusOr<StreamSizes::Bytes> sizes = state.stream_sizes().Measure(
      streams, groups, [&] { return clock.MonotonicNow() < deadline; });
  const bool has_rates = written != nullptr && written->has_rates();
  WriteMeter::Rates rates;
  if (has_rates) rates = written->rates();
  for (const v1::UsageCall::Stream& one : call.streams()) {
    const StreamId stream(one.stream());
    v1::CellUsage& usage = *reply->add_usage();
    if (sizes.ok()) usage.set_size_bytes_min(sizes->at(stream).bytes_min);
    if (sizes.ok() && sizes->at(stream).is_known) {
      usage.set_size_bytes(sizes->at(stream).bytes);
      usage.set_disk_bytes(sizes->at(stream).disk_bytes);
    }
    if (!has_rates) continue;
    usage.mutable_written()->set_bytes_per_second(rates[stream].bytes);
    usage.mutable_written()->set_records_per_second(rates[stream].records);
  }
}

// Release 0.4 reports no lower bound. Its size can be too high by a step, and
// by any amount if there is a tier.
uint64_t LeastSizeOf(const v1::CellUsage& part, bool has_tier) {
  if (part.has_size_bytes_min()) return part.size_bytes_min();
  if (has_tier) return 0;
  return part.size_bytes() / (kSizeStepShare + 1) * kSizeStepShare;
}

// A reply without entries is from a cell that is down.
void AddUsageOfCell(const v1::NodeReply& reply, bool has_tier,
                    std::vector<StreamUsage>* sums) {
  int next = 0;
  for (StreamUsage& sum : *sums) {
    const v1::CellUsage& part = next < reply.usage_size()
                                    ? reply.usage(next++)
                                    : v1::CellUsage::default_instance();
    sum.size_bytes_min += LeastSizeOf(part, has_tier);
    if (!part.has_size_bytes()) sum.size_bytes.reset();
    if (sum.size_bytes) *sum.size_bytes += part.size_bytes();
    if (!part.has_disk_bytes()) sum.disk_bytes.reset();
    if (sum.disk_bytes) *sum.disk_bytes += part.disk_bytes();
    if (!part.has_written()) sum.write_rate.reset();
    if (!sum.write_rate) continue;
    sum.write_rate->bytes += part.written().bytes_per_second();
    sum.write_rate->records += part.written().records_per_second();
  }
}

// All groups of the cells that hold any of `members`, or of all other cells.
std::set<GroupId> GroupsByCell(const Cells& cells,
                               const std::vector<GroupId>& members,
                               bool of_these_cells) {
  std::set<size_t> named;
  for (const GroupId member : members) {
    if (member.value() < cells.group_count())
      named.insert(cells.CellOf(member));
  }
  std::set<GroupId> groups;
  for (uint32_t number = 0; number < cells.group_count(); ++number) {
    const GroupId group(number);
    if (named.contains(cells.CellOf(group)) == of_these_cells)
      groups.insert(group);
  }
  return groups;
}

}  // namespace

Task<std::vector<StreamUsage>> StreamUsageMeter::Measure(
    Streams streams, RequestContext context) const {
  const absl::Duration deadline =
      parts_.clock->MonotonicNow() +
      std::min(context.TimeLeft() / 2, kUsageTimeMax);
  co_await parts_.pool->Enter();
  co_return MeasureUntil(streams, deadline);
}

std::vector<StreamUsage> StreamUsageMeter::MeasureUntil(
    const Streams& streams, absl::Duration deadline) const {
  const Clock& clock = *parts_.clock;
  v1::NodeCall call;
  v1::UsageCall& usage = *call.mutable_usage();
  for (const auto& stream : streams) {
    v1::UsageCall::Stream& added = *usage.add_streams();
    added.set_stream(stream->id.value());
    added.set_created_ms(absl::ToUnixMillis(stream->created));
    added.set_horizon_ms(stream->TrimHorizonMs(clock.ExpiryNow()));
  }
  const auto left = [&] { return deadline - clock.MonotonicNow(); };
  const Cells cells = parts_.state->catalog().cells();
  std::vector<GroupId> others;
  if (parts_.remote != nullptr)
    others = GroupsOfOtherCells(cells, *parts_.replicas);

  std::vector<StreamUsage> sums(
      streams.size(),
      StreamUsage{uint64_t{0}, uint64_t{0}, WriteMeter::Rate()});
  const bool has_tier = parts_.state->tier_options().is_configured();
  v1::NodeReply own;
  usage.set_time_limit_ms(absl::ToInt64Milliseconds(left() / 2));
  AddUsageOfGroups(*parts_.state, parts_.written, clock,
                   GroupsByCell(cells, others, /*of_these_cells=*/false), usage,
                   &own);
  AddUsageOfCell(own, has_tier, &sums);
  for (const GroupId group : others) {
    const absl::Duration time = left();
    if (time <= absl::ZeroDuration()) {
      AddUsageOfCell({}, has_tier, &sums);
      break;
    }
    call.set_group(group.value());
    usage.set_time_limit_ms(absl::ToInt64Milliseconds(time / 2));
    AddUsageOfCell(
        parts_.remote->AskAndWait(call, time).value_or(v1::NodeReply()),
        has_tier, &sums);
  }
  // The true size is anywhere between the bounds. A stream that is not known to
  // exceed its limit is not trimmed, so it must not appear to exceed it either.
  for (size_t i = 0; i < sums.size(); ++i) {
    const uint64_t limit = streams[i]->size_limit_bytes;
    std::optional<uint64_t>& size = sums[i].size_bytes;
    if (limit != 0 && size.has_value() && sums[i].size_bytes_min <= limit)
      size = std::min(*size, limit);
  }
  return sums;
}

void AnswerUsageCall(const StateMachine& state, const WriteMeter* written,
                     const Clock& clock, const v1::NodeCall& call,
                     v1::NodeReply* reply) {
  const std::set<GroupId> groups =
      GroupsByCell(state.catalog().cells(), {GroupId(call.group())},
                   /*of_these_cells=*/true);
  // The catalog here may not know the cell yet.
  if (groups.empty()) return;
  AddUsageOfGroups(state, written, clock, groups, call.usage(), reply);
}

}  // namespace trireme
