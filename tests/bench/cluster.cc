#include "tests/bench/cluster.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/internal/rpc/client_routing.h"
#include "proto/common/check.h"
#include "tests/free_ports.h"

namespace trireme::bench {
namespace {

namespace fs = std::filesystem;

constexpr uint32_t kGroupsOfCell = 8;
constexpr size_t kZones = 3;

std::string Loopback(int port) { return absl::StrCat("127.0.0.1:", port); }

}  // namespace

void Must(const absl::Status& status, const std::string& what) {
  CHECK(status.ok(), what + ": " + status.ToString());
}

std::unique_ptr<client::Client> MakeClient(std::vector<std::string> addresses,
                                           const std::string& authority) {
  client::ClientOptions options;
  if (!authority.empty()) options.tls.emplace().ca = authority;
  options.endpoints = std::move(addresses);
  options.connect_timeout = absl::Seconds(30);
  auto client = client::Client::Create(std::move(options));
  Must(client.status(), "client");
  return *std::move(client);
}

Cluster::Cluster(const Places& places, Shape shape, ClusterSettings settings)
    : places_(places),
      shape_(shape),
      settings_(std::move(settings)),
      kinesis_address_(Loopback(FreePort())) {
  std::string pattern = places.directory + "/cluster-XXXXXX";
  CHECK(mkdtemp(pattern.data()) != nullptr, "cannot create " + pattern);
  directory_ = pattern;
  const size_t count = shape == Shape::kOneProcess ? 1 : kZones;
  for (size_t i = 0; i < count; ++i) {
    addresses_.push_back(Loopback(FreePort()));
  }
  if (shape == Shape::kThreeWithTls) MakeCertificates();
  if (shape != Shape::kOneProcess) WriteConfigurations();
  processes_.resize(count);
  for (size_t i = 0; i < count; ++i) Start(i);
  for (const std::string& address : addresses_) AwaitListening(address);
  MakeOwnClient();
  AwaitLeaders();
}

void Cluster::MakeOwnClient() {
  client_ = MakeClient(addresses_,
                       settings_.has_client_tls ? directory_ + "/ca.crt" : "");
}

// Until each node leads as many groups as it will: what is measured before that
// is sent to leaders that move.
void Cluster::AwaitLeaders() {
  const absl::Time deadline = absl::Now() + absl::Seconds(30);
  for (size_t least = 0; least == 0; absl::SleepFor(absl::Milliseconds(50))) {
    CHECK(absl::Now() < deadline, "no leaders; see " + directory_);
    const auto status = client_->GetClusterStatus();
    Must(status.status(), "start; see " + directory_);
    std::map<uint32_t, size_t> led;
    for (const auto& node : status->nodes()) led[node.node_id()] = 0;
    for (const auto& group : status->groups()) ++led[group.leader()];
    least = status->groups_size();
    for (const auto& [node, count] : led) least = std::min(least, count);
    if (least < status->groups_size() / led.size()) least = 0;
  }
  // This one avoids nodes that did not serve yet when it asked.
  MakeOwnClient();
}

Cluster::~Cluster() {
  client_->Cancel();
  processes_.clear();
  fs::remove_all(directory_);
}

// All nodes have one host, and share its certificate.
void Cluster::MakeCertificates() const {
  const std::string program = places_.bin + "/trireme";
  const std::string log = directory_ + "/cert.log";
  Process({program, "cert", "authority", "--dir", directory_}, log).Await();
  Process({program, "cert", "node", "node", "127.0.0.1", "--dir", directory_},
          log)
      .Await();
  CHECK(fs::exists(directory_ + "/node.crt"), "no certificate; see " + log);
}

void Cluster::WriteConfigurations() {
  std::ofstream(directory_ + "/master-keys") << std::string(43, 'A') << "=\n";
  for (size_t i = 0; i < kZones; ++i)
    peer_addresses_.push_back(Loopback(FreePort()));
  if (settings_.zone_round_trip_ms > 0) StartDelayProxy();
  for (size_t i = 0; i < kZones; ++i) {
    std::string peers = "peers:\n";
    for (size_t peer = 0; peer < kZones; ++peer) {
      if (peer == i) continue;
      absl::StrAppend(&peers, "  - {id: ", peer + 1, ", zone: zone-", peer,
                      ", address: '", PeerAddress(peer), "'}\n");
    }
    Configure(i, peers);
  }
}

void Cluster::StartDelayProxy() {
  std::vector<std::string> command = {
      places_.bin + "/delay_proxy", absl::StrCat(settings_.zone_round_trip_ms)};
  for (const std::string& target : peer_addresses_) {
    delayed_addresses_.push_back(Loopback(FreePort()));
    command.push_back(delayed_addresses_.back() +
                      target.substr(target.rfind(':')));
  }
  delay_proxy_ = std::make_unique<Process>(command, directory_ + "/proxy.log");
}

const std::string& Cluster::PeerAddress(size_t process) const {
  return process < delayed_addresses_.size() ? delayed_addresses_[process]
                                             : peer_addresses_[process];
}

std::string Cluster::AwsSettings() const {
  if (settings_.aws == ClusterSettings::Aws::kNothing) return "";
  std::string open =
      absl::StrCat("kinesis:\n  listen: ", kinesis_address_, "\n");
  if (settings_.aws == ClusterSettings::Aws::kOpen) return open;
  const std::string keys = directory_ + "/access-keys";
  std::ofstream(keys) << kAccessKeyId << " " << kAccessSecret << "\n";
  fs::permissions(keys, fs::perms::owner_read | fs::perms::owner_write);
  return absl::StrCat(open, "  access_keys: ", keys,
                      "\n  tls: {certificate: ", directory_,
                      "/node.crt, key: ", directory_, "/node.key}\n");
}

std::string Cluster::kinesis_address() const {
  const bool has_tls = settings_.aws == ClusterSettings::Aws::kSignedOverTls;
  return (has_tls ? "https://" : "") + kinesis_address_;
}

void Cluster::Configure(size_t process, const std::string& peers) {
  std::string tls;
  if (shape_ == Shape::kThreeWithTls) {
    tls = absl::StrCat("peer_tls:\n  certificate: ", directory_,
                       "/node.crt\n  key: ", directory_,
                       "/node.key\n  ca: ", directory_, "/ca.crt\n");
  }
  if (settings_.has_client_tls) {
    absl::StrAppend(&tls, "tls: {certificate: ", directory_,
                    "/node.crt, key: ", directory_, "/node.key}\n");
  }
  std::ofstream(absl::StrCat(directory_, "/", process, ".yaml"))
      << "cluster: bench\nnode: " << process + 1 << "\nzone: zone-"
      << process % kZones << "\ndata_dir: " << directory_ << "/data-" << process
      << "\nlisten: " << addresses_[process]
      << "\npeer_listen: " << peer_addresses_[process]
      << "\nchannels: " << buckets() << "\n"
      << "master_keys: " << directory_ << "/master-keys\n"
      << "peer_advertise: " << PeerAddress(process) << "\n"
      << (process == 0 ? AwsSettings() : "") << settings_.lines << tls << peers;
}

void Cluster::AddCell() {
  const size_t first = processes_.size();
  processes_.resize(first + kZones);
  for (size_t i = first; i < processes_.size(); ++i) {
    addresses_.push_back(Loopback(FreePort()));
    peer_addresses_.push_back(Loopback(FreePort()));
    Configure(i, absl::StrCat("join: ", peer_addresses_[0], "\n"));
    Start(i);
  }
  const absl::Time deadline = absl::Now() + absl::Seconds(30);
  while (true) {
    const auto added = client_->AddCell(kGroupsOfCell);
    if (added.ok()) break;
    CHECK(absl::Now() < deadline, added.status().ToString());
    absl::SleepFor(absl::Milliseconds(100));
  }
  for (size_t i = first; i < processes_.size(); ++i)
    AwaitListening(addresses_[i]);
  AwaitLeaders();
}

std::vector<std::string> Cluster::Command(size_t process) const {
  const std::string program = places_.bin + "/triremed";
  if (shape_ == Shape::kOneProcess) {
    return {
        program,       "--dev",       "--data-dir",       directory_ + "/data",
        "--listen",    addresses_[0], "--kinesis-listen", kinesis_address_,
        "--log-level", "warn"};
  }
  return {program, "--config", absl::StrCat(directory_, "/", process, ".yaml"),
          "--log-level", "warn"};
}

void Cluster::Start(size_t process) {
  processes_[process] = std::make_unique<Process>(
      Command(process), absl::StrCat(directory_, "/", process, ".log"));
}

std::string Cluster::MakeStream(int shards) {
  const std::string stream = absl::StrCat("bench-", streams_++);
  Must(client_->CreateStream(stream, shards), "CreateStream");
  Must(client_->WaitUntilActive(stream, absl::Seconds(60)), "ACTIVE");
  std::set<std::string> led;
  const absl::Time deadline = absl::Now() + absl::Seconds(30);
  for (int key = 0; led.size() < static_cast<size_t>(std::min(shards, 8));
       ++key) {
    CHECK(absl::Now() < deadline, "not all shards take records");
    v1::PutRecordRequest request;
    request.set_stream_name(stream);
    request.set_partition_key(absl::StrCat("key-", key));
    request.set_data("first");
    const auto put = client_->PutRecord(request);
    Must(put.status(), "PutRecord");
    led.insert(put->shard_id());
  }
  return stream;
}

std::string Cluster::MakeEncryptedStream(int shards) {
  const std::string stream = MakeStream(shards);
  Must(client_->StartStreamEncryption(stream, "any"), "StartStreamEncryption");
  Must(client_->WaitUntilActive(stream, absl::Seconds(60)), "ACTIVE");
  return stream;
}

void Cluster::Spread(const std::string& stream) {
  const auto shards = client_->ListShards(stream);
  Must(shards.status(), "ListShards");
  v1::BalanceGroupsRequest request;
  uint32_t group = 0;
  for (const v1::Shard& shard : *shards) {
    group = group % kGroupsOfCell + 1;
    if (shard.replication_group() == group) continue;
    v1::ShardPlacement& placement = *request.add_placements();
    placement.set_stream_name(stream);
    placement.set_shard_id(shard.shard_id());
    placement.set_group_id(group);
  }
  if (request.placements().empty()) return;
  Must(client_->BalanceGroups(request).status(), "BalanceGroups");
  client::ClientRouting::topology(*client_).Forget(stream);
}

std::vector<std::string> Cluster::Shards(const std::string& stream) {
  const auto shards = client_->ListShards(stream);
  Must(shards.status(), "ListShards");
  std::vector<std::string> ids;
  for (const v1::Shard& shard : *shards) ids.push_back(shard.shard_id());
  return ids;
}

Channels Cluster::Connect(int count) const {
  const int each = std::max(1, count / static_cast<int>(addresses_.size()));
  Channels all;
  for (const std::string& address : addresses_) {
    for (auto& channel : bench::Connect(address, each)) {
      all.push_back(std::move(channel));
    }
  }
  return all;
}

Channels Cluster::ConnectToLeader(const std::string& stream, size_t further) {
  const auto shards = client_->ListShards(stream);
  Must(shards.status(), "ListShards");
  const auto status = client_->GetClusterStatus();
  Must(status.status(), "GetClusterStatus");
  const uint32_t leader =
      status->groups(static_cast<int>(shards->front().replication_group()))
          .leader();
  return bench::Connect(addresses_[(leader - 1 + further) % addresses_.size()],
                        1);
}

double Cluster::TableFileBytes() const {
  uint64_t bytes = 0;
  for (const auto& file : fs::recursive_directory_iterator(directory_)) {
    std::error_code gone;
    const uint64_t size = file.file_size(gone);
    if (!gone && file.path().extension() == ".sst") bytes += size;
  }
  return static_cast<double>(bytes);
}

double Cluster::Sum(double (Process::*figure)() const) const {
  double sum = 0;
  for (const auto& process : processes_) sum += (*process.*figure)();
  return sum;
}

}  // namespace trireme::bench
