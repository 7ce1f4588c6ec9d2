#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/delivery/channels/firehose/delivery_stream_operations.h"
#include "server/queues/queue_operations.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "tests/sim/node/actors.h"
#include "tests/sim/node/sim_buckets.h"

namespace trireme::sim {
namespace {

constexpr uint32_t kVisibilityTimeoutS = 2;

// The life cycle that queues and channels share: create one, use it, and maybe
// delete it and create it again.
template <typename Outlet>
class OutletUser {
 public:
  OutletUser(Scene* scene, Scene::Actor* actor, StreamLedger* stream,
             std::string name)
      : scene_(*scene),
        actor_(*actor),
        stream_(*stream),
        name_(std::move(name)) {}
  virtual ~OutletUser() = default;

  void Run() {
    const bool recreates = scene_.random().Chance(0.6);
    while (true) {
      ++generation_;
      Establish();
      const Micros ends_at =
          scene_.now() + scene_.Between(kSecond, generation_ == 1
                                                     ? 4 * kSecond
                                                     : 10 * kSecond);
      while (!recreates || !scene_.has_faults() || scene_.now() < ends_at) {
        Use();
        if (!scene_.is_finishing() || !HasEverything()) continue;
        // A removal that was held up by a fault has arrived by then.
        if (generation_ > 1) scene_.Sleep(kSecond, 2 * kSecond);
        return CheckName();
      }
      CheckName();
      cut_off_ = -1;
      Remove();
    }
  }

 protected:
  virtual OutletOperations<Outlet>& OperationsOf(Broker& broker) = 0;
  virtual ReadStart ChooseStart() = 0;
  virtual absl::Status Create(int node) = 0;
  virtual void Use() = 0;
  // The node that removes it once it is deleted, if that is known.
  virtual int Remover() = 0;

  // Any node but one that this user has cut off.
  int AnyNode() {
    int node = cut_off_;
    while (node == cut_off_) node = scene_.cluster().AnyMember();
    return node;
  }

  Scene& scene_;
  Scene::Actor& actor_;
  StreamLedger& stream_;
  const std::string name_;
  int generation_ = 0;
  std::string arn_;
  Receipts* done_ = nullptr;  // The records that need not come again.

 private:
  absl::StatusOr<std::string> FindArn() {
    return scene_.Call(AnyNode(), [&](Broker& broker, RequestContext context) {
      return OperationsOf(broker).FindArn(name_, context);
    });
  }

  void Establish() {
    done_ = &stream_.AddReader(actor_.name, ChooseStart());
    done_->start.asked_at = scene_.now();
    for (absl::Status created = absl::UnknownError(""); !created.ok();) {
      created = Create(AnyNode());
      // An earlier attempt has succeeded.
      if (ReasonOf(created) == ErrorReason::kResourceInUse &&
          absl::StrContains(created.message(), "exists"))
        break;
      if (!created.ok()) scene_.BackOff(actor_, created);
    }
    done_->start.answered_at = scene_.now();
    arn_ = RequireArn();
    scene_.Count(absl::StrCat(Outlet::kKind.title, "s created"));
  }

  std::string RequireArn() {
    while (true) {
      absl::StatusOr<std::string> arn = FindArn();
      if (arn.ok()) return *std::move(arn);
      if (ReasonOf(arn.status()) == ErrorReason::kResourceNotFound)
        scene_.Fail("keeps_name",
                    absl::StrCat(actor_.name, " has lost its name"));
      scene_.BackOff(actor_, arn.status());
    }
  }

  void CheckName() {
    if (RequireArn() != arn_)
      scene_.Fail("keeps_name", absl::StrCat(actor_.name, " has another ARN"));
  }

  bool HasEverything() {
    const std::optional<Place> missing = stream_.FirstMissing(*done_);
    if (missing.has_value()) actor_.waits_for = stream_.Describe(*missing);
    return !missing.has_value();
  }

  void Remove() {
    absl::Status status;
    for (bool is_first = true;
         ReasonOf(status) != ErrorReason::kResourceNotFound; is_first = false) {
      status =
          scene_.Call(AnyNode(), [&](Broker& broker, RequestContext context) {
            return OperationsOf(broker).Delete(arn_, context);
          });
      if (is_first && status.ok()) MaybeCutOff(Remover());
      scene_.BackOff(actor_, status);
    }
  }

  // The node may then finish its removal late.
  void MaybeCutOff(int node) {
    if (node < 0 || !scene_.has_faults() || scene_.random().Chance(0.25))
      return;
    WholeCluster& cluster = scene_.cluster();
    cluster.Isolate(node);
    cut_off_ = node;
    cluster.events().After(scene_.Between(2 * kSecond, 7 * kSecond),
                           [&cluster, node] { cluster.Rejoin(node); });
  }

  int cut_off_ = -1;
};

class QueueUser : public OutletUser<Queue> {
 public:
  using OutletUser::OutletUser;

 private:
  OutletOperations<Queue>& OperationsOf(Broker& broker) override {
    return broker.queues();
  }

  ReadStart ChooseStart() override {
    acknowledged_.clear();
    asked_at_.clear();
    const ReadStart start = AnyStart(scene_, stream_, std::nullopt);
    received_ = &stream_.AddReader(actor_.name, {});
    return scene_.random().Chance(0.3) ? ReadStart{ShardIteratorType::kLatest}
                                       : start;
  }

  absl::Status Create(int node) override {
    CreateQueueRequest request{name_, stream_.address(),
                               QueueStartKind::kTrimHorizon};
    if (done_->start.type == ShardIteratorType::kLatest)
      request.start = QueueStartKind::kLatest;
    if (done_->start.type == ShardIteratorType::kAtTimestamp) {
      request.start = QueueStartKind::kAtTimestamp;
      request.timestamp = done_->start.time;
    }
    request.settings.set_visibility_timeout_s(kVisibilityTimeoutS);
    request.settings.set_receives_max(scene_.random().Chance(0.3) ? 2 : 0);
    const auto create = [&](Broker& broker, RequestContext context) {
      return broker.queues().Create(request, context);
    };
    return scene_.Call(node, create).status();
  }

  int Remover() override {
    SimFleet& cluster = scene_.cluster();
    return cluster.LeaderOf(GroupId(
        static_cast<uint32_t>(scene_.random().Below(cluster.group_count()))));
  }

  void Use() override {
    const absl::Status status =
        ReceiveAndAcknowledge(/*dead=*/scene_.random().Chance(0.15));
    if (ReasonOf(status) == ErrorReason::kResourceNotFound)
      scene_.Fail("exists",
                  absl::StrCat(actor_.name, " was told: ", status.message()));
    if (!status.ok()) scene_.BackOff(actor_, status);
    if (scene_.has_faults()) scene_.Sleep(1, 200 * kMillisecond);
  }

  absl::Status ReceiveAndAcknowledge(bool dead) {
    const ReceiveRequest receive{arn_, dead, /*limit=*/0,
                                 absl::Milliseconds(dead ? 0 : 300)};
    const Micros asked_at = scene_.now();
    const auto deliver = [&](Broker& broker, RequestContext) {
      return broker.queues().Receive(receive);
    };
    ASSIGN_OR_RETURN(const std::vector<QueueRecord> records,
                     scene_.Call(AnyNode(), deliver));
    scene_.Count("records of queues", records.size());
    DeliveriesRequest settle{.arn = arn_, .dead = dead};
    std::vector<Place> places;
    for (const auto& [handle, record] : records) {
      const EncodedRecord encoded{record.sequence_number(), record.arrival_ms(),
                                  record.partition_key(), record.data()};
      const SequenceNumber number = stream_.Receive(*received_, encoded);
      const Place place(number.shard, number.counter);
      CheckDelivery(place, asked_at);
      // The rest must come again.
      if (scene_.has_faults() && scene_.random().Chance(0.4)) continue;
      stream_.Receive(*done_, encoded);
      settle.entries.push_back({handle});
      places.push_back(place);
    }
    if (places.empty()) return absl::OkStatus();
    const auto acknowledge = [&](Broker& broker, RequestContext context) {
      return broker.queues().Settle(settle, context);
    };
    ASSIGN_OR_RETURN(const std::vector<absl::Status> outcomes,
                     scene_.Call(AnyNode(), acknowledge));
    for (size_t i = 0; i < places.size(); ++i) {
      if (outcomes[i].ok()) acknowledged_.insert(places[i]);
    }
    return absl::OkStatus();
  }

  void CheckDelivery(const Place& place, Micros asked_at) {
    const auto fail = [&](absl::string_view checker, absl::string_view when) {
      scene_.Fail(checker, absl::StrCat(actor_.name, " delivered ",
                                        stream_.Describe(place), when));
    };
    if (acknowledged_.contains(place))
      fail("stays_acknowledged", " after its acknowledgement");
    const auto before = asked_at_.find(place);
    // The queue's clock counts whole milliseconds.
    const Micros hidden_for = kVisibilityTimeoutS * kSecond - 10 * kMillisecond;
    if (before != asked_at_.end() &&
        scene_.now() < before->second + hidden_for &&
        !scene_.cluster().clocks_have_jumped())
      fail("stays_invisible", " before its visibility timeout had passed");
    asked_at_[place] = asked_at;
  }

  Receipts* received_ = nullptr;
  std::set<Place> acknowledged_;
  std::map<Place, Micros> asked_at_;  // When its last receive began.
};

class ChannelUser : public OutletUser<Channel> {
 public:
  ChannelUser(Scene* scene, Scene::Actor* actor, StreamLedger* stream,
              const SimBuckets* buckets, std::string name, ChannelKind kind)
      : OutletUser(scene, actor, stream, std::move(name)),
        buckets_(*buckets),
        kind_(kind) {}

 private:
  OutletOperations<Channel>& OperationsOf(Broker& broker) override {
    return broker.channels();
  }
  ReadStart ChooseStart() override { return {ShardIteratorType::kLatest}; }
  int Remover() override { return scene_.cluster().LeaderOf(kMetaGroup); }
  std::string BucketArn() const {
    return absl::StrCat("arn:aws:s3:::", name_, "-", generation_);
  }

  absl::Status CreateDeliveryStream(int node) {
    CreateDeliveryStreamRequest request;
    request.name = name_;
    request.stream = stream_.address();
    v1::FirehoseDelivery& delivery =
        *request.destination.firehose.mutable_delivery();
    delivery.set_interval_s(static_cast<uint32_t>(scene_.random().Below(3)));
    // A batch then has several events, and several requests or objects.
    delivery.set_buffer_bytes(4U << 10);
    delivery.mutable_function()->set_event_bytes(2U << 10);
    delivery.mutable_function()->set_retries(1);
    delivery.set_appends_newline(true);
    delivery.mutable_bucket()->set_arn(BucketArn());
    if (kind_ == ChannelKind::kHandlerToEndpoint) {
      delivery.mutable_endpoint()->set_url(
          absl::StrCat(SimBuckets::kEndpoint, BucketArn()));
      delivery.mutable_endpoint()->set_retry_s(2);
    }
    return scene_.Call(node, [&](Broker& broker, RequestContext context) {
      return broker.delivery_streams().Create(request, context);
    });
  }

  absl::Status Create(int node) override {
    if (kind_ != ChannelKind::kChannel) return CreateDeliveryStream(node);
    CreateChannelRequest request{name_, stream_.address()};
    request.settings.set_format(static_cast<uint32_t>(RecordFormat::kString));
    request.settings.set_freshness_s(
        static_cast<uint32_t>(scene_.random().Between(1, 4)));
    request.settings.mutable_destination()->set_bucket_arn(BucketArn());
    const auto create = [&](Broker& broker, RequestContext context) {
      return broker.channels().Create(request, context);
    };
    return scene_.Call(node, create).status();
  }

  void Use() override {
    scene_.Sleep(200 * kMillisecond, 500 * kMillisecond);
    // Until then the ledger may not know where a delivered record is.
    if (!scene_.is_finishing()) return;
    const size_t known = done_->received.size();
    for (const std::string& line : buckets_.LinesOf(BucketArn()))
      stream_.Receive(*done_, line);
    scene_.Count(kind_ == ChannelKind::kChannel ? "records of channels"
                                                : "records of delivery streams",
                 done_->received.size() - known);
    if (buckets_.has_ambiguous_id())
      scene_.Fail("unique_request_ids", "two different requests had one ID");
  }

  const SimBuckets& buckets_;
  const ChannelKind kind_;
};

}  // namespace

void StartQueue(Scene& scene, StreamLedger& stream, const std::string& name) {
  scene.Spawn(absl::StrCat("queue ", name), Scene::Role::kReader,
              [&scene, &stream, name](Scene::Actor& actor) {
                QueueUser(&scene, &actor, &stream, name).Run();
              });
}

void StartChannel(Scene& scene, StreamLedger& stream, const SimBuckets& buckets,
                  const std::string& name, ChannelKind kind) {
  scene.Spawn(
      absl::StrCat("channel ", name), Scene::Role::kReader,
      [&scene, &stream, &buckets, name, kind](Scene::Actor& actor) {
        ChannelUser(&scene, &actor, &stream, &buckets, name, kind).Run();
      });
}

}  // namespace trireme::sim
