#include "server/base/config/config.h"

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "proto/common/text/byte_size.h"
#include "proto/common/text/text_decoder.h"
#include "proto/common/text/utf8.h"
#include "proto/common/text/whole_file.h"
#include "server/base/config/address.h"
#include "server/base/config/allowed_hosts.h"
#include "server/base/config/config_reader.h"
#include "server/base/config/endpoint_url.h"
#include "server/base/config/machine_memory.h"
#include "server/base/config/yaml_document.h"
#include "server/base/limits/memory_shares.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr uint32_t kNodeIdMax = 65535;
constexpr uint32_t kShardsTogetherMax = 10'000;
constexpr uint32_t kGroupsMax = kGroupCountMax - 1;
constexpr size_t kNodes = 3;
// Half of it may be the log, and a quarter has to be free.
constexpr uint64_t kDiskBytesMin = 1u << 30;

std::optional<TlsFiles> ReadTls(ConfigSection* section, const std::string& key,
                                bool needs_ca) {
  std::optional<ConfigSection> tls = section->SectionAt(key);
  if (!tls.has_value()) return std::nullopt;
  TlsFiles files;
  files.certificate = tls->File("certificate");
  files.key = tls->File("key");
  files.ca = needs_ca ? tls->File("ca") : tls->FileOrEmpty("ca");
  tls->RefuseOthers();
  return files;
}

// The value is sent in Protobuf strings, and a receiver cannot parse a message
// in which one is not UTF-8.
void CheckUtf8(ConfigSection* section, const std::string& key,
               absl::string_view value) {
  if (!IsUtf8(value))
    section->AddError(key, "is not valid UTF-8; save the file as UTF-8");
}

void ReadPeers(ConfigSection* section, NodeConfig* config) {
  for (ConfigSection& entry : section->SectionsAt("peers")) {
    PeerConfig peer;
    peer.node = NodeId(entry.Number("id", 1, kNodeIdMax));
    peer.zone = entry.Text("zone");
    peer.address = entry.AddressAt("address");
    CheckUtf8(&entry, "zone", peer.zone);
    CheckUtf8(&entry, "address", peer.address);
    entry.RefuseOthers();
    config->peers.push_back(std::move(peer));
  }
}

LimitsProfile ReadProfile(ConfigSection* section, const std::string& key) {
  return section->Choice(key, {"none", "kinesis"}) == "kinesis"
             ? LimitsProfile::kKinesis
             : LimitsProfile::kNone;
}

void ReadLimits(ConfigSection* section, LimitsOptions* limits) {
  limits->profile = ReadProfile(section, "limits");
  std::optional<ConfigSection> streams = section->SectionAt("stream_limits");
  if (!streams.has_value()) return;
  for (const std::string& name : streams->Keys()) {
    if (!IsResourceName(name) || name.size() > kNameCharactersMax) {
      streams->AddError(name, "is not a valid stream name");
    }
    limits->of_streams[name] = ReadProfile(&*streams, name);
  }
  streams->RefuseOthers();
}

void ReadTableQuota(ConfigSection* section, TableQuota* quota) {
  constexpr uint32_t kTableQuotaMax = 10'000;
  constexpr uint64_t kTableBytesMin = 1u << 20;
  std::optional<ConfigSection> dynamodb = section->SectionAt("dynamodb");
  if (!dynamodb.has_value()) return;
  quota->tables_max =
      dynamodb->NumberOr("max_tables", 1, kTableQuotaMax, quota->tables_max);
  if (const uint64_t bytes =
          dynamodb->ByteSizeOrZero("max_size", kTableBytesMin))
    quota->bytes_max = bytes;
  dynamodb->RefuseOthers();
}

ThreadCounts ReadThreads(ConfigSection* section, uint64_t memory) {
  ThreadCounts counts = ThreadCounts::For(AvailableCores(), memory);
  std::optional<ConfigSection> threads = section->SectionAt("threads");
  if (!threads.has_value()) return counts;
  constexpr uint32_t kMax = ThreadCounts::kMax;
  counts.http = threads->NumberOr("http", 1, kMax, counts.http);
  counts.read = threads->NumberOr("read", 2, kMax, counts.read);
  counts.wake = threads->NumberOr("wake", 1, kMax, counts.wake);
  counts.workers = threads->NumberOr("workers", 1, kMax, counts.workers);
  threads->RefuseOthers();
  return counts;
}

void ReadIssuers(ConfigSection* section, std::vector<IssuerConfig>* issuers) {
  if (!section->Has("oidc_issuers")) return;
  std::set<std::string> names;
  for (ConfigSection& entry : section->SectionsAt("oidc_issuers")) {
    IssuerConfig issuer{entry.Text("issuer"), entry.FileOrEmpty("jwks_file"),
                        entry.TextOr("jwks_url", ""), entry.FileOrEmpty("ca")};
    if (!names.insert(issuer.issuer).second)
      entry.AddError("issuer", "is listed twice");
    if (issuer.jwks_file.empty() == issuer.jwks_url.empty())
      entry.AddError("issuer",
                     "needs exactly one of `jwks_file` and `jwks_url`");
    if (!issuer.jwks_url.empty() &&
        !absl::StartsWith(issuer.jwks_url, "https://"))
      entry.AddError("jwks_url", absl::StrCat("is ", issuer.jwks_url,
                                              "; it must begin with https://"));
    entry.RefuseOthers();
    issuers->push_back(std::move(issuer));
  }
}

void ReadFirehose(ConfigSection* section, ChannelPlaces* places) {
  constexpr uint32_t kFunctionTimeoutSecondsMax = 300;
  std::optional<ConfigSection> firehose = section->SectionAt("firehose");
  if (!firehose.has_value()) return;
  places->function_timeout = absl::Seconds(firehose->NumberOr(
      "function_timeout_seconds", 1, kFunctionTimeoutSecondsMax,
      static_cast<uint32_t>(absl::ToInt64Seconds(places->function_timeout))));
  if (firehose->Has("http_endpoints")) {
    for (ConfigSection& entry : firehose->SectionsAt("http_endpoints")) {
      AllowedEndpoint endpoint{entry.Text("url"), entry.FileOrEmpty("ca")};
      if (!endpoint.url.empty() && !IsEndpointUrl(endpoint.url))
        entry.AddError("url", absl::StrCat("is ", endpoint.url, "; it ",
                                           kEndpointUrlRule));
      entry.RefuseOthers();
      places->endpoints.push_back(std::move(endpoint));
    }
  }
  firehose->RefuseOthers();
}

void ReadTier(ConfigSection* section, TierConfig* tier) {
  tier->location = section->FileOrEmpty("tier");
  if (!tier->location.empty()) {
    const absl::Status usable = CheckTierLocation(tier->location);
    if (!usable.ok()) section->AddError("tier", usable.message());
  }
  const std::string text = section->TextOr("local_retention", "");
  if (text.empty()) return;
  const auto period = ParseLocalRetention(text);
  tier->local_retention = period.value_or(tier->local_retention);
  if (!period.ok()) {
    section->AddError("local_retention", period.status().message());
  } else if (tier->location.empty()) {
    section->AddError("local_retention",
                      "has no effect without `tier`; set that too");
  }
}

void ReadAccount(ConfigSection* section, Account* account) {
  account->region = section->TextOr("region", account->region);
  account->id = section->TextOr("account", account->id);
  if (!IsAccountId(account->id)) {
    section->AddError("account", absl::StrCat("is '", account->id,
                                              "'; it must be 12 digits, in "
                                              "quotes"));
  }
}

void CheckSentValues(ConfigSection* section, const NodeConfig& config) {
  CheckUtf8(section, "cluster", config.cluster);
  CheckUtf8(section, "zone", config.zone);
  CheckUtf8(section, "advertise", config.advertise);
  CheckUtf8(section, "peer_advertise", config.peer_advertise);
  CheckUtf8(section, "region", config.account.region);
}

// Three nodes, three zones: what replication is built for.
void CheckMembers(ConfigSection* section, const NodeConfig& config) {
  if (section->Has("join")) return;  // Who is there says who they are.
  if (config.peers.size() + 1 != kNodes) {
    section->AddError("peers",
                      absl::StrCat("must list the other two nodes, but lists ",
                                   config.peers.size(),
                                   "; a new cluster has exactly ", kNodes,
                                   " nodes, one per zone (to add a node to a "
                                   "running cluster, use `join` instead)"));
    return;
  }
  std::set<NodeId> ids = {config.node};
  std::set<std::string> zones = {config.zone};
  for (const PeerConfig& peer : config.peers) {
    ids.insert(peer.node);
    zones.insert(peer.zone);
  }
  if (ids.size() != kNodes) {
    section->AddError("peers",
                      "must have ids that differ from each other and from this "
                      "node's `node`");
  }
  if (zones.size() != kNodes) {
    section->AddError("peers",
                      "must be in zones that differ from each other and from "
                      "this node's `zone`, because every record is stored in "
                      "two zones before it is acknowledged");
  }
}

void CheckExposures(ConfigSection* section, const NodeConfig& config,
                    const std::string& key, const std::string& address,
                    bool has_tls) {
  if (!Address::Parse(address).ok()) return;  // Told already.
  const absl::Status exposed =
      CheckExposure(key, address, has_tls, config.insecure);
  if (!exposed.ok()) section->AddError(key, exposed.message());
}

std::optional<KinesisConfig> ReadKinesis(ConfigSection* section,
                                         bool has_access_keys, bool insecure) {
  std::optional<ConfigSection> kinesis = section->SectionAt("kinesis");
  if (!kinesis.has_value()) return std::nullopt;
  KinesisConfig config;
  config.listen = kinesis->AddressAt("listen");
  config.tls = ReadTls(&*kinesis, "tls", /*needs_ca=*/false);
  config.access_keys = kinesis->FileOrEmpty("access_keys");
  if (has_access_keys && !config.access_keys.empty()) {
    kinesis->AddError(
        "access_keys",
        "cannot be combined with the top-level `access_keys`, which also "
        "applies to this endpoint; remove one of them");
  }
  kinesis->RefuseOthers();
  if (Address::Parse(config.listen).ok()) {  // Else it was told already.
    const absl::Status exposed = CheckKinesisExposure(
        "kinesis.listen", config.listen, config.tls.has_value(),
        has_access_keys || !config.access_keys.empty(), insecure);
    if (!exposed.ok()) kinesis->AddError("listen", exposed.message());
  }
  return config;
}

std::optional<OperationsConfig> ReadOperationsPort(ConfigSection* section,
                                                   bool has_access_keys,
                                                   bool insecure) {
  std::optional<ConfigSection> operations = section->SectionAt("operations");
  if (!operations.has_value()) return std::nullopt;
  OperationsConfig config;
  config.listen = operations->AddressAt("listen");
  config.tls = ReadTls(&*operations, "tls", /*needs_ca=*/false);
  operations->RefuseOthers();
  if (Address::Parse(config.listen).ok()) {  // Else it was told already.
    const absl::Status exposed =
        CheckKinesisExposure("operations.listen", config.listen,
                             config.tls.has_value(), has_access_keys, insecure);
    if (!exposed.ok()) operations->AddError("listen", exposed.message());
  }
  return config;
}

void ReadSecurity(ConfigSection* section, bool insecure, NodeConfig* config) {
  config->insecure = section->FlagOr("insecure", false) || insecure;
  config->tls = ReadTls(section, "tls", /*needs_ca=*/false);
  config->peer_tls = ReadTls(section, "peer_tls", /*needs_ca=*/true);
  config->access_keys = section->FileOrEmpty("access_keys");
  config->audit_log = section->FileOrEmpty("audit_log");
  config->master_keys = {section->FileOrEmpty("master_keys"),
                         section->Command("master_keys_command")};
  if (!config->master_keys.file.empty() &&
      !config->master_keys.command.empty()) {
    section->AddError(
        "master_keys_command",
        "cannot be combined with `master_keys`; remove one of them");
  }
}

void ReadEncryption(ConfigSection* section, NodeConfig* config) {
  config->encrypts_new_streams = section->FlagOr("encrypt_new_streams", false);
  if (!config->encrypts_new_streams || !config->master_keys.file.empty() ||
      !config->master_keys.command.empty())
    return;
  section->AddError("encrypt_new_streams",
                    "needs a master key; set `master_keys` or "
                    "`master_keys_command` too");
}

void ReadAllowedClients(ConfigSection* section, NodeConfig* config) {
  config->local_network_only = section->FlagOr("local_network_only", false);
  config->allowed_hosts = section->TextsAt("allowed_hosts");
  for (const std::string& host : config->allowed_hosts) {
    if (IsHostPattern(host)) continue;
    section->AddError(
        "allowed_hosts",
        absl::StrCat("has '", host, "'; each entry ", kHostPatternRule));
  }
}

void ReadJoin(ConfigSection* section, NodeConfig* config) {
  if (section->Has("peers")) {
    section->AddError("join",
                      "cannot be combined with `peers`; remove one of them");
    return;
  }
  config->join = section->AddressAt("join");
  if (config->join == config->peer_listen ||
      config->join == config->peer_advertise) {
    section->AddError(
        "join",
        "is this node's own address; give the peer address of another node");
  }
}

NodeConfig ReadNodeConfig(ConfigSection* section, bool insecure) {
  NodeConfig config;
  config.cluster = section->Text("cluster");
  config.node = NodeId(section->Number("node", 1, kNodeIdMax));
  // Whoever is there knows the rest.
  const bool joins = section->Has("join");
  config.zone = joins ? section->TextOr("zone", "") : section->Text("zone");
  config.data_dir = section->File("data_dir", ResolveDataDirectory);
  config.listen = section->AddressAt("listen");
  config.advertise = section->TextOr("advertise", config.listen);
  config.peer_listen = section->AddressAt("peer_listen");
  config.peer_advertise = section->TextOr("peer_advertise", config.peer_listen);
  config.groups =
      section->NumberOr(section->NameInUse("groups", "replication_groups"), 1,
                        kGroupsMax, joins ? 0 : config.groups);
  config.shards_together = section->NumberOr(
      section->NameInUse("shards_together", "initial_shards_per_group"), 1,
      kShardsTogetherMax, config.shards_together);
  config.auto_balance = section->FlagOr("auto_balance", config.auto_balance);
  if (section->Has("auto_cells"))
    config.auto_cells = section->FlagOr("auto_cells", false);
  config.peer_links = section->FlagOr("peer_links", config.peer_links);
  config.compresses =
      section->Choice("compression", {"zstd", "none"}) == "zstd";
  // One value for now: a key already so that a file says what it relies on.
  section->Choice("durability", {"fsync"});
  ReadLimits(section, &config.limits);
  ReadTableQuota(section, &config.limits.tables);
  ReadIssuers(section, &config.oidc_issuers);
  config.channels = {section->FileOrEmpty("channels"),
                     section->FileOrEmpty("transformers")};
  ReadFirehose(section, &config.channels);
  ReadTier(section, &config.tier);
  config.memory = section->ByteSizeOrZero(
      "memory", kMemoryBytesMin,
      ConfigSection::Whole{MachineMemoryBytes(), "the available memory"});
  config.memory_is_default = config.memory == 0;
  if (config.memory_is_default) config.memory = DefaultMemoryBytes();
  config.disk = section->ByteSizeOrZero("disk", kDiskBytesMin);
  config.threads = ReadThreads(section, config.memory);
  config.read = section->Choice("read", {"leader", "nearest"}) == "nearest"
                    ? ReadFrom::kNearest
                    : ReadFrom::kLeader;
  config.iterator_secret = section->TextOr("iterator_secret", "");
  ReadAllowedClients(section, &config);
  config.logs_json = section->Choice("log_format", {"text", "json"}) == "json";
  config.log_level =
      section->Choice("log_level", {"info", "trace", "debug", "warn", "error"});
  ReadSecurity(section, insecure, &config);
  ReadEncryption(section, &config);
  config.kinesis =
      ReadKinesis(section, !config.access_keys.empty(), config.insecure);
  config.operations =
      ReadOperationsPort(section, !config.access_keys.empty(), config.insecure);
  if (joins) {
    ReadJoin(section, &config);
  } else {
    ReadPeers(section, &config);
  }
  ReadAccount(section, &config.account);
  section->RefuseOthers();

  CheckSentValues(section, config);
  CheckMembers(section, config);
  CheckExposures(section, config, "listen", config.listen,
                 config.tls.has_value());
  CheckExposures(section, config, "peer_listen", config.peer_listen,
                 config.peer_tls.has_value());
  return config;
}

}  // namespace

bool NodeConfig::LetsStrangersIn() const {
  const absl::StatusOr<Address> address = Address::Parse(listen);
  const bool wants_certificates = tls.has_value() && !tls->ca.empty();
  return address.ok() && !address->IsLoopback() && access_keys.empty() &&
         !wants_certificates;
}

std::vector<NodeId> NodeConfig::NodeIds() const {
  std::vector<NodeId> ids = {node};
  for (const PeerConfig& peer : peers) ids.push_back(peer.node);
  std::sort(ids.begin(), ids.end());
  return ids;
}

absl::StatusOr<NodeConfig> ParseNodeConfig(const std::string& text,
                                           absl::string_view source,
                                           bool insecure) {
  ConfigErrors errors(source);
  TextDecoder decoder;
  const absl::StatusOr<absl::string_view> decoded = decoder.DecodeAll(text);
  if (!decoded.ok()) {
    errors.Add(YAML::Mark::null_mark(),
               absl::StrCat("the file ", decoded.status().message()));
    return errors.ToStatus();
  }
  // yaml-cpp throws; nothing of it gets past here.
  try {
    ConfigSection section(LoadYamlDocument(std::string(*decoded), &errors), "",
                          &errors);
    NodeConfig config = ReadNodeConfig(&section, insecure);
    RETURN_IF_ERROR(errors.ToStatus());
    config.warnings = errors.warnings();
    return config;
  } catch (const YAML::Exception& exception) {
    errors.Add(exception.mark, absl::StrCat("not valid YAML: ", exception.msg));
    return errors.ToStatus();
  }
}

absl::StatusOr<NodeConfig> LoadNodeConfig(const std::string& path,
                                          bool insecure) {
  ASSIGN_OR_RETURN(const std::string text,
                   ReadWholeFile("the configuration file", path));
  return ParseNodeConfig(text, path, insecure);
}

absl::Status CheckExposure(absl::string_view key, absl::string_view address,
                           bool has_tls, bool insecure) {
  absl::StatusOr<Address> parsed = Address::Parse(address);
  if (!parsed.ok()) return parsed.status();
  if (parsed->IsLoopback() || has_tls || insecure) return absl::OkStatus();
  // `listen` has `tls`, `kinesis.listen` has `kinesis.tls`, and so on.
  const std::string advice =
      absl::StartsWith(key, "--")
          ? "listen on 127.0.0.1, or allow plaintext on a trusted network with "
            "--insecure"
          : absl::StrCat("set `", absl::StripSuffix(key, "listen"),
                         "tls`, listen on 127.0.0.1, or allow plaintext on a "
                         "trusted network with `insecure: true`");
  return absl::FailedPreconditionError(
      absl::StrCat("is ", address,
                   ", which other machines can reach, without TLS; ", advice));
}

absl::Status CheckKinesisExposure(absl::string_view key,
                                  absl::string_view address, bool has_tls,
                                  bool has_access_keys, bool insecure) {
  RETURN_IF_ERROR(CheckExposure(key, address, has_tls, insecure));
  if (Address::Parse(address)->IsLoopback() || has_access_keys || insecure) {
    return absl::OkStatus();
  }
  const bool is_flag = absl::StartsWith(key, "--");
  return absl::FailedPreconditionError(absl::StrCat(
      "is ", address,
      ", which other machines can reach, without authentication; set ",
      is_flag ? "--access-keys" : "`access_keys`",
      ", listen on 127.0.0.1, or allow any client on a trusted network with ",
      is_flag ? "--insecure" : "`insecure: true`"));
}

}  // namespace trireme
