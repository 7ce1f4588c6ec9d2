#include "tests/cluster/cluster_process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "proto/common/check.h"
#include "tests/free_ports.h"
#include "tests/sanitizers/slowdown.h"

namespace trireme {
namespace {

// Between two questions to something that is not there yet.
constexpr absl::Duration kPollPeriod = absl::Milliseconds(20);
constexpr size_t kLogTailBytes = 4000;

}  // namespace

absl::StatusOr<pid_t> Spawn(const std::vector<std::string>& arguments,
                            const std::string& output_path) {
  const int output = open(output_path.c_str(),
                          O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (output < 0) return absl::InternalError("cannot write " + output_path);
  std::vector<char*> argv;
  for (const std::string& argument : arguments) {
    argv.push_back(const_cast<char*>(argument.c_str()));
  }
  argv.push_back(nullptr);
  const pid_t pid = fork();
  if (pid == 0) {
    // Only async-signal-safe calls: other threads' locks may be held.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(output, STDOUT_FILENO);
    dup2(output, STDERR_FILENO);
    execv(argv[0], argv.data());
    _exit(127);
  }
  close(output);
  if (pid < 0) return absl::InternalError("fork failed");
  return pid;
}

absl::StatusOr<int> WaitForExit(pid_t pid, absl::Duration timeout) {
  const absl::Time deadline = absl::Now() + timeout * kSlowdown;
  while (true) {
    int status = 0;
    if (waitpid(pid, &status, WNOHANG) == pid) {
      return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
    }
    if (absl::Now() >= deadline) {
      return absl::DeadlineExceededError(
          absl::StrCat("process ", pid, " still runs after ",
                       absl::FormatDuration(timeout * kSlowdown)));
    }
    absl::SleepFor(kPollPeriod);
  }
}

int RunTrireme(std::vector<std::string> arguments,
               const std::string& output_path) {
  arguments.insert(arguments.begin(), TRIREME_PATH);
  WriteFileText(output_path, "");
  const absl::StatusOr<pid_t> pid = Spawn(arguments, output_path);
  if (!pid.ok()) return -1;
  return WaitForExit(*pid, absl::Seconds(60)).value_or(-1);
}

std::string ReadFileText(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

void WriteFileText(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << text;
  CHECK(file.good(), "cannot write a file of the test");
}

uint64_t BytesOnDisk(const std::string& folder) {
  uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator files(folder, error), end;
       !error && files != end; files.increment(error)) {
    struct stat file = {};
    if (::lstat(files->path().c_str(), &file) != 0) continue;
    bytes += static_cast<uint64_t>(file.st_blocks) * 512;
  }
  return bytes;
}

ClusterProcess::ClusterProcess(const ZoneNetworks* networks, int node_count)
    : networks_(networks),
      node_count_(node_count),
      ports_(FreePorts(2 * node_count)),
      clients_(static_cast<size_t>(node_count)),
      programs_(static_cast<size_t>(node_count)),
      pids_(static_cast<size_t>(node_count)),
      paused_(static_cast<size_t>(node_count)) {
  std::string name =
      (std::filesystem::temp_directory_path() / "trireme-cluster-XXXXXX")
          .string();
  CHECK(mkdtemp(name.data()) != nullptr, "mkdtemp");
  folder_ = name;
  for (int node = 0; node < node_count_; ++node) {
    WriteFileText(config_path(node), ConfigText(node));
    programs_[node] = TRIREMED_PATH;
    clients_[node] = ClientOf(node);
  }
}

ClusterProcess::~ClusterProcess() {
  for (int node = 0; node < node_count_; ++node) {
    if (running(node)) Kill(node);
  }
  if (!keep_) std::filesystem::remove_all(folder_);
}

void ClusterProcess::FormWithGroups(int count) {
  data_groups_ = count;
  for (int node = 0; node < node_count_; ++node)
    WriteFileText(config_path(node), ConfigText(node));
}

void ClusterProcess::PlaceShardsAsByDefault() {
  spreads_shards_ = false;
  for (int node = 0; node < node_count_; ++node) Configure(node, "");
}

void ClusterProcess::Identify(const client::TlsOptions& tls,
                              const client::AccessKey& key) {
  tls_ = tls;
  access_key_ = key;
  for (int node = 0; node < node_count_; ++node)
    clients_[node] = ClientOf(node);
}

client::ClientOptions ClusterProcess::OptionsFor(
    std::vector<std::string> endpoints) const {
  client::ClientOptions options;
  options.endpoints = std::move(endpoints);
  options.timeout = absl::Seconds(10);
  options.attempt_timeout = absl::Seconds(3);
  options.connect_timeout = absl::Seconds(2);
  options.tls = tls_;
  options.access_key = access_key_;
  return options;
}

std::string ClusterProcess::ConfigText(int node) const {
  std::string text = absl::StrCat(
      "cluster: test\nnode: ", node + 1, "\nzone: zone-", node % kNodes + 1,
      "\ndata_dir: ", data_dir(node), "\nlisten: ", address(node),
      "\npeer_listen: ", peer_address(node),
      "\niterator_secret: of-the-test\ngroups: ", data_groups_,
      "\ninsecure: ", networks_ == nullptr ? "false" : "true", "\n");
  if (spreads_shards_) text += "shards_together: 1\n";
  if (node >= kNodes)
    return absl::StrCat(text, "join: ", peer_address(0), "\n");
  text += "peers:\n";
  for (int peer = 0; peer < kNodes; ++peer) {
    if (peer == node) continue;
    absl::StrAppend(&text, "  - {id: ", peer + 1, ", zone: zone-", peer + 1,
                    ", address: '", peer_address(peer), "'}\n");
  }
  return text;
}

void ClusterProcess::Start(int node) {
  CHECK(!running(node), "node runs already");
  std::vector<std::string> command = run_by_;
  if (networks_ != nullptr)
    command = networks_->CommandPrefix(node % ZoneNetworks::kZones);
  for (const std::string& word :
       {programs_[node], std::string("--config"), config_path(node)}) {
    command.push_back(word);
  }
  if (!backup_.empty()) {
    command.insert(command.end(), {"--restore", backup_});
  }
  absl::StatusOr<pid_t> pid = Spawn(command, log_path(node));
  CHECK(pid.ok(), "cannot start triremed");
  pids_[node] = *pid;
  paused_[node] = false;
}

void ClusterProcess::StartAll() {
  for (int node = 0; node < node_count_; ++node) {
    if (!running(node)) Start(node);
  }
}

absl::Status ClusterProcess::Readiness(int node) {
  auto status = clients_[node]->GetClusterStatus();
  if (!status.ok()) return status.status();
  for (const v1::NodeStatus& other : status->nodes()) {
    const int index = static_cast<int>(other.node_id()) - 1;
    if (running(index) && other.health() != v1::HEALTHY) {
      return absl::UnavailableError(
          absl::StrCat("node ", index, " is ", other.health()));
    }
  }
  if (status->nodes_size() != member_count_ ||
      status->groups_size() != data_groups_ + 1) {
    return absl::UnavailableError("not all nodes and groups are known");
  }
  for (const v1::GroupStatus& group : status->groups()) {
    if (group.leader() == 0 || !running(static_cast<int>(group.leader()) - 1)) {
      return absl::UnavailableError(
          absl::StrCat("group ", group.group_id(), " has no leader"));
    }
  }
  return absl::OkStatus();
}

absl::Status ClusterProcess::WaitReady(absl::Duration timeout) {
  const absl::Time deadline = absl::Now() + timeout * kSlowdown;
  for (int node = 0; node < member_count_; ++node) {
    while (running(node)) {
      const absl::Status status = Readiness(node);
      if (status.ok()) break;
      if (const std::vector<int> ended = Ended(); !ended.empty()) {
        return absl::InternalError(absl::StrCat(
            "node ", ended[0], " ended:\n", ReadFileText(log_path(ended[0]))));
      }
      if (absl::Now() >= deadline) {
        return absl::DeadlineExceededError(
            absl::StrCat("node ", node, ": ", status.message()));
      }
      absl::SleepFor(kPollPeriod);
    }
  }
  return absl::OkStatus();
}

absl::Status ClusterProcess::CheckReplicas(absl::Duration timeout) const {
  const absl::Time deadline = absl::Now() + timeout * kSlowdown;
  while (true) {
    std::string differ;
    std::string not_compared;
    const absl::Status status = ClientOfAll()->VerifyGroups(
        {}, [&](const v1::VerifyGroupsResponse& news) {
          const v1::GroupVerification& group = news.group();
          if (!news.has_group() || group.result() == v1::SAME) return;
          absl::StrAppend(
              group.result() == v1::NOT_COMPARED ? &not_compared : &differ,
              group.ShortDebugString(), "\n");
        });
    if (!differ.empty()) {
      return absl::InternalError(absl::StrCat("replicas differ:\n", differ));
    }
    if (status.ok() && not_compared.empty()) return status;
    // A node that was just started may not have been heard of by all.
    if (absl::Now() >= deadline) {
      return absl::DeadlineExceededError(absl::StrCat(
          "replicas are not compared: ", status.message(), not_compared));
    }
    absl::SleepFor(kPollPeriod);
  }
}

uint64_t ClusterProcess::PeakMemoryBytes(int node) const {
  std::ifstream status(absl::StrCat("/proc/", pids_[node], "/status"));
  for (std::string word; status >> word;) {
    uint64_t kib = 0;
    if (word == "VmHWM:" && status >> kib) return kib * 1024;
  }
  return 0;
}

void ClusterProcess::Kill(int node) {
  CHECK(running(node), "node does not run");
  kill(pids_[node], SIGKILL);
  const absl::StatusOr<int> code = WaitForExit(pids_[node], absl::Seconds(10));
  CHECK(code.ok(), "a killed node does not end");
  pids_[node] = 0;
  paused_[node] = false;
}

void ClusterProcess::Pause(int node) {
  CHECK(running(node), "node does not run");
  kill(pids_[node], SIGSTOP);
  paused_[node] = true;
}

void ClusterProcess::Resume(int node) {
  CHECK(running(node), "node does not run");
  kill(pids_[node], SIGCONT);
  paused_[node] = false;
}

void ClusterProcess::Reload(int node) {
  CHECK(running(node), "node does not run");
  kill(pids_[node], SIGHUP);
}

absl::StatusOr<int> ClusterProcess::Terminate(int node,
                                              absl::Duration timeout) {
  CHECK(running(node), "node does not run");
  kill(pids_[node], SIGTERM);
  absl::StatusOr<int> code = WaitForExit(pids_[node], timeout);
  if (code.ok()) pids_[node] = 0;
  return code;
}

absl::Status ClusterProcess::TerminateAll(absl::Duration timeout) {
  for (const pid_t pid : pids_) {
    if (pid != 0) kill(pid, SIGTERM);
  }
  for (int node = 0; node < node_count_; ++node) {
    if (!running(node)) continue;
    const absl::StatusOr<int> code = WaitForExit(pids_[node], timeout);
    if (!code.ok()) return code.status();
    pids_[node] = 0;
    if (*code != 0) {
      return absl::InternalError(
          absl::StrCat("node ", node, " ended with ", *code));
    }
  }
  return absl::OkStatus();
}

void ClusterProcess::Wipe(int node) {
  CHECK(!running(node), "node runs");
  std::filesystem::remove_all(data_dir(node));
}

std::vector<int> ClusterProcess::Ended() {
  std::vector<int> ended;
  for (int node = 0; node < node_count_; ++node) {
    if (!running(node)) continue;
    if (!WaitForExit(pids_[node], absl::ZeroDuration()).ok()) continue;
    pids_[node] = 0;
    ended.push_back(node);
  }
  return ended;
}

absl::StatusOr<int> ClusterProcess::LeaderOf(uint32_t group, int node) {
  // Leadership moves back to a node shortly after it is ready again.
  const absl::Time deadline = absl::Now() + absl::Seconds(5) * kSlowdown;
  for (; absl::Now() < deadline; absl::SleepFor(kPollPeriod)) {
    auto status = clients_[node]->GetClusterStatus();
    if (!status.ok()) return status.status();
    for (const v1::GroupStatus& known : status->groups()) {
      if (known.group_id() == group && known.leader() != 0) {
        return static_cast<int>(known.leader()) - 1;
      }
    }
  }
  return absl::UnavailableError(
      absl::StrCat("group ", group, " has no leader"));
}

std::string ClusterProcess::address(int node) const {
  return absl::StrCat(host(node), ":", ports_[node]);
}

std::string ClusterProcess::peer_address(int node) const {
  return absl::StrCat(host(node), ":", ports_[node_count_ + node]);
}

std::string ClusterProcess::host(int node) const {
  return networks_ == nullptr ? "127.0.0.1"
                              : networks_->address(node % ZoneNetworks::kZones);
}

std::vector<std::string> ClusterProcess::addresses(int first) const {
  std::vector<std::string> all;
  for (int i = 0; i < member_count_; ++i)
    all.push_back(address((first + i) % member_count_));
  return all;
}

std::string ClusterProcess::config_path(int node) const {
  return absl::StrCat(folder_, "/node-", node, ".yaml");
}

std::string ClusterProcess::data_dir(int node) const {
  return absl::StrCat(folder_, "/data-", node);
}

std::string ClusterProcess::log_path(int node) const {
  return absl::StrCat(folder_, "/node-", node, ".log");
}

void ClusterProcess::KeepForInspection() {
  keep_ = true;
  std::fprintf(stderr, "kept for inspection: %s\n", folder_.c_str());
  for (int node = 0; node < node_count_; ++node) {
    const std::string log = ReadFileText(log_path(node));
    const size_t from =
        log.size() > kLogTailBytes ? log.size() - kLogTailBytes : 0;
    std::fprintf(stderr, "--- node %d logged, at last:\n%s\n", node,
                 log.substr(from).c_str());
  }
}

std::unique_ptr<client::Client> ClusterProcess::ClientOf(
    int node, absl::Duration timeout) const {
  client::ClientOptions options = OptionsFor({address(node)});
  options.timeout = timeout;
  auto client = client::Client::Create(std::move(options));
  CHECK(client.ok(), "client");
  return *std::move(client);
}

std::unique_ptr<client::Client> ClusterProcess::ClientOfAll(int first) const {
  auto client = client::Client::Create(OptionsFor(addresses(first)));
  CHECK(client.ok(), "client");
  return *std::move(client);
}

}  // namespace trireme
