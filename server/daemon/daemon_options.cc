#include "server/daemon/daemon_options.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <functional>
#include <optional>

#include "absl/strings/str_cat.h"
#include "server/base/config/address.h"
#include "server/base/config/certificate.h"
#include "server/base/config/self_signed_certificate.h"
#include "server/base/limits/memory_shares.h"
#include "server/daemon/daemon.h"
#include "server/daemon/dev_cluster.h"
#include "server/daemon/file_modes.h"
#include "server/daemon/open_files.h"
#include "server/daemon/secret_sources.h"
#include "storage/base/status_macros.h"
#include "storage/tier/tier_object_memo.h"

namespace trireme {
namespace {

constexpr uint64_t kTemporarySegmentBytes = 1U << 20U;
// The first elections take 12 to 24 ticks.
constexpr absl::Duration kTemporaryTick = absl::Milliseconds(20);

// They mostly wait, so their number does not follow the cores.
constexpr int kTierReadThreads = 32;

absl::StatusOr<AwsServerOptions> KinesisFor(const KinesisConfig& config) {
  AwsServerOptions options;
  options.address = config.listen;
  if (config.tls.has_value()) {
    ASSIGN_OR_RETURN(options.tls, ReadTlsFiles(*config.tls));
    options.plaintext = false;
  }
  return options;
}

// Takes TLS as well, with a certificate of its own: some clients have no way
// without.
absl::StatusOr<std::optional<AwsServerOptions>> KinesisFor(
    const DaemonFlags& flags) {
  if (flags.kinesis_listen == "none") return std::nullopt;
  AwsServerOptions options;
  options.address = flags.kinesis_listen;
  ASSIGN_OR_RETURN(const Address address, Address::Parse(options.address));
  options.plaintext = address.IsLoopback() || flags.insecure;
  ASSIGN_OR_RETURN(options.tls, LoadOrMakeCertificate(flags.data_dir));
  return options;
}

void LimitMemory(uint64_t memory, FrontEndOptions* options) {
  const MemoryShares shares = ShareOutMemory(memory);
  options->broker.memory_bytes = memory;
  options->broker.put_bytes_max = shares.puts;
  options->broker.read_bytes_max = shares.reads;
  options->broker.event_bytes_total_max = shares.events;
  options->broker.background_bytes_max = shares.background;
  options->grpc.transport_bytes_max = shares.grpc_buffers;
  options->tail_bytes_max = shares.tails;
  if (options->kinesis.has_value()) {
    options->kinesis->body_bytes_total_max = shares.http_bodies;
  }
  if (options->operations.has_value()) {
    options->operations->body_bytes_total_max = shares.operations_bodies;
  }
}

void LimitMemory(uint64_t memory, NodeOptions* options) {
  const MemoryShares shares = ShareOutMemory(memory);
  options->state.memtable_bytes_max = shares.memtables;
  options->state.cache_bytes = shares.block_cache;
  options->producer_bytes_max = shares.producers;
  options->loop.waiting_bytes_max = shares.proposals;
  options->loop.apply_bytes_max = shares.applying;
  options->loop.cached_payload_bytes = shares.payloads;
  options->loop.uncommitted_bytes_max = shares.group_uncommitted;
  options->loop.inflight_bytes_max = shares.group_inflight;
  options->loop.log_bytes_kept = shares.log_kept;
}

void SetThreads(const ThreadCounts& threads, FrontEndOptions* options) {
  options->read_threads = static_cast<int>(threads.read);
  options->wake_threads = static_cast<int>(threads.wake);
  if (options->kinesis.has_value())
    options->kinesis->threads = static_cast<int>(threads.http);
}

std::vector<TlsFiles> TlsSectionsOf(const NodeConfig& config) {
  std::vector<TlsFiles> sections;
  for (const std::optional<TlsFiles>& files :
       {config.tls, config.peer_tls,
        config.kinesis.value_or(KinesisConfig()).tls,
        config.operations.value_or(OperationsConfig()).tls}) {
    if (files.has_value()) sections.push_back(*files);
  }
  return sections;
}

// The machine's names, and the hosts of `addresses`.
std::vector<std::string> OwnHosts(const std::vector<std::string>& addresses) {
  std::vector<std::string> hosts;
  std::array<char, HOST_NAME_MAX + 1> name = {};
  if (::gethostname(name.data(), name.size() - 1) == 0)
    hosts = {name.data(), absl::StrCat(name.data(), ".local")};
  for (const std::string& text : addresses) {
    const absl::StatusOr<Address> address = Address::Parse(text);
    if (address.ok()) hosts.push_back(address->host);
  }
  return hosts;
}

AllowedHosts AllowedHostsOf(const NodeConfig& config) {
  std::vector<std::string> addresses = {
      config.listen,
      config.advertise,
      config.peer_listen,
      config.peer_advertise,
      config.join,
      config.kinesis.value_or(KinesisConfig()).listen,
      config.operations.value_or(OperationsConfig()).listen};
  for (const PeerConfig& peer : config.peers) addresses.push_back(peer.address);
  std::vector<std::string> own = OwnHosts(addresses);
  for (const TlsFiles& files : TlsSectionsOf(config)) {
    const absl::StatusOr<TlsContents> contents = ReadTlsFiles(files);
    if (!contents.ok()) continue;  // Its port reports that.
    for (std::string& host : HostsOfCertificate(contents->certificate)) {
      if (IsHostPattern(host)) own.push_back(std::move(host));
    }
  }
  return {config.allowed_hosts, std::move(own)};
}

void SetLocalNetworkOnly(bool only, FrontEndOptions* options) {
  options->grpc.local_network_only = only;
  if (options->kinesis.has_value()) options->kinesis->local_network_only = only;
  if (options->operations.has_value())
    options->operations->local_network_only = only;
}

void LimitDisk(uint64_t bytes, NodeOptions* options) {
  options->disk_bytes_max = bytes;
  // On a small one the log is not to leave the records too little.
  options->loop.log_bytes_kept =
      std::min(options->loop.log_bytes_kept, bytes / 8);
}

}  // namespace

std::string AccessKeyFileOf(const NodeConfig& config) {
  if (!config.access_keys.empty() || !config.kinesis.has_value()) {
    return config.access_keys;
  }
  return config.kinesis->access_keys;
}

bool AddsCellsAutomatically(const NodeConfig& config) {
  if (config.auto_cells.has_value()) return *config.auto_cells;
  if (!config.peer_tls.has_value()) return true;
  const absl::StatusOr<TlsContents> contents = ReadTlsFiles(*config.peer_tls);
  return contents.ok() && HasOnlyOwnAuthorities(contents->ca);
}

void MakeKeyFilesPrivate(const NodeConfig& config) {
  MakeKeyFilePrivate(AccessKeyFileOf(config));
  MakeKeyFilePrivate(config.master_keys.file);
  for (const TlsFiles& files : TlsSectionsOf(config))
    MakeKeyFilePrivate(files.key);
}

absl::StatusOr<FrontEndOptions> FrontEndFor(const NodeConfig& config,
                                            int descriptors_max) {
  for (const TlsFiles& files : TlsSectionsOf(config))
    RETURN_IF_ERROR(CheckKeyFileMode(files.key));
  FrontEndOptions options;
  options.grpc.descriptors_max = descriptors_max;
  for (const IssuerConfig& issuer : config.oidc_issuers)
    options.broker.token_issuers.push_back(issuer.issuer);
  if (config.kinesis.has_value()) {
    ASSIGN_OR_RETURN(options.kinesis, KinesisFor(*config.kinesis));
    options.kinesis->descriptors_max = descriptors_max;
    options.kinesis->issuers = config.oidc_issuers;
  }
  if (config.operations.has_value()) {
    options.operations.emplace();
    options.operations->address = config.operations->listen;
    if (config.operations->tls.has_value()) {
      ASSIGN_OR_RETURN(options.operations->tls,
                       ReadTlsFiles(*config.operations->tls));
    }
  }
  options.auto_balance = config.auto_balance;
  options.auto_cells = std::bind_front(AddsCellsAutomatically, config);
  options.broker.cluster = config.cluster;
  options.broker.iterator_secret = config.iterator_secret;
  options.broker.account = config.account;
  options.broker.shards_together = config.shards_together;
  options.broker.read_from = config.read;
  options.broker.limits = config.limits;
  options.broker.channels = config.channels;
  options.broker.compresses = config.compresses;
  options.broker.encrypts_new_streams = config.encrypts_new_streams;
  SetThreads(config.threads, &options);
  options.grpc.address = config.listen;
  options.grpc.tls = config.tls;
  options.broker.lets_strangers_in = config.LetsStrangersIn();
  ASSIGN_OR_RETURN(options.access.file_keys,
                   LoadAccessKeys(AccessKeyFileOf(config)));
  options.access.closed = !config.access_keys.empty();
  options.access.is_exposed = config.IsExposedWithoutKeys();
  options.access.hosts = AllowedHostsOf(config);
  SetLocalNetworkOnly(config.local_network_only, &options);
  ASSIGN_OR_RETURN(options.master_keys,
                   LoadMasterKeys(config.master_keys, StopIsPending));
  LimitMemory(config.memory, &options);
  if (config.tier.location.empty()) return options;
  options.tier_threads = kTierReadThreads;
  options.broker.background_bytes_max -= ShareOutMemory(config.memory).tier;
  return options;
}

absl::StatusOr<FrontEndOptions> FrontEndFor(const DaemonFlags& flags,
                                            const std::string& buckets) {
  FrontEndOptions options;
  options.broker.cluster = "dev";
  options.broker.is_alone = true;
  options.broker.shards_together = NodeConfig().shards_together;
  options.broker.channels = {buckets, flags.transformers};
  for (const std::string& url : flags.http_endpoints)
    options.broker.channels.endpoints.push_back({url});
  options.broker.account = {flags.account, flags.region};
  options.grpc.address = flags.listen;
  ASSIGN_OR_RETURN(options.access.file_keys, LoadAccessKeys(flags.access_keys));
  ASSIGN_OR_RETURN(options.kinesis, KinesisFor(flags));
  SetThreads(ThreadCounts::For(AvailableCores(), flags.memory), &options);
  // Another cluster of this machine may have the usual port.
  options.operations_must_listen = !flags.operations_listen.empty();
  if (flags.operations_listen != "none") {
    options.operations.emplace();
    if (options.operations_must_listen) {
      options.operations->address = flags.operations_listen;
    }
  }
  options.access.hosts = {
      flags.allowed_hosts,
      OwnHosts({flags.listen, flags.kinesis_listen, flags.operations_listen})};
  SetLocalNetworkOnly(flags.local_network_only, &options);
  options.grpc.descriptors_max =
      ShareOutOpenFiles(DevCluster::kNodes).clients_max;
  if (options.kinesis.has_value()) {
    options.kinesis->descriptors_max = options.grpc.descriptors_max;
  }
  if (flags.limits == "kinesis") {
    options.broker.limits.profile = LimitsProfile::kKinesis;
  }
  for (int i = 0; i < DevCluster::kNodes; ++i) {
    options.broker.members.push_back(
        {NodeId(static_cast<uint32_t>(i) + 1), DevCluster::ZoneName(i)});
  }
  // The three nodes have only this one front end.
  LimitMemory(flags.memory, &options);
  if (flags.tier.location.empty()) return options;
  options.tier_threads = kTierReadThreads;
  options.broker.background_bytes_max -=
      DevCluster::kNodes *
      ShareOutMemory(flags.memory / DevCluster::kNodes).tier;
  return options;
}

TierOptions TierOptionsFor(const TierConfig& config, uint64_t memory) {
  if (config.location.empty()) return {};
  TierOptions options = TierOptions::At(config.location);
  options.local_retention = config.local_retention;
  options.cache_bytes = (ShareOutMemory(memory).tier - kTierUploadBytes) /
                        (kTierMemoShare + 2) * kTierMemoShare;
  return options;
}

NodeOptions NodeOptionsFor(const NodeConfig& config, const Identity& identity) {
  NodeOptions options;
  options.zone = config.zone;
  options.client_address = config.advertise;
  options.data_directory = config.data_dir;
  for (const auto& [founder, incarnation] : identity.founders)
    options.nodes.push_back(founder);
  if (identity.cell > 0) options.cell = CellOf(identity);
  options.limits = config.limits;
  options.worker_count = config.threads.workers;
  LimitMemory(config.memory, &options);
  if (config.disk > 0) LimitDisk(config.disk, &options);
  options.state.compresses = config.compresses;
  options.state.stop_opening = StopIsPending;
  options.state.tier = TierOptionsFor(config.tier, config.memory);
  return options;
}

NodeOptions NodeOptionsFor(const DaemonFlags& flags) {
  const uint64_t memory = flags.memory / DevCluster::kNodes;
  NodeOptions options;
  LimitMemory(memory, &options);
  options.state.stop_opening = StopIsPending;
  options.state.tier = TierOptionsFor(flags.tier, memory);
  if (flags.temporary) {
    options.state.reserves_space = false;
    options.log.segment_bytes = kTemporarySegmentBytes;
    options.loop.tick = kTemporaryTick;
  }
  return options;
}

Identity ExpectedIdentity(const NodeConfig& config) {
  Identity expected;
  expected.cluster = config.cluster;
  expected.node = config.node;
  expected.group_count = config.groups == 0 ? 0 : config.groups + 1;
  return expected;
}

absl::Status CheckNewCluster(const NodeConfig& config) {
  if (!config.IsExposedWithoutKeys()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "cannot create a cluster without authentication: `listen` is ",
      config.listen,
      ", which other machines can reach; set `access_keys` (`trireme key "
      "generate` prints a key), require client certificates with `tls.ca`, or "
      "allow any client on a trusted network with `insecure: true`"));
}

}  // namespace trireme
