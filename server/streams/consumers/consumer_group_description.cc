#include "server/streams/consumers/consumer_group_description.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/page_size.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/limits/limits.h"
#include "server/streams/reading/checkpoint_lag.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/lease_lineage.h"

namespace trireme {
namespace {

// What its workers have.
void SumLoads(DescribeGroupResponse* response) {
  for (const auto& [shard, lease] : response->group.leases) {
    if (lease.owner == 0) continue;
    DescribeGroupResponse::Load& load = response->loads[lease.owner];
    ++load.lease_count;
    load.bytes_per_second += lease.bytes_per_second;
  }
}

std::set<GroupId> GroupsOfLeases(const DescribeGroupResponse& response) {
  std::set<GroupId> groups;
  for (const DescribeGroupResponse::Row& row : response.rows) {
    if (!row.found.lease.has_value()) continue;
    for (const Extent& extent : row.found.shard->Extents())
      groups.insert(extent.group);
  }
  return groups;
}

}  // namespace

ConsumerGroupSummary SummaryOf(const ConsumerGroup& group) {
  ConsumerGroupSummary summary;
  summary.name = group.name;
  summary.worker_count = group.workers.size();
  for (const auto& [shard, lease] : group.leases) {
    // Read to its end: there is nothing left for a worker to take.
    if (lease.checkpoint.at_end()) continue;
    ++summary.lease_count;
    summary.free_lease_count += lease.owner == 0;
  }
  return summary;
}

absl::Status ConsumerGroupNotFound(absl::string_view name,
                                   absl::string_view stream,
                                   const Account& account) {
  return MakeError(
      ErrorReason::kResourceNotFound,
      absl::StrCat("consumer group '", name, "' not found on stream '", stream,
                   "' in account ", account.id));
}

Task<absl::StatusOr<DescribeGroupResponse>> ConsumerGroupDescription::Describe(
    DescribeGroupRequest request, RequestContext context) {
  const absl::string_view name = request.group.name;
  Violations violations;
  violations.CheckResourceName("groupName", name);
  if (!violations.empty()) co_return violations.ToStatus();
  CO_ASSIGN_OR_RETURN(
      const size_t page,
      PageSize("maxResults", request.max_results, kDescribeConsumerGroupPage));
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.group.stream, router_->account()));
  ListPosition from;
  std::optional<ShardIndex> after;
  if (!request.next_token.empty()) {
    CO_ASSIGN_OR_RETURN(
        from, DecodeNextToken(*signer_, ListOperation::kDescribeConsumerGroup,
                              request.next_token, clock_->WallNow()));
    after = from.shard;
  }

  DescribeGroupResponse response;
  CO_ASSIGN_OR_RETURN(response.stream,
                      co_await router_->FindFresh(ref, context));
  if (!request.next_token.empty() &&
      (from.stream != response.stream->id || from.name != name)) {
    co_return MakeError(ErrorReason::kInvalidArgument,
                        "the NextToken belongs to another consumer group; "
                        "start again without a token");
  }
  if (!ReadGroup(name, &response)) {
    co_return ConsumerGroupNotFound(name, response.stream->name,
                                    router_->account());
  }
  FillPage(after, page, &response);
  CO_RETURN_IF_ERROR(
      co_await PassBarriers(replicas_, GroupsOfLeases(response), context));
  co_await pool_->Enter();  // ReadLags reads the disk.
  CO_RETURN_IF_ERROR(ReadLags(&response));
  co_return response;
}

bool ConsumerGroupDescription::ReadGroup(
    absl::string_view name, DescribeGroupResponse* response) const {
  bool is_there = false;
  leases_->Read([&](const ConsumerGroups& groups) {
    const auto* const row = FindGroup(groups, response->stream->id, name);
    is_there = row != nullptr;
    if (is_there) response->group = row->second.WithoutPending();
    if (!is_there) return;
    for (auto& [shard, lease] : row->second.leases) {
      // That there is one, not what it holds.
      if (lease.pending.has_value()) {
        response->group.leases[shard].pending =
            PendingCheckpoint{lease.pending->position, ""};
      }
    }
  });
  if (is_there) SumLoads(response);
  return is_there;
}

void ConsumerGroupDescription::FillPage(std::optional<ShardIndex> after,
                                        size_t page,
                                        DescribeGroupResponse* response) const {
  response->first_page = !after.has_value();
  const std::vector<Shard>& shards = response->stream->shards;
  auto shard = shards.begin();
  if (after.has_value()) {
    shard = std::find_if(shards.begin(), shards.end(),
                         [&](const Shard& one) { return one.index > *after; });
  }
  for (; shard != shards.end(); ++shard) {
    if (response->rows.size() == page) {
      ListPosition last;
      last.stream = response->stream->id;
      last.shard = response->rows.back().found.shard->index;
      last.name = response->group.name;
      response->next_token =
          EncodeNextToken(*signer_, ListOperation::kDescribeConsumerGroup, last,
                          clock_->WallNow());
      return;
    }
    DescribeGroupResponse::Row& row = response->rows.emplace_back();
    row.found.shard = &*shard;
    const auto lease = response->group.leases.find(shard->index);
    if (lease != response->group.leases.end()) row.found.lease = lease->second;
  }
}

absl::Status ConsumerGroupDescription::ReadLags(
    DescribeGroupResponse* response) const {
  const Stream& stream = *response->stream;
  const ExpiryTime now = clock_->ExpiryNow();
  for (DescribeGroupResponse::Row& row : response->rows) {
    if (!row.found.lease.has_value()) continue;
    const Shard& shard = *row.found.shard;
    const LeasePosition resume =
        CheckpointToResume(stream, shard, row.found.lease->checkpoint, now);
    ASSIGN_OR_RETURN(row.millis_behind,
                     MillisBehind(*reader_, stream, shard, resume, now.now(),
                                  &row.has_missed_records));
  }
  return absl::OkStatus();
}

}  // namespace trireme
