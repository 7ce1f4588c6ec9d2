#include "server/daemon/daemon.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "proto/common/text/quantity.h"
#include "server/daemon/certificate_watch.h"
#include "server/daemon/daemon_options.h"
#include "server/daemon/dev_cluster.h"
#include "server/daemon/directory_lock.h"
#include "server/daemon/file_modes.h"
#include "server/daemon/front_end.h"
#include "server/daemon/join.h"
#include "server/daemon/kept_nodes.h"
#include "server/daemon/memory_watch.h"
#include "server/daemon/node.h"
#include "server/daemon/open_files.h"
#include "server/daemon/restore_backup.h"
#include "server/daemon/retirement.h"
#include "server/daemon/secret_sources.h"
#include "server/grpc/peer_transport.h"
#include "storage/base/logging.h"
#include "storage/base/monotonic_event.h"
#include "storage/base/named_thread.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// How long a planned stop waits for other nodes to take over, and for calls
// that run.
constexpr absl::Duration kDrainTimeout = absl::Seconds(5);
constexpr absl::Duration kCallGrace = absl::Seconds(2);
// For both together, so that the process is gone within 7 seconds.
constexpr absl::Duration kStopTimeout = absl::Milliseconds(6500);
constexpr absl::Duration kKeyFlushTimeout = absl::Seconds(3);
constexpr absl::Duration kRetirementGrace = absl::Milliseconds(200);
constexpr absl::Duration kFormationPeriod = absl::Milliseconds(300);
constexpr absl::Duration kLookPeriod = absl::Seconds(5);

sigset_t StopSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  return signals;
}

bool IsStop(int signal) { return signal == SIGINT || signal == SIGTERM; }

// Returns one of `signals`, or -1 after `timeout`. A stop stays pending for the
// calling thread, so that a node which retires while it stops still exits.
int WaitForSignal(const sigset_t& signals, absl::Duration timeout) {
  const timespec wait = absl::ToTimespec(timeout);
  const int signal = sigtimedwait(&signals, nullptr, &wait);
  if (IsStop(signal)) {
    LogInfo(absl::StrCat("shutting down on signal: ", strsignal(signal)));
    raise(signal);
  }
  return signal;
}

// Waits for SIGINT or SIGTERM, `timeout` at most; true when one came.
bool WaitForStop(absl::Duration timeout) {
  return IsStop(WaitForSignal(StopSignals(), timeout));
}

// What `status` means for a start during which a stop may have been asked for:
// one that waited for space on a full disk was broken off by it.
absl::Status OutcomeOfStart(const absl::Status& status) {
  if (!StopIsPending()) return status;
  LogInfo(absl::StrCat("stopped while starting: ", status.ToString()));
  return absl::OkStatus();
}

// Calls `look` every few seconds, and `reload` before when SIGHUP asks for it.
// It also returns once the node retires.
void WaitForStop(const Retirement& retirement, absl::FunctionRef<void()> look,
                 absl::FunctionRef<void()> reload) {
  sigset_t signals = StopSignals();
  sigaddset(&signals, SIGHUP);
  sigaddset(&signals, kRetirementSignal);
  while (retirement.why().empty()) {
    const int signal = WaitForSignal(signals, kLookPeriod);
    if (IsStop(signal)) return;
    if (signal == SIGHUP) reload();
    look();
  }
}

// A test that is killed must not leave its cluster running.
void StopAtEndOfInput() {
  std::thread([] {
    for (char byte = 0; ::read(STDIN_FILENO, &byte, 1) > 0;) {
    }
    ::kill(::getpid(), SIGTERM);
  }).detach();
}

// Who we are on this disk; asks the peers until the cluster is formed. None
// when the process was asked to stop before.
absl::StatusOr<std::optional<Identity>> FormIdentity(const NodeConfig& config,
                                                     Formation* formation,
                                                     PeerTransport* transport) {
  if (formation->Describe().formed) return formation->Describe();
  bool told = false;
  while (true) {
    ASSIGN_OR_RETURN(const bool formed, formation->Round([&](NodeId peer) {
      return transport->Introduce(peer);
    }));
    if (formed) break;
    if (!std::exchange(told, true)) {
      LogInfo(
          "waiting for the other two nodes: all three must be up at the same "
          "time to create the cluster");
    }
    if (WaitForStop(kFormationPeriod)) return std::nullopt;
  }
  Identity identity = formation->Describe();
  if (!identity.rejoined) RETURN_IF_ERROR(CheckNewCluster(config));
  RETURN_IF_ERROR(
      SaveIdentity(PosixFileSystem::Get(), config.data_dir, identity));
  return identity;
}

// What cannot be read changes nothing.
void ReloadAccessKeys(const std::string& path, FrontEnd* front_end) {
  if (path.empty()) {
    return LogInfo("SIGHUP: no access key file is configured");
  }
  MakeKeyFilePrivate(path);
  const absl::StatusOr<AccessKeys> keys = LoadAccessKeys(path);
  if (!keys.ok()) {
    return LogError(absl::StrCat("SIGHUP: ", keys.status().message(),
                                 "; keeping the previous access keys"));
  }
  front_end->ReplaceAccessKeys(*keys);
  LogInfo(absl::StrCat("SIGHUP: reloaded ",
                       Quantity(keys->size(), "access key"), " from ", path));
}

// A crash returns the node to its last flush, and a full disk can keep it
// there, so that state must not need a key that is gone.
void FlushIfKeyIsRemoved(const MasterKeys& before, const MasterKeys& after,
                         Node* node) {
  for (const std::string& id : before.Ids()) {
    if (after.Has(id) || node->AwaitFlush(kKeyFlushTimeout)) continue;
    return LogWarning(absl::StrCat(
        "SIGHUP: the store is not flushed after ",
        absl::FormatDuration(kKeyFlushTimeout), "; if the node crashes before ",
        "that ends, it may need the removed key ", id, " again"));
  }
}

void ReloadMasterKeys(const MasterKeySource& source, Node* node,
                      FrontEnd* front_end) {
  if (source.file.empty() && source.command.empty()) {
    return LogInfo(
        "SIGHUP: this node started without `master_keys`; to add that setting, "
        "restart it");
  }
  const absl::StatusOr<MasterKeys> keys = LoadMasterKeys(source, StopIsPending);
  if (!keys.ok()) {
    return LogError(absl::StrCat("SIGHUP: ", keys.status().message(),
                                 "; keeping the previous master keys"));
  }
  FlushIfKeyIsRemoved(front_end->data_keys()->master_keys(), *keys, node);
  front_end->ReplaceMasterKeys(*keys);
  LogInfo(absl::StrCat("SIGHUP: reloaded the master keys; key ",
                       keys->current_id(), " now wraps data keys"));
}

void ReopenAuditLog(AuditLog* audit) {
  const absl::Status opened = audit->Reopen();
  if (opened.ok()) return;
  LogError(absl::StrCat("SIGHUP: ", opened.message(),
                        "; still writing to the previous file"));
}

// Those that formed the cluster, or are going to.
std::vector<ClusterMember> FirstMembers(const Identity& self) {
  std::vector<ClusterMember> members;
  if (self.cell == 0) members.push_back({self.node, self.zone});
  for (const auto& [node, peer] : self.peers) {
    if (peer.cell == 0) members.push_back({node, peer.zone});
  }
  std::sort(members.begin(), members.end(),
            [](const ClusterMember& a, const ClusterMember& b) {
              return a.node < b.node;
            });
  return members;
}

// So that the node finds its peers when nobody answers at `join`. A member that
// has saved them before must be able to start on a full disk.
absl::Status RememberPeers(const NodeConfig& config, const Identity& identity) {
  ASSIGN_OR_RETURN(const Identity saved,
                   ReadIdentity(PosixFileSystem::Get(), config.data_dir));
  absl::Status written =
      SaveIdentity(PosixFileSystem::Get(), config.data_dir, identity);
  if (!absl::IsResourceExhausted(written) || !saved.started) return written;
  LogWarning(
      absl::StrCat("cannot update the identity file: ", written.message()));
  return absl::OkStatus();
}

absl::Status RejectCalls(const NodeConfig& config, const std::string& why) {
  ASSIGN_OR_RETURN(
      FrontEndOptions options,
      FrontEndFor(config, ShareOutOpenFiles(/*stores=*/1).clients_max));
  // Every caller gets the reason, whatever key or host name it uses.
  options.access = {.hosts = AllowedHosts({"*"}, {})};
  ASSIGN_OR_RETURN(const std::unique_ptr<AuditLog> audit,
                   AuditLog::Open(config.audit_log));
  FrontEnd front_end(options, audit.get());
  RETURN_IF_ERROR(front_end.Listen());
  front_end.Retire(RetirementMessage(why));
  LogError(RetirementMessage(why));
  WaitForStop(
      Retirement(), [] {}, [] {});
  LogInfo("stopped");
  return absl::OkStatus();
}

void LogConsoleAddress(const OperationsServerOptions& options) {
  LogInfo(absl::StrCat(
      "console and metrics: ", options.tls.has_value() ? "https" : "http",
      "://", options.address));
}

void LogAddresses(const NodeConfig& config, const FrontEndOptions& options) {
  LogInfo(absl::StrCat("node ", config.node.value(), " in ", config.zone,
                       " serves clients on ", config.listen, " and peers on ",
                       config.peer_listen));
  if (config.kinesis.has_value()) {
    LogInfo(absl::StrCat(
        "AWS clients: ", config.kinesis->tls.has_value() ? "https" : "http",
        "://", config.kinesis->listen));
  }
  if (options.operations.has_value()) LogConsoleAddress(*options.operations);
}

void LogDevAddresses(const DaemonFlags& flags, const FrontEndOptions& options,
                     const FrontEnd& front_end) {
  LogInfo(
      absl::StrCat("started a three-node development cluster with its data in ",
                   flags.data_dir));
  LogInfo(absl::StrCat("gRPC clients: ", flags.listen));
  if (options.kinesis.has_value()) {
    const std::string url = absl::StrCat("://", flags.kinesis_listen);
    LogInfo(absl::StrCat(
        "AWS clients: ",
        options.kinesis->plaintext ? "http" + url + " or " : "", "https", url));
  }
  if (!front_end.operations_status().ok()) {
    LogWarning(absl::StrCat("the console and metrics are disabled: ",
                            front_end.operations_status().message(),
                            "; choose another port with --operations-listen"));
  } else if (options.operations.has_value()) {
    LogConsoleAddress(*options.operations);
  }
}

// The other two nodes have no front end that could report the key.
void ShareMasterKey(const FrontEnd& front_end, DevCluster* cluster) {
  const KeyReport report{.master_key_id =
                             front_end.data_keys()->master_keys().current_id()};
  for (int i = 1; i < DevCluster::kNodes; ++i)
    cluster->node(i).loop().DescribeKeys(report);
}

// Keeps certificates and keys current while the node serves.
void TendUntilStop(const NodeConfig& config, const Retirement& retirement,
                   AuditLog* audit, Node* node, FrontEnd& front_end) {
  CertificateWatch certificates(config, &front_end);
  front_end.RefreshIssuers();
  WaitForStop(
      retirement,
      [&] {
        certificates.Look();
        front_end.RefreshIssuers();
      },
      [&] {
        ReopenAuditLog(audit);
        MakeKeyFilesPrivate(config);
        ReloadAccessKeys(AccessKeyFileOf(config), &front_end);
        ReloadMasterKeys(config.master_keys, node, &front_end);
      });
}

// A call that waits for a quorum, a frozen peer or the disk cannot be canceled,
// and nothing that it uses may be destroyed. So the process exits without it.
// That loses nothing, because the log has every acknowledged write.
void StopServingOrExit(Node* node, FrontEnd& front_end) {
  MonotonicEvent stopped;
  std::thread deadline = NamedThread("stop", [&stopped] {
    if (stopped.WaitFor(kStopTimeout)) return;
    LogWarning("stopped without waiting for the calls that are still blocked");
    std::fflush(nullptr);
    std::quick_exit(0);
  });
  node->Drain(kDrainTimeout);
  front_end.Stop(kCallGrace);
  stopped.Set();
  deadline.join();
}

// Returns once the node has stopped, on request or because it retires.
absl::Status ServeNode(NodeConfig config, const DaemonFlags& flags,
                       Identity found, Retirement* retirement) {
  const OpenFiles open_files = ShareOutOpenFiles(/*stores=*/1);
  const absl::StatusOr<FrontEndOptions> front_options =
      FrontEndFor(config, open_files.clients_max);
  if (!front_options.ok()) return OutcomeOfStart(front_options.status());
  ASSIGN_OR_RETURN(const std::unique_ptr<AuditLog> audit,
                   AuditLog::Open(config.audit_log));
  FrontEnd front_end(*front_options, audit.get());
  RETURN_IF_ERROR(front_end.Listen());
  if (config.peers.empty()) {
    LogInfo(absl::StrCat("joining the cluster through ", config.join));
    ASSIGN_OR_RETURN(
        const bool are_found,
        FindPeers(
            [&](const Identity& self) { return AskWhoIsThere(config, self); },
            [] { return WaitForStop(kFormationPeriod); }, &found, &config));
    if (!are_found) return absl::OkStatus();
  }
  TellPeers(config, &found);
  if (!config.join.empty()) RETURN_IF_ERROR(RememberPeers(config, found));
  const absl::Status restored = RestoreBackup(
      flags, config, front_options->master_keys, StopIsPending, &found);
  if (!restored.ok()) return OutcomeOfStart(restored);
  front_end.MeetFounders(FirstMembers(found), found.group_count);
  Formation formation(found, config.NodeIds());
  ASSIGN_OR_RETURN(const std::unique_ptr<PeerTransport> transport,
                   StartPeerTransport(config, open_files.peers_max, &formation,
                                      [retirement](const std::string& why) {
                                        retirement->Begin(why);
                                      }));
  ASSIGN_OR_RETURN(const std::optional<Identity> identity,
                   FormIdentity(config, &formation, transport.get()));
  if (!identity.has_value()) return absl::OkStatus();
  const absl::Status filled =
      FinishRestore(flags, config, *identity, StopIsPending);
  if (!filled.ok()) return OutcomeOfStart(filled);
  LifecycleDriver lifecycle;
  KeptNodes kept_nodes(config.node, &transport->peers(), &formation,
                       retirement);
  AppliedFanout observers;
  observers.Add(front_end.observer());
  observers.Add(lifecycle.observer());
  observers.Add(&kept_nodes);
  const absl::StatusOr<std::unique_ptr<Node>> opened =
      Node::Open(NodeOptionsFor(config, *identity), *identity, transport.get(),
                 &observers);
  if (!opened.ok()) return OutcomeOfStart(opened.status());
  Node* const node = opened->get();
  formation.SetIncarnation(node->incarnation());
  front_end.Attach(node, &lifecycle);
  kept_nodes.Attach(node);
  node->Start();
  transport->Connect(&node->loop(), &node->state(), &node->crew());
  lifecycle.Start();
  front_end.Serve(node);
  LogAddresses(config, *front_options);
  TendUntilStop(config, *retirement, audit.get(), node, front_end);
  front_end.StartDraining();
  const bool retires = !retirement->why().empty();
  if (retires) front_end.Stop(kRetirementGrace);
  if (!retires) StopServingOrExit(node, front_end);
  lifecycle.Stop();
  node->state().StopWaiting();  // The transport waits for its peers' calls.
  transport->Stop();
  node->Stop();
  if (!retires) LogInfo("stopped");
  return absl::OkStatus();
}

}  // namespace

bool StopIsPending() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGINT) == 1 ||
         sigismember(&pending, SIGTERM) == 1;
}

void BlockSignals() {
  sigset_t signals = StopSignals();
  sigaddset(&signals, kRetirementSignal);
  sigaddset(&signals, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

absl::Status RunNode(const NodeConfig& config, const DaemonFlags& flags) {
  const MemoryWatch memory(config.memory, config.memory_is_default);
  MakeDataPrivate(config.data_dir, config.channels.buckets);
  MakeKeyFilesPrivate(config);
  ASSIGN_OR_RETURN(const std::unique_ptr<DirectoryLock> lock,
                   DirectoryLock::Acquire(config.data_dir));
  ASSIGN_OR_RETURN(
      Identity found,
      LoadIdentity(PosixFileSystem::Get(), config.data_dir,
                   ExpectedIdentity(config),
                   static_cast<uint64_t>(absl::GetCurrentTimeNanos()) / 1000));
  if (!found.retired.empty()) return RejectCalls(config, found.retired);
  Retirement retirement;
  RETURN_IF_ERROR(ServeNode(config, flags, std::move(found), &retirement));
  if (retirement.why().empty()) return absl::OkStatus();
  // Its peers tell it again after a restart.
  const absl::Status saved = SaveRetirement(config.data_dir, retirement.why());
  if (!saved.ok()) LogWarning(saved.message());
  if (!StopIsPending()) return RejectCalls(config, retirement.why());
  LogWarning(RetirementMessage(retirement.why()));
  return absl::OkStatus();
}

absl::Status RunDevCluster(const DaemonFlags& flags) {
  const MemoryWatch memory(flags.memory, flags.memory_is_default);
  const std::string buckets =
      flags.channels.empty() ? flags.data_dir + "/buckets" : flags.channels;
  MakeDataPrivate(flags.data_dir, buckets);
  MakeKeyFilePrivate(flags.access_keys);
  ASSIGN_OR_RETURN(const std::unique_ptr<DirectoryLock> lock,
                   DirectoryLock::Acquire(flags.data_dir));
  ASSIGN_OR_RETURN(FrontEndOptions front_options, FrontEndFor(flags, buckets));
  const MasterKeySource key_file{.file = flags.data_dir + "/master-keys"};
  RETURN_IF_ERROR(EnsureMasterKeyFile(key_file.file));
  ASSIGN_OR_RETURN(front_options.master_keys,
                   LoadMasterKeys(key_file, StopIsPending));
  ASSIGN_OR_RETURN(const std::unique_ptr<AuditLog> audit,
                   AuditLog::Open(/*path=*/""));
  FrontEnd front_end(front_options, audit.get());
  RETURN_IF_ERROR(front_end.Listen());
  std::array<LifecycleDriver, DevCluster::kNodes> lifecycles;
  AppliedFanout first_observers;
  first_observers.Add(front_end.observer());
  first_observers.Add(lifecycles[0].observer());

  DevClusterOptions options;
  options.data_directory = flags.data_dir;
  options.client_address = flags.listen;
  options.group_count = front_options.broker.group_count;
  options.node = NodeOptionsFor(flags);
  options.node.limits = front_options.broker.limits;
  if (!flags.tier.location.empty() &&
      !absl::StrContains(flags.tier.location, "://"))
    RETURN_IF_ERROR(
        PosixFileSystem::Get()->CreateDirectory(flags.tier.location));
  const absl::StatusOr<std::unique_ptr<DevCluster>> opened = DevCluster::Open(
      options,
      {&first_observers, lifecycles[1].observer(), lifecycles[2].observer()});
  if (!opened.ok()) return OutcomeOfStart(opened.status());
  DevCluster* const cluster = opened->get();
  front_end.Attach(&cluster->node(0), &lifecycles.front());
  for (size_t i = 1; i < lifecycles.size(); ++i) {
    lifecycles[i].Attach(&cluster->node(static_cast<int>(i)),
                         front_end.data_keys(), /*remote=*/nullptr);
  }
  ShareMasterKey(front_end, cluster);
  cluster->Start();
  for (LifecycleDriver& lifecycle : lifecycles) lifecycle.Start();
  front_end.Serve(&cluster->node(0));
  LogDevAddresses(flags, front_options, front_end);
  if (flags.temporary) StopAtEndOfInput();
  WaitForStop(
      Retirement(), [] {},
      [&] {
        ReloadAccessKeys(flags.access_keys, &front_end);
        ReloadMasterKeys(key_file, &cluster->node(0), &front_end);
        ShareMasterKey(front_end, cluster);
      });
  front_end.Stop(kCallGrace);
  for (LifecycleDriver& lifecycle : lifecycles) lifecycle.Stop();
  cluster->Stop();
  LogInfo("stopped");
  return absl::OkStatus();
}

}  // namespace trireme
