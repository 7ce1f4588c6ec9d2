#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/streams/consumers/consumer_group_operations.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "tests/sim/node/actors.h"
#include "tests/sim/node/consume_ledger.h"
#include "tests/sim/node/shard_clients.h"

namespace trireme::sim {
namespace {

// A worker of a consumer group. It keeps nothing between its rounds: each page
// is read from the checkpoint that the cluster has.
class GroupWorker {
 public:
  GroupWorker(Scene* scene, Scene::Actor* actor, ConsumeLedger* ledger,
              std::string group)
      : scene_(*scene),
        actor_(*actor),
        ledger_(*ledger),
        stream_(ledger->stream()),
        processed_(ledger->processed()),
        group_(std::move(group)),
        node_(scene->cluster().AnyMember()) {}

  void Run() {
    while (!IsDone()) {
      const absl::Status status = handle_.has_value() ? Work() : Join();
      if (status.ok()) continue;
      if (ReasonOf(status) == ErrorReason::kWorkerExpired ||
          ReasonOf(status) == ErrorReason::kWorkerReplaced)
        handle_.reset();
      scene_.IsGone(stream_, actor_, status);
      if (scene_.random().Chance(0.5)) node_ = scene_.cluster().AnyMember();
      scene_.BackOff(actor_, status);
    }
  }

 private:
  bool IsDone() {
    if (!scene_.is_finishing()) return false;
    const std::optional<Place> missing = stream_.FirstMissing(processed_);
    if (missing.has_value()) actor_.waits_for = stream_.Describe(*missing);
    return !missing.has_value();
  }

  absl::Status Join() {
    JoinGroupRequest request{stream_.address(), group_, actor_.name,
                             kGroupLeaseMs, kGroupHandOffMs};
    request.from.type = processed_.start.type;
    if (request.from.type == ShardIteratorType::kAtTimestamp)
      request.from.timestamp = processed_.start.time;
    const auto join = [&](Broker& broker, RequestContext context) {
      return broker.consumer_groups().Join(request, context);
    };
    ASSIGN_OR_RETURN(const JoinedGroup joined, scene_.Call(node_, join));
    handle_ = joined.worker;
    return absl::OkStatus();
  }

  absl::Status Work() {
    const HeartbeatRequest request{*handle_, actor_.name};
    const auto heartbeat = [&](Broker& broker, RequestContext context) {
      return broker.consumer_groups().Heartbeat(request, context);
    };
    ASSIGN_OR_RETURN(const WorkerLeases held, scene_.Call(node_, heartbeat));
    absl::Status status;
    for (const FoundLease& found : held.leases)
      ledger_.NoteLease(actor_.name, found.shard->index, found.lease->counter);
    for (const FoundLease& found : held.leases)
      status.Update(Process(*found.shard, *found.lease));
    // Now and then a worker hangs for longer than its leases last.
    const bool hangs = scene_.has_faults() && scene_.random().Chance(0.03);
    scene_.Sleep(300 * kMillisecond, hangs ? 6 * kSecond : kSecond);
    return status;
  }

  absl::Status Process(const Shard& shard, const Lease& lease) {
    const std::string shard_id = ShardIdToString(shard.index);
    ShardCheckpoint checkpoint{{shard_id, lease.counter}};
    if (lease.next_owner != 0) {
      const std::vector<LeaseRef> leases = {checkpoint.lease};
      const auto release = [&](Broker& broker, RequestContext context) {
        return broker.consumer_groups().Release(*handle_, leases, context);
      };
      return scene_.Call(node_, release).status();
    }
    CheckParentsAreDone(shard);
    ASSIGN_OR_RETURN(const std::string iterator,
                     GetIterator(scene_, node_, stream_, shard.index,
                                 StartOf(shard, lease.checkpoint)));
    ASSIGN_OR_RETURN(const Page page, GetPage(scene_, node_, iterator, 0));
    std::string last;
    ForEachRecord(page, [&](const EncodedRecord& record) {
      last = stream_.Receive(processed_, record).ToString();
    });
    scene_.Count("records of consumer groups", page.records.record_count);
    checkpoint.position = {/*at_end=*/page.next.empty(), last};
    if (last.empty() && !page.next.empty()) return absl::OkStatus();
    const std::vector<ShardCheckpoint> checkpoints = {checkpoint};
    const auto save = [&](Broker& broker, RequestContext context) {
      return broker.consumer_groups().Checkpoint(*handle_, checkpoints,
                                                 context);
    };
    return scene_.Call(node_, save).status();
  }

  static ReadStart StartOf(const Shard& shard, const LeasePosition& position) {
    if (position.kind == LeasePositionKind::kSequenceNumber) {
      return {
          ShardIteratorType::kAfterSequenceNumber,
          {shard.created_s, shard.index, position.counter, position.record_s}};
    }
    if (position.kind != LeasePositionKind::kAtTimestamp) return {};
    return {.type = ShardIteratorType::kAtTimestamp,
            .time = absl::FromUnixMillis(position.timestamp_ms)};
  }

  void CheckParentsAreDone(const Shard& shard) {
    for (const auto& parent : {shard.parent, shard.adjacent_parent}) {
      const auto missing =
          parent ? stream_.FirstMissing(processed_, parent) : std::nullopt;
      if (!missing.has_value()) continue;
      scene_.Fail("parents_first",
                  absl::StrCat(actor_.name, " got the lease of shard ",
                               shard.index.value(), " before its group had ",
                               stream_.Describe(*missing)));
    }
  }

  Scene& scene_;
  Scene::Actor& actor_;
  ConsumeLedger& ledger_;
  StreamLedger& stream_;
  Receipts& processed_;  // By the whole group.
  const std::string group_;
  int node_;
  std::optional<WorkerHandle> handle_;
};

}  // namespace

void StartConsumerGroup(Scene& scene, StreamLedger& stream,
                        const std::string& name, bool also_consume) {
  ReadStart start = AnyStart(scene, stream, std::nullopt);
  // The client library, not the server, finds the position that LATEST means.
  // A timestamp must not be ahead of the clocks, wherever they jump.
  if (start.type == ShardIteratorType::kLatest ||
      scene.cluster().clocks_have_jumped())
    start = {};
  Receipts& processed = stream.AddReader(absl::StrCat("group ", name), start);
  const auto ledger = std::make_shared<ConsumeLedger>(
      &scene, &stream, &processed, /*is_group=*/true);
  if (also_consume) StartConsumeWorkers(scene, ledger, name);
  for (uint64_t i = 0, count = also_consume ? scene.random().Below(2) : 2;
       i < count; ++i) {
    scene.Spawn(absl::StrCat("worker-", i, "-of-", name), Scene::Role::kReader,
                [&scene, ledger, name](Scene::Actor& actor) {
                  GroupWorker(&scene, &actor, ledger.get(), name).Run();
                });
  }
}

}  // namespace trireme::sim
