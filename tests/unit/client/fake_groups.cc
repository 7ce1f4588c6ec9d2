// FakeTrireme's calls that administer consumer groups.
#include <utility>

#include "tests/unit/client/fake_answers.h"
#include "tests/unit/client/fake_trireme.h"
#include "tests/unit/client/one_line.h"

namespace trireme::testing {
namespace {

using grpc::Status;
using grpc::StatusCode;

constexpr int kLeasesPerPage = 2;

}  // namespace

class FakeTrireme::GroupsService : public v1::ConsumerGroups::Service {
 public:
  explicit GroupsService(FakeTrireme& fake) : fake_(fake) {}

  Status ListConsumerGroups(grpc::ServerContext*,
                            const v1::ListConsumerGroupsRequest* in,
                            v1::ListConsumerGroupsResponse* out) override {
    absl::MutexLock lock(&fake_.mu_);
    if (Status s = fake_.Enter("ListConsumerGroups"); !s.ok()) return s;
    if (fake_.Find(in->stream_name()) == nullptr) {
      return NotFound("Stream " + in->stream_name());
    }
    for (const auto& [name, group] : fake_.groups_) {
      if (name.first != in->stream_name()) continue;
      v1::ConsumerGroupSummary& summary = *out->add_groups();
      summary.set_group_name(name.second);
      summary.set_worker_count(group.description.workers_size());
      summary.set_lease_count(group.description.leases_size());
    }
    return Status::OK;
  }

  Status DescribeConsumerGroup(
      grpc::ServerContext*, const v1::DescribeConsumerGroupRequest* in,
      v1::DescribeConsumerGroupResponse* out) override {
    absl::MutexLock lock(&fake_.mu_);
    if (Status s = fake_.Enter("DescribeConsumerGroup"); !s.ok()) return s;
    const auto found =
        fake_.groups_.find({in->stream_name(), in->group_name()});
    if (found == fake_.groups_.end()) return NotFound("Consumer group");
    *out = found->second.description;
    out->clear_leases();
    const int first =
        in->next_token().empty() ? 0 : std::stoi(in->next_token());
    if (first > 0) out->clear_workers();
    const auto& leases = found->second.description.leases();
    for (int i = first; i < leases.size() && i < first + kLeasesPerPage; ++i) {
      *out->add_leases() = leases[i];
    }
    if (first + kLeasesPerPage < leases.size()) {
      out->set_next_token(std::to_string(first + kLeasesPerPage));
    }
    return Status::OK;
  }

  Status ResetConsumerGroup(grpc::ServerContext*,
                            const v1::ResetConsumerGroupRequest* in,
                            v1::ResetConsumerGroupResponse*) override {
    absl::MutexLock lock(&fake_.mu_);
    if (Status s = fake_.Enter("ResetConsumerGroup"); !s.ok()) return s;
    fake_.request_ = OneLineOf(*in);
    return CheckUnused(in->stream_name(), in->group_name());
  }

  // The shard was finished and has one child. Its new checkpoint is the start.
  Status ResetConsumerGroupShard(
      grpc::ServerContext*, const v1::ResetConsumerGroupShardRequest* in,
      v1::ResetConsumerGroupShardResponse* out) override {
    absl::MutexLock lock(&fake_.mu_);
    if (Status s = fake_.Enter("ResetConsumerGroupShard"); !s.ok()) return s;
    fake_.request_ = OneLineOf(*in);
    out->set_shard_id(in->shard_id().empty() ? "shardId-000000000000"
                                             : in->shard_id());
    out->mutable_checkpoint()->set_kind(v1::ShardPosition::TRIM_HORIZON);
    out->mutable_previous_checkpoint()->set_kind(v1::ShardPosition::SHARD_END);
    if (in->include_children())
      out->add_child_shard_ids("shardId-000000000007");
    return CheckUnused(in->stream_name(), in->group_name());
  }

  Status DeleteConsumerGroup(grpc::ServerContext*,
                             const v1::DeleteConsumerGroupRequest* in,
                             v1::DeleteConsumerGroupResponse*) override {
    absl::MutexLock lock(&fake_.mu_);
    if (Status s = fake_.Enter("DeleteConsumerGroup"); !s.ok()) return s;
    if (Status s = CheckUnused(in->stream_name(), in->group_name()); !s.ok()) {
      return s;
    }
    fake_.groups_.erase({in->stream_name(), in->group_name()});
    return Status::OK;
  }

 private:
  Status CheckUnused(const std::string& stream, const std::string& name)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(fake_.mu_) {
    const auto found = fake_.groups_.find({stream, name});
    if (found == fake_.groups_.end()) return NotFound("Consumer group");
    if (found->second.description.workers_size() == 0) return Status::OK;
    return TypedError(StatusCode::FAILED_PRECONDITION, "ResourceInUseException",
                      "the group has workers");
  }

  FakeTrireme& fake_;
};

std::unique_ptr<grpc::Service> FakeTrireme::MakeGroups() {
  return std::make_unique<GroupsService>(*this);
}

void FakeTrireme::SetGroup(const v1::DescribeConsumerGroupResponse& group) {
  absl::MutexLock lock(&mu_);
  Group& made = groups_[{group.stream_name(), group.group_name()}];
  made.description = group;
  made.stream = group.stream_name();
}

v1::ShardPosition FakeTrireme::AwaitCheckpoint(const std::string& stream,
                                               const std::string& group,
                                               const std::string& shard,
                                               const CheckpointTest& reached) {
  absl::MutexLock lock(&mu_);
  v1::ShardPosition* at = nullptr;
  const auto there = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    at = &groups_[{stream, group}].checkpoints[shard];
    return reached(*at);
  };
  mu_.AwaitWithTimeout(absl::Condition(&there), absl::Seconds(20));
  return *at;
}

}  // namespace trireme::testing
