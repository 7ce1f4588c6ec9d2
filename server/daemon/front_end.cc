#include "server/daemon/front_end.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "proto/common/text/quantity.h"
#include "server/aws/dynamodb/item_expiry.h"
#include "server/aws/dynamodb/kcl_tables.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/upgrade.h"
#include "server/cluster/inspection/inspection.h"
#include "server/cluster/probes.h"
#include "server/delivery/channels/kept_channels.h"
#include "server/queues/kept_queues.h"
#include "server/streams/admin/size_limits.h"
#include "server/streams/leader/dictionary_removal.h"
#include "server/streams/reading/shard_reader.h"
#include "server/streams/reading/subscriptions.h"
#include "server/streams/reading/written_elsewhere.h"
#include "server/streams/tables/access_operations.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/clock.h"
#include "storage/base/error_context.h"
#include "storage/base/logging.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kJobsMax = 100'000;
constexpr int kInspectThreads = 2;
constexpr size_t kInspectionsMax = 64;  // That wait for a thread.
constexpr int kAdminThreads = 4;
constexpr int kSchemaThreads = 2;
constexpr size_t kSchemaChangesMax = 1'000;
constexpr absl::Duration kHearTimeout = absl::Seconds(10);
constexpr absl::Duration kHearPause = absl::Milliseconds(100);
// A node that has not caught up by then lacks a quorum, and is not just
// starting.
constexpr absl::Duration kStartGateMax = absl::Seconds(20);
constexpr absl::Duration kFloorPollPeriod = absl::Milliseconds(10);
constexpr absl::Duration kAccessPeriod = absl::Milliseconds(250);
constexpr absl::Duration kFreshnessPeriod = absl::Milliseconds(200);
constexpr uint64_t kExpirySeconds = 10;
constexpr absl::Duration kMasterKeysPeriod = absl::Seconds(30);

}  // namespace

LifecycleDriver::LifecycleDriver() : timers_(Machine::Current().clock()) {}

LifecycleDriver::~LifecycleDriver() { Stop(); }

void LifecycleDriver::Attach(Node* node, const DataKeys* keys,
                             RemoteLogs* remote) {
  meter_ = std::make_unique<LoadMeter>(keys);
  lifecycle_ = std::make_unique<StreamLifecycle>(
      &node->state().catalog(),
      [node, remote](GroupId group, ShardKey shard)
          -> absl::StatusOr<std::vector<ProducerRow>> {
        if (remote != nullptr && !node->loop().HasGroup(group))
          return remote->ProducersOf({group, shard});
        // A replica that was taken over after the barrier may lack the seal.
        if (!node->state().GetShardState(group, shard).end.has_value())
          return absl::UnavailableError(
              "this replica has not closed the shard yet");
        return node->state().ProducersOf(group, shard);
      },
      &node->loop(), &timers_, &node->loop().cluster_clock());
  observer_.Add(lifecycle_.get());
  loads_ = std::make_unique<StreamLoads>(meter_.get(), remote, &node->loop(),
                                         &node->state().catalog());
  autoscaler_ = std::make_unique<Autoscaler>(
      ScalingRules(), &node->state().catalog(), &node->loop(), loads_.get(),
      &timers_, &node->loop().cluster_clock());
  observer_.Add(meter_.get());
  assigner_ =
      std::make_unique<LeaseAssigner>(&node->state().leases(), &node->loop(),
                                      &timers_, Machine::Current().clock());
  raiser_ = std::make_unique<FormatLevelRaiser>(&node->state().catalog(),
                                                &node->loop(), &timers_,
                                                Machine::Current().clock());
}

void LifecycleDriver::Start() {
  timers_.Start();
  lifecycle_->Start();
  autoscaler_->Start();
  assigner_->Start();
  raiser_->Start();
}

void LifecycleDriver::Stop() { timers_.Stop(); }

FrontEnd::FrontEnd(const FrontEndOptions& options, AuditLog* audit)
    : options_(options),
      audit_(audit),
      access_(options.access),
      data_keys_(options.master_keys),
      wake_pool_("wake", options.wake_threads, kJobsMax),
      read_pool_("read", options.read_threads, kJobsMax),
      far_pool_("far", options.read_threads, kJobsMax),
      tier_pool_("tier-read", options.tier_threads, kJobsMax),
      inspect_pool_("inspect", kInspectThreads, kInspectionsMax),
      consume_pool_("consume", options.read_threads, kJobsMax),
      admin_pool_("admin", kAdminThreads, kJobsMax),
      schema_pool_("schemas", kSchemaThreads, kSchemaChangesMax),
      timers_(Machine::Current().clock()),
      tails_(options.tail_bytes_max, &wake_pool_, &data_keys_),
      claims_(&wake_pool_) {
  // The ports listen before the node has opened its store.
  access_.SetCurrent(false);
  data_keys_.BeginCatchUp();
  access_.ReplaceMasterKeys(options.master_keys);
  key_report_.master_key_id = options.master_keys.current_id();
  observers_.Add(&tails_);
  observers_.Add(&claims_);
  observers_.Add(&written_);
}

FrontEnd::~FrontEnd() { Stop(absl::ZeroDuration()); }

absl::Status FrontEnd::Listen() {
  timers_.Start();
  options_.grpc.gate = &gate_;
  absl::StatusOr<std::unique_ptr<GrpcServer>> grpc =
      GrpcServer::Start(options_.grpc);
  if (!grpc.ok()) {
    return WithContext("cannot start the gRPC API (`listen` or --listen)",
                       grpc.status());
  }
  server_ = *std::move(grpc);
  if (options_.kinesis.has_value()) {
    options_.kinesis->gate = &gate_;
    absl::StatusOr<std::unique_ptr<AwsServer>> started =
        AwsServer::Start(*options_.kinesis, &access_);
    if (!started.ok()) {
      return WithContext(
          "cannot start the AWS endpoint (`kinesis.listen` or "
          "--kinesis-listen)",
          started.status());
    }
    kinesis_ = *std::move(started);
  }
  if (!options_.operations.has_value()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<OperationsServer>> started =
      OperationsServer::Start(*options_.operations, &access_,
                              server_->json_calls());
  if (started.ok()) {
    operations_ = *std::move(started);
  } else if (options_.operations_must_listen) {
    return WithContext(
        "cannot start the console and metrics "
        "(`operations.listen` or --operations-listen)",
        started.status());
  } else {
    operations_status_ = started.status();
  }
  return absl::OkStatus();
}

void FrontEnd::Attach(Node* node, LifecycleDriver* lifecycle) {
  node_ = node;
  lifecycle_ = lifecycle;
  ChangeKeyReport([](KeyReport& /*as_constructed*/) {});
  Clock* const clock = &node->loop().cluster_clock();
  access_.Attach(&node->state().tables(), clock);
  data_keys_.Attach(&node->state().tables(), clock);
  node_calls_ = std::make_unique<NodeCalls>(
      &node->state().catalog(), &node->loop(), &node->transport(), &timers_);
  remote_logs_ = std::make_unique<RemoteLogs>(node_calls_.get(), &tails_,
                                              &claims_, &timers_, clock);
  lifecycle->Attach(node, &data_keys_, remote_logs_.get());
}

void FrontEnd::ReplaceMasterKeys(const MasterKeys& keys) {
  data_keys_.BeginCatchUp();
  data_keys_.ReplaceMasterKeys(keys);
  Start(EndKeyCatchUp());
  access_.ReplaceMasterKeys(keys);
  ChangeKeyReport(
      [&](KeyReport& report) { report.master_key_id = keys.current_id(); });
}

RequestContext FrontEnd::OwnRequest() const {
  return {&node_->loop().cluster_clock(), kHearTimeout};
}

Task<> FrontEnd::CatchUp() {
  for (;;) {
    const absl::Status heard =
        co_await PassBarrier(&node_->loop(), kMetaGroup, OwnRequest());
    if (heard.ok()) co_return;
    co_await timers_.Sleep(kHearPause);
  }
}

Task<> FrontEnd::EndKeyCatchUp() {
  co_await CatchUp();
  data_keys_.EndCatchUp();
}

void FrontEnd::ReportCertificates(std::vector<CertificateReport> certificates) {
  ChangeKeyReport([&](KeyReport& report) {
    report.certificates = std::move(certificates);
  });
}

// The other nodes export this count too, because this node may be unable to
// verify the key of its own scraper.
void FrontEnd::ReportLockedSecrets(const AccessDirectory& known) {
  ChangeKeyReport([&](KeyReport& report) {
    report.locked_secrets = known.secret_counts().locked;
  });
}

void FrontEnd::ChangeKeyReport(absl::FunctionRef<void(KeyReport&)> change) {
  absl::MutexLock lock(&key_report_mu_);
  change(key_report_);
  node_->loop().DescribeKeys(key_report_);
}

// A cluster that has asked who calls goes on to, when the daemons' own keys are
// taken away.
Task<> FrontEnd::CloseCluster() {
  while (!access_.directory()->closed_by_cluster()) {
    const absl::Status closed =
        co_await broker_->access().SetClosed(true, OwnRequest());
    if (closed.ok()) co_return;
    co_await timers_.Sleep(kHearPause);
  }
}

// What is pushed to somebody ends soon after he may not read it any more.
void FrontEnd::WatchAccess(
    const std::shared_ptr<const AccessDirectory>& known) {
  std::shared_ptr<const AccessDirectory> now = access_.directory();
  if (now != known) {
    broker_->open_subscriptions().Recheck();
    ReportLockedSecrets(*now);
  }
  timers_.After(kAccessPeriod,
                [this, now = std::move(now)] { WatchAccess(now); });
}

void FrontEnd::WatchFreshness(const std::bitset<kGroupCountMax>& was_stale,
                              bool was_serving) {
  std::bitset<kGroupCountMax> is_stale;
  bool is_serving = true;
  for (uint32_t i = 0; i < kGroupCountMax; ++i) {
    is_stale[i] = node_->loop().IsStale(GroupId(i));
    if (is_stale[i] && node_->loop().HasGroup(GroupId(i))) is_serving = false;
  }
  if ((is_stale & ~was_stale).any()) broker_->open_subscriptions().Recheck();
  is_serving = is_serving ||
               CheckProbe(broker_->DescribeCluster(), Probe::kServing).ok();
  if (is_serving != was_serving) {
    absl::MutexLock lock(&draining_mu_);
    if (!is_draining_ && server_ != nullptr) server_->SetHealth(is_serving);
  }
  timers_.After(kFreshnessPeriod, [this, is_stale, is_serving] {
    WatchFreshness(is_stale, is_serving);
  });
}

void FrontEnd::WatchMasterKeys() {
  const absl::Status whole = data_keys_.CheckMasterKeys();
  if (!whole.ok()) LogError(whole.message());
  if (const size_t locked = access_.directory()->secret_counts().locked) {
    LogError(absl::StrCat(
        "this node cannot verify ",
        Quantity(locked, "access key or role", "access keys and roles"),
        ", because it lacks a master key; add that key to `master_keys` and "
        "send SIGHUP"));
  }
  timers_.After(kMasterKeysPeriod, [this] { WatchMasterKeys(); });
}

void FrontEnd::RunEverySecond(uint64_t second) {
  broker_->reader().ConfirmHorizons();
  ChangeKeyReport([&](KeyReport& report) {
    report.locked_data_keys = data_keys_.closed_count();
  });
  node_->loop().DescribeQueues(broker_->kept_queues().Reports());
  history_.ForgetOldLags(Machine::Current().clock()->MonotonicNow());
  if (node_->loop().LeaderOf(kMetaGroup) == node_->loop().self()) {
    broker_->TendSecrets();
    if (second % kExpirySeconds == 0) ExpireItems();
  }
  timers_.After(absl::Seconds(1),
                [this, second] { RunEverySecond(second + 1); });
}

void FrontEnd::ExpireItems() {
  admin_pool_.Schedule([this] {
    broker_->data_keys().RemoveOutlived();
    broker_->dictionary_removal().RunOnce();
  });
  // Time that the clocks have jumped over counts only a day later.
  constexpr absl::Duration kDay = absl::Hours(24);
  const absl::Time now =
      broker_->clock()->ExpiryNow().Before(kDay).now() + kDay;
  for (dynamodb::TablePtr& table :
       dynamodb::TablesWithTimeToLive(&broker_->tables())) {
    admin_pool_.Schedule([this, now, table = std::move(table)] {
      dynamodb::DeleteExpiredItems(&broker_->tables(), *table, now);
    });
  }
}

void FrontEnd::CreateBroker(Node* node) {
  Clock* const clock = &node->loop().cluster_clock();
  verifier_ = std::make_unique<ReplicaVerifier>(
      ReplicaVerifierOptions(),
      ReplicaVerifierParts{&node->loop(), &node->state(),
                           &node->state().catalog(), &node->transport(),
                           clock});
  backups_ = std::make_unique<GroupBackups>(&node->state(), &node->loop(),
                                            &node->state().catalog(),
                                            &data_keys_, &node->transport());
  WorkPool* const tier_pool = options_.tier_threads > 0 ? &tier_pool_ : nullptr;
  BrokerOptions broker = options_.broker;
  broker.cluster_id = node->cluster_id();
  broker_ = std::make_unique<Broker>(
      broker, BrokerParts{.replicas = &node->loop(),
                          .state = &node->state(),
                          .tails = &tails_,
                          .claims = &claims_,
                          .read_pool = &read_pool_,
                          .timers = &timers_,
                          .clock = clock,
                          .verifier = verifier_.get(),
                          .access = &access_,
                          .audit = audit_,
                          .data_keys = &data_keys_,
                          .backups = backups_.get(),
                          .written = &written_,
                          .transport = &node->transport(),
                          .remote_logs = remote_logs_.get(),
                          .far_pool = &far_pool_,
                          .node_calls = node_calls_.get(),
                          .history = &history_,
                          .loads = lifecycle_->loads(),
                          .inspect_pool = &inspect_pool_,
                          .admin_pool = &admin_pool_,
                          .schema_pool = &schema_pool_,
                          .consume_pool = &consume_pool_,
                          .packers = &node->packers(),
                          .tier_pool = tier_pool});
  log_answers_ = std::make_unique<LogAnswers>(LogAnswersParts{
      &node->state(), &node->loop(), &tails_, &claims_, &written_,
      lifecycle_->meter(), &read_pool_, &timers_, clock, tier_pool});
}

void FrontEnd::Serve(Node* node) {
  timers_.Start();
  Clock* const clock = &node->loop().cluster_clock();
  CreateBroker(node);
  broker_->upgrade().Start(&timers_);
  node_call_receiver_ = std::make_unique<NodeCallReceiver>(
      log_answers_.get(), &broker_->kept_queues());
  node->transport().AnswerBy(node_call_receiver_.get());
  broker_->kept_queues().Start();
  broker_->kept_channels().Start();
  broker_->size_limits().Start();
  if (options_.auto_balance) {
    balancer_.emplace(&broker_->balance(), &node->loop(), &timers_, clock);
    balancer_->Start();
  }
  if (options_.auto_cells != nullptr) {
    cell_former_.emplace(&broker_->group_growth(), &node->loop(), &timers_,
                         clock, options_.auto_cells);
    cell_former_->Start();
  }
  written_.CountFrom(absl::ToUnixMillis(clock->WallNow()));
  WatchAccess(/*known=*/nullptr);
  WatchMasterKeys();
  RunEverySecond(0);
  if (server_ != nullptr) server_->Serve(broker_.get());
  WatchFreshness({}, /*was_serving=*/true);
  if (kinesis_ != nullptr) kinesis_->Serve(broker_.get());
  Start(OpenGateWhenReady());
  timers_.After(kStartGateMax, [this] { gate_.Open(); });
  far_pool_.Schedule([this, node] { MeasureReaders(node); });
  if (operations_ == nullptr) return;
  MetricSources sources{broker_.get(), &node->log_metrics(), &data_keys_,
                        &server_->calls()};
  sources.history = &history_;
  sources.crew = &node->crew();
  sources.loads = lifecycle_->loads();
  if (kinesis_ != nullptr) {
    sources.aws = &kinesis_->calls();
    sources.clients = &kinesis_->client_metrics();
    sources.issuers = &kinesis_->sts().issuers();
  }
  operations_->Serve(sources);
}

Task<> FrontEnd::OpenGateWhenReady() {
  co_await CatchUp();
  // The cluster's clock is known now, in case this node's own is ahead.
  written_.CountFrom(absl::ToUnixMillis(broker_->clock()->WallNow()));
  data_keys_.EndCatchUp();
  access_.SetCurrent(true);
  if (options_.access.closed) Start(CloseCluster());
  if (const auto advice = access_.ExposureAdvice(); !advice.empty()) {
    LogWarning(absl::StrCat(
        "the cluster has authentication disabled, but this node rejects "
        "clients without a key",
        advice, "; with a key, run `trireme auth enable`"));
  }
  // The held calls must not run on a thread of the replication layer.
  co_await timers_.Sleep(absl::ZeroDuration());
  // Below the floor, the held calls could not write.
  while (!gate_.is_open() && !broker_->gate().HasReached(kFormatLevelFloor))
    co_await timers_.Sleep(kFloorPollPeriod);
  gate_.Open();
}

void FrontEnd::Retire(const std::string& why) {
  // Callers get the reason whatever their keys are.
  access_.SetCurrent(true);
  server_->Retire(why);
  if (kinesis_ != nullptr) kinesis_->Retire(why);
  if (operations_ != nullptr) operations_->Retire(why);
  gate_.Open();
}

void FrontEnd::MeasureReaders(Node* node) {
  const absl::Duration now = Machine::Current().clock()->MonotonicNow();
  broker_->ForgetDeletedTraffic();
  node->loop().DescribeReaders(broker_->DescribeReaders());
  std::vector<ReaderLag> lags = broker_->inspection().MeasureLags(
      dynamodb::ReadKclTables(broker_->tables()));
  history_.Measure(broker_->DescribeCluster(), std::move(lags), now,
                   AskWhatIsWritten(node->state().catalog(), node->loop(),
                                    remote_logs_.get()));
  // As the next period begins, so that each has one.
  timers_.After(History::kPeriod - now % History::kPeriod, [this, node] {
    far_pool_.Schedule([this, node] { MeasureReaders(node); });
  });
}

void FrontEnd::RefreshIssuers() {
  if (kinesis_ != nullptr) kinesis_->sts().RefreshIssuers();
}

absl::Status FrontEnd::ReplaceTls(const TlsContents& tls) {
  return kinesis_ == nullptr ? absl::OkStatus() : kinesis_->ReplaceTls(tls);
}

absl::Status FrontEnd::ReplaceOperationsTls(const TlsContents& tls) {
  return operations_ == nullptr ? absl::OkStatus()
                                : operations_->ReplaceTls(tls);
}

void FrontEnd::StartDraining() {
  {
    absl::MutexLock lock(&draining_mu_);
    if (std::exchange(is_draining_, true)) return;
  }
  if (operations_ != nullptr) operations_->StartDraining();
  if (server_ != nullptr) server_->StartDraining();
  if (kinesis_ != nullptr) kinesis_->StartDraining();
}

void FrontEnd::Stop(absl::Duration grace) {
  StartDraining();
  gate_.Open();  // The servers wait for their calls.
  // Those of both servers: they would last the whole grace.
  if (broker_ != nullptr) {
    broker_->kept_channels().Stop();
    broker_->kept_queues().Stop();
    broker_->StopReaders();
  }
  if (verifier_ != nullptr) verifier_->Stop();
  if (log_answers_ != nullptr) log_answers_->Stop();
  const absl::Time end = absl::Now() + grace;
  const auto left = [end] {
    return std::max(end - absl::Now(), absl::ZeroDuration());
  };
  // First, because its JSON API and its metrics use the other two servers.
  if (operations_ != nullptr) operations_->Stop(grace / 4);
  if (server_ != nullptr) server_->Stop(left());
  server_.reset();
  // It is not destroyed yet: the node may still complete its abandoned calls.
  if (kinesis_ != nullptr) kinesis_->Stop(left());
  timers_.Stop();
  // Their jobs use the broker, which is destroyed before them.
  wake_pool_.Stop();
  read_pool_.Stop();
  far_pool_.Stop();
  tier_pool_.Stop();
  inspect_pool_.Stop();
  consume_pool_.Stop();
  admin_pool_.Stop();
  schema_pool_.Stop();
}

}  // namespace trireme
