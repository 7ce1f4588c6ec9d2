#include "server/streams/consumers/consumer_group_description.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/barriers.h"
#include "server/base/api/page_size.h"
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

struct ConsumerGroupDescription::Call {
  std::string name;
  std::optional<ShardIndex> after;  // Nothing: the first page.
  size_t page = 0;
  absl::Duration deadline;  // Monotonic.
  DescribeGroupResponse response;
  Done<DescribeGroupResponse> done;
};

void ConsumerGroupDescription::Describe(const DescribeGroupRequest& request,
                                        absl::Duration timeout,
                                        Done<DescribeGroupResponse> done) {
  Violations violations;
  violations.CheckResourceName("groupName", request.group.name);
  if (!violations.empty()) return done(violations.ToStatus());
  const absl::StatusOr<size_t> page =
      PageSize("maxResults", request.max_results, kDescribeConsumerGroupPage);
  if (!page.ok()) return done(page.status());
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(request.group.stream, router_->account());
  if (!ref.ok()) return done(ref.status());
  auto call = std::make_shared<Call>();
  std::optional<ListPosition> from;
  if (!request.next_token.empty()) {
    absl::StatusOr<ListPosition> position =
        DecodeNextToken(*signer_, ListOperation::kDescribeConsumerGroup,
                        request.next_token, clock_->WallNow());
    if (!position.ok()) return done(position.status());
    from = *std::move(position);
    call->after = from->shard;
  }
  call->name = std::string(request.group.name);
  call->page = *page;
  call->deadline = clock_->MonotonicNow() + timeout;
  call->done = std::move(done);
  router_->FindFresh(
      *ref, timeout,
      [this, call, from = std::move(from)](absl::StatusOr<StreamPtr> stream) {
        if (!stream.ok()) return call->done(stream.status());
        if (from.has_value() &&
            (from->stream != (*stream)->id || from->name != call->name)) {
          return call->done(
              MakeError(ErrorReason::kInvalidArgument,
                        "the NextToken belongs to another consumer group; "
                        "start again without a token"));
        }
        call->response.stream = *std::move(stream);
        if (ReadGroup(call.get())) return AwaitShards(call);
        call->done(ConsumerGroupNotFound(
            call->name, call->response.stream->name, router_->account()));
      });
}

bool ConsumerGroupDescription::ReadGroup(Call* call) const {
  DescribeGroupResponse& response = call->response;
  bool is_there = false;
  leases_->Read([&](const ConsumerGroups& groups) {
    const auto* const row = FindGroup(groups, response.stream->id, call->name);
    is_there = row != nullptr;
    if (is_there) response.group = row->second.WithoutPending();
    if (!is_there) return;
    for (auto& [shard, lease] : row->second.leases) {
      // That there is one, not what it holds.
      if (lease.pending.has_value()) {
        response.group.leases[shard].pending =
            PendingCheckpoint{lease.pending->position, ""};
      }
    }
  });
  if (!is_there) return false;
  SumLoads(&response);
  FillPage(call);
  return true;
}

void ConsumerGroupDescription::FillPage(Call* call) const {
  DescribeGroupResponse& response = call->response;
  response.first_page = !call->after.has_value();
  const std::vector<Shard>& shards = response.stream->shards;
  auto shard = shards.begin();
  if (call->after.has_value()) {
    shard = std::find_if(shards.begin(), shards.end(), [&](const Shard& one) {
      return one.index > *call->after;
    });
  }
  for (; shard != shards.end(); ++shard) {
    if (response.rows.size() == call->page) {
      ListPosition last;
      last.stream = response.stream->id;
      last.shard = response.rows.back().found.shard->index;
      last.name = call->name;
      response.next_token =
          EncodeNextToken(*signer_, ListOperation::kDescribeConsumerGroup, last,
                          clock_->WallNow());
      return;
    }
    DescribeGroupResponse::Row& row = response.rows.emplace_back();
    row.found.shard = &*shard;
    const auto lease = response.group.leases.find(shard->index);
    if (lease != response.group.leases.end()) row.found.lease = lease->second;
  }
}

void ConsumerGroupDescription::AwaitShards(std::shared_ptr<Call> call) {
  std::set<GroupId> groups;
  for (const auto& row : call->response.rows) {
    if (!row.found.lease.has_value()) continue;
    for (const Extent& extent : row.found.shard->Extents())
      groups.insert(extent.group);
  }
  AwaitBarriers(groups, call->deadline - clock_->MonotonicNow(), replicas_,
                [this, call](absl::Status fresh) {
                  if (!fresh.ok()) return call->done(std::move(fresh));
                  // It reads the disk.
                  pool_->Schedule([this, call] {
                    absl::Status read = ReadLags(call.get());
                    if (!read.ok()) return call->done(std::move(read));
                    call->done(std::move(call->response));
                  });
                });
}

absl::Status ConsumerGroupDescription::ReadLags(Call* call) const {
  const Stream& stream = *call->response.stream;
  const ExpiryTime now = clock_->ExpiryNow();
  for (DescribeGroupResponse::Row& row : call->response.rows) {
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
