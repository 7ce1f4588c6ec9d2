// trireme cluster status | rewrap-keys
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/cluster/cluster_health.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"

namespace trireme::cli {
namespace {

// "-" for the leader, which cannot lag; "?" when nobody knows.
std::string LagText(const v1::GetClusterStatusResponse& status,
                    const v1::GroupStatus& group,
                    const v1::ReplicaStatus& replica) {
  if (replica.node_id() == group.leader()) return "-";
  const auto lag = ReplicaLag(status, group, replica);
  return lag.has_value() ? absl::StrCat(*lag) : "?";
}

// By cell: what its groups have, and how far the slowest replica is behind.
void PrintCells(const v1::GetClusterStatusResponse& status, Console& console) {
  std::map<uint32_t, uint32_t> cells;  // Of nodes.
  for (const v1::NodeStatus& node : status.nodes())
    cells[node.node_id()] = node.cell();
  struct Groups {
    uint64_t count = 0;
    uint64_t led = 0;
    uint64_t lag = 0;
  };
  std::map<uint32_t, Groups> of_cells;
  for (const v1::GroupStatus& group : status.groups()) {
    // All nodes follow the meta group; the first cell has it.
    const uint32_t cell = group.group_id() == 0 || group.replicas().empty()
                              ? 1
                              : cells[group.replicas(0).node_id()];
    Groups& groups = of_cells[cell];
    ++groups.count;
    groups.led += group.leader() == 0 ? 0 : 1;
    for (const v1::ReplicaStatus& replica : group.replicas()) {
      groups.lag =
          std::max(groups.lag, ReplicaLag(status, group, replica).value_or(0));
    }
  }
  Table table({{"CELL", Align::kRight},
               {"GROUPS", Align::kRight},
               {"WITH LEADER", Align::kRight},
               {"OPEN SHARDS", Align::kRight},
               {"MAX LAG (entries)", Align::kRight},
               {"STATE"}});
  for (const v1::CellStatus& cell : status.cells()) {
    const Groups& groups = of_cells[cell.cell()];
    table.AddRow({absl::StrCat(cell.cell()), absl::StrCat(groups.count),
                  absl::StrCat(groups.led),
                  FormatCount(cell.open_shard_count()), FormatCount(groups.lag),
                  cell.leaving()   ? "moving data out"
                  : cell.drained() ? "drained"
                                   : "active"});
  }
  table.Print(console.out, console.out_is_terminal);
}

void PrintGroups(const v1::GetClusterStatusResponse& status, Console& console) {
  std::map<uint32_t, std::string> zones = LeaderZones(status);
  Table table({{"GROUP"},
               {"LEADER"},
               {"ZONE"},
               {"TERM", Align::kRight},
               {"COMMITTED", Align::kRight},
               {"LAG (entries by node)"}});
  std::vector<v1::GroupStatus> groups(status.groups().begin(),
                                      status.groups().end());
  std::stable_sort(
      groups.begin(), groups.end(),
      [](const auto& a, const auto& b) { return a.leader() < b.leader(); });
  for (const v1::GroupStatus& group : groups) {
    std::string lags;
    for (const v1::ReplicaStatus& replica : group.replicas()) {
      absl::StrAppend(&lags, lags.empty() ? "" : "  ", replica.node_id(), ": ",
                      LagText(status, group, replica),
                      replica.recovering() ? " recovering" : "");
    }
    const bool led = group.leader() != 0;
    table.AddRow({GroupName(group.group_id()),
                  led ? absl::StrCat("node ", group.leader()) : "none",
                  led ? zones[group.group_id()] : "-",
                  absl::StrCat(group.term()), FormatCount(group.commit_index()),
                  lags});
  }
  table.Print(console.out, console.out_is_terminal);
}

absl::Time ExpiryOf(const v1::CertificateStatus& certificate) {
  return absl::FromUnixMillis(certificate.expires_ms());
}

void PrintCertificates(const v1::GetClusterStatusResponse& status,
                       Console& console) {
  Table table({{"NODE", Align::kRight},
               {"CERTIFICATE"},
               {"EXPIRES (UTC)"},
               {"DAYS LEFT", Align::kRight}});
  bool has_any = false;
  for (const v1::NodeStatus& node : status.nodes()) {
    for (const v1::CertificateStatus& certificate : node.certificates()) {
      const absl::Duration left = ExpiryOf(certificate) - absl::Now();
      table.AddRow({absl::StrCat(node.node_id()), certificate.name(),
                    absl::FormatTime("%Y-%m-%d %H:%M", ExpiryOf(certificate),
                                     absl::UTCTimeZone()),
                    left < absl::ZeroDuration()
                        ? "expired"
                        : absl::StrCat(left / absl::Hours(24))});
      has_any = true;
    }
  }
  if (!has_any) return;
  console.out << "\n";
  table.Print(console.out, console.out_is_terminal);
}

Json CertificatesJson(const v1::NodeStatus& node) {
  Json json = Json::array();
  for (const v1::CertificateStatus& certificate : node.certificates()) {
    json.push_back({{"Name", certificate.name()},
                    {"Expires", absl::FormatTime("%Y-%m-%dT%H:%M:%SZ",
                                                 ExpiryOf(certificate),
                                                 absl::UTCTimeZone())}});
  }
  return json;
}

void PrintTier(const v1::GetClusterStatusResponse& status, Console& console) {
  Table table({{"NODE", Align::kRight},
               {"TIER OBJECTS", Align::kRight},
               {"TIER SIZE", Align::kRight},
               {"UPLOAD LAG", Align::kRight}});
  bool has_any = false;
  for (const v1::NodeStatus& node : status.nodes()) {
    if (!node.has_tier() || node.health() == v1::UNREACHABLE) continue;
    const v1::TierStatus& tier = node.tier();
    table.AddRow({absl::StrCat(node.node_id()),
                  FormatCount(tier.object_count()),
                  FormatBytes(tier.stored_bytes()),
                  tier.has_upload_lag_ms()
                      ? absl::StrCat(FormatCount(static_cast<uint64_t>(
                                         tier.upload_lag_ms() / 1000)),
                                     " s")
                      : "?"});
    has_any = true;
  }
  if (!has_any) return;
  console.out << "\n";
  table.Print(console.out, console.out_is_terminal);
}

Json TierJson(const v1::NodeStatus& node) {
  if (!node.has_tier()) return {};
  const v1::TierStatus& tier = node.tier();
  return {{"ObjectCount", tier.object_count()},
          {"StoredBytes", tier.stored_bytes()},
          {"UploadLagMillis",
           tier.has_upload_lag_ms() ? Json(tier.upload_lag_ms()) : Json()},
          {"Error", tier.error()},
          {"Unreadable", tier.unreadable()}};
}

Json NodeJson(const v1::NodeStatus& node) {
  return {{"NodeId", node.node_id()},
          {"Zone", node.zone()},
          {"Address", node.address()},
          {"Health", v1::NodeHealth_Name(node.health())},
          {"LastReportAgeMillis", node.last_report_age_ms()},
          {"UptimeMillis", node.uptime_ms()},
          {"DiskFreeBytes", node.disk_free_bytes()},
          {"DiskUsedBytes", node.disk_used_bytes()},
          {"DiskFull", node.disk_full()},
          {"GroupsLed", node.groups_led()},
          {"Drained", node.drained()},
          {"Cell", node.cell()},
          {"Version", node.version()},
          {"LockedSecretCount", node.locked_secret_count()},
          {"ClockOffsetMillis",
           node.has_clock_offset_ms() ? Json(node.clock_offset_ms()) : Json()},
          {"Certificates", CertificatesJson(node)},
          {"Tier", TierJson(node)}};
}

Json GroupJson(const v1::GetClusterStatusResponse& status,
               const v1::GroupStatus& group) {
  Json json{{"GroupId", group.group_id()},
            {"Leader", group.leader()},
            {"Term", group.term()},
            {"CommitIndex", group.commit_index()}};
  json["Replicas"] = Json::array();
  for (const v1::ReplicaStatus& replica : group.replicas()) {
    const auto lag = ReplicaLag(status, group, replica);
    json["Replicas"].push_back({{"NodeId", replica.node_id()},
                                {"MatchIndex", replica.match_index()},
                                {"Lag", lag.has_value() ? Json(*lag) : Json()},
                                {"Recovering", replica.recovering()}});
  }
  return json;
}

void PrintJson(const v1::GetClusterStatusResponse& status,
               const std::vector<std::string>& troubles,
               const std::vector<v1::Problem>& problems, Console& console) {
  Json json;
  json["Healthy"] = troubles.empty();
  json["Troubles"] = troubles;
  json["Problems"] = Json::array();
  for (const v1::Problem& problem : problems) {
    json["Problems"].push_back({{"Kind", problem.kind()},
                                {"Warning", problem.warning()},
                                {"NodeId", problem.node_id()},
                                {"Message", problem.message()},
                                {"Count", problem.count()}});
  }
  json["Nodes"] = Json::array();
  for (const auto& node : status.nodes()) {
    json["Nodes"].push_back(NodeJson(node));
  }
  json["Groups"] = Json::array();
  for (const auto& group : status.groups()) {
    json["Groups"].push_back(GroupJson(status, group));
  }
  json["Cells"] = Json::array();
  for (const v1::CellStatus& cell : status.cells()) {
    json["Cells"].push_back({{"Cell", cell.cell()},
                             {"Drained", cell.drained()},
                             {"OpenShardCount", cell.open_shard_count()},
                             {"ClosedLogCount", cell.closed_log_count()},
                             {"NeededUntilMillis", cell.closed_until_ms()}});
  }
  json["StreamCount"] = status.stream_count();
  json["OpenShardCount"] = status.open_shard_count();
  json["LetsStrangersIn"] = status.lets_strangers_in();
  if (status.has_last_backup()) {
    json["LastBackup"] = {
        {"Run", status.last_backup().run_name()},
        {"FinishedMillis", status.last_backup().finished_ms()}};
  }
  console.out << Dump(json, true) << "\n";
}

struct StatusOptions {
  bool check = false;
  bool wait = false;
  bool groups = false;
  HealthScope scope;
};

int Status(Session& session, const StatusOptions& options) {
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  const absl::Time started = absl::Now();
  const auto first_trouble = [&](const v1::GetClusterStatusResponse& now) {
    return FindUnhealthy(now, absl::Now() - started, options.scope);
  };
  const auto [status, missing] =
      options.wait ? AwaitCluster(session, **client, "waiting", first_trouble)
                   : AwaitedCluster{(*client)->GetClusterStatus(), ""};
  if (!status.ok()) return session.Fail(status.status());
  Console& console = session.console();
  const HealthScope scope =
      options.wait ? options.scope.Awaited() : options.scope;
  const std::vector<v1::Problem> problems = ProblemsOf(*status, scope);
  std::vector<std::string> troubles = ClusterTroubles(*status, scope);
  if (troubles.empty() && !missing.empty()) troubles.push_back(missing);
  if (session.json()) {
    PrintJson(*status, troubles, problems, console);
  } else {
    PrintNodes(*status, console);
    console.out << "\n";
    const bool has_cells = status->cells_size() > 1;
    if (has_cells) PrintCells(*status, console);
    if (has_cells && options.groups) console.out << "\n";
    if (!has_cells || options.groups) PrintGroups(*status, console);
    PrintTier(*status, console);
    PrintCertificates(*status, console);
    console.out << "\n"
                << Counted(status->stream_count(), "stream") << ", "
                << Counted(status->open_shard_count(), "open shard") << "\n";
    if (status->has_last_backup()) {
      console.out << "last backup: "
                  << TimeText(absl::FromUnixMillis(
                         status->last_backup().finished_ms()))
                  << "\n";
    }
    for (const v1::Problem& problem : problems) {
      if (problem.warning())
        console.out << "warning: " << problem.message() << "\n";
    }
    for (const v1::NodeStatus& node : status->nodes()) {
      if (!node.drained()) continue;
      console.out << "node " << node.node_id()
                  << " is drained and will not lead any group; to undo this, "
                     "run `trireme cluster drain "
                  << node.node_id() << " --undo`\n";
    }
    for (const v1::WaitingNodeStatus& waiting : status->waiting_nodes()) {
      console.out << "node " << waiting.node_id() << " in " << waiting.zone()
                  << " is waiting to join; `trireme cluster add-cell` adds "
                     "three waiting nodes, one per zone\n";
    }
    for (const std::string& trouble : troubles) {
      console.out << "problem: " << trouble << "\n";
    }
  }
  const bool must_be_healthy = options.check || options.wait;
  return must_be_healthy && !troubles.empty() ? kExitFailed : kExitOk;
}

}  // namespace

std::string GroupName(uint32_t group_id) {
  return group_id == 0 ? "0 (meta)" : absl::StrCat(group_id);
}

std::map<uint32_t, std::string> LeaderZones(
    const v1::GetClusterStatusResponse& status) {
  std::map<uint32_t, std::string> zones;
  for (const v1::GroupStatus& group : status.groups()) {
    for (const v1::NodeStatus& node : status.nodes()) {
      if (node.node_id() != group.leader()) continue;
      zones[group.group_id()] = node.zone();
    }
  }
  return zones;
}

void PrintNodes(const v1::GetClusterStatusResponse& status, Console& console) {
  Table table({{"CELL", Align::kRight},
               {"ZONE"},
               {"NODE", Align::kRight},
               {"ADDRESS"},
               {"HEALTH"},
               {"GROUPS LED", Align::kRight},
               {"UPTIME", Align::kRight},
               {"DISK USED", Align::kRight},
               {"DISK FREE", Align::kRight},
               {"VERSION"}});
  std::vector<v1::NodeStatus> nodes(status.nodes().begin(),
                                    status.nodes().end());
  std::stable_sort(
      nodes.begin(), nodes.end(), [](const auto& a, const auto& b) {
        return std::tuple(a.cell(), a.zone()) < std::tuple(b.cell(), b.zone());
      });
  for (const v1::NodeStatus& node : nodes) {
    const bool known = node.health() != v1::UNREACHABLE;
    const auto now = [&](std::string text) { return known ? text : "?"; };
    table.AddRow({node.cell() == 0 ? "-" : absl::StrCat(node.cell()),
                  node.zone(), absl::StrCat(node.node_id()), node.address(),
                  v1::NodeHealth_Name(node.health()),
                  absl::StrCat(node.groups_led()),
                  now(DurationText(absl::Milliseconds(node.uptime_ms()))),
                  now(FormatBytes(node.disk_used_bytes())),
                  now(FormatBytes(node.disk_free_bytes())), node.version()});
  }
  table.Print(console.out, console.out_is_terminal);
}

int RewrapKeys(Session& session, client::Client& client) {
  const auto rewrapped = client.RewrapDataKeys();
  if (!rewrapped.ok()) return session.Fail(rewrapped.status());
  const std::string& master_key = rewrapped->master_key_id();
  return Conclude(
      session, absl::OkStatus(),
      {{"RewrappedCount", rewrapped->rewrapped_count()},
       {"RewrappedSecretCount", rewrapped->rewrapped_secret_count()},
       {"MasterKeyId", master_key}},
      absl::StrCat(
          "rewrapped ", Counted(rewrapped->rewrapped_count(), "data key"),
          " and ",
          Counted(rewrapped->rewrapped_secret_count(), "access key secret"),
          "; ",
          master_key.empty()
              ? "no master key is configured, so they are stored unencrypted"
              : absl::StrCat("all are now encrypted with master key ",
                             master_key)));
}

void AddClusterCommands(CLI::App& app, Session& session) {
  CLI::App* cluster =
      app.add_subcommand("cluster", "Inspect, scale and maintain the cluster");
  cluster->require_subcommand(1);
  cluster->footer(
      "\nExamples:\n  trireme cluster status\n  trireme cluster verify\n");
  CLI::App* status = cluster->add_subcommand(
      "status", "Show the health of the nodes and replication groups");
  status->footer(R"(
The cluster is healthy when all of these hold. Each one that does not is
printed on a line that starts with "problem:".
  - Every node is up, can reach the others, and has enough free disk space.
  - No node has an expired certificate or lacks the master key of an access key.
  - No data key is stored in plaintext. --wait and --self ignore this.
  - Every replication group has a leader.
  - No disk hangs, no store is corrupt, and no clock is off.
  - Every replica is up to date, and none lags by more than --max-lag.

Lines that start with "warning:" report what else needs attention, such as a
queue without workers. They do not change the exit code.

Without --check or --wait, the exit code is 0 whenever a node responds.
--wait also waits for a new report from every node, which takes up to a second.

Examples:
  trireme cluster status
  trireme cluster status --check --timeout 2s && echo healthy
  triremed --dev & trireme cluster status --wait
  trireme cluster status --output json | jq '.Nodes[].Health'
)");
  const auto options = std::make_shared<StatusOptions>();
  status->add_flag("--check", options->check,
                   "Exit with 1 unless the cluster is healthy");
  status->add_flag("--wait", options->wait,
                   "Wait until the cluster is healthy, and exit with 1 if it "
                   "is not within --timeout");
  status->add_flag("--self", options->scope.only_answering,
                   "Check only the responding node, and that every group has a "
                   "leader. Use it for a container's health check");
  status->add_flag(
      "--groups", options->groups,
      "List every replication group, even if the cluster has several cells");
  status->add_option(
      "--max-lag", options->scope.lag_max,
      absl::StrCat("Log entries by which a healthy replica may lag [default: ",
                   options->scope.lag_max, "]"));
  RunWithoutClient(*status, session, options, Status);
  CLI::App* const rewrap =
      cluster->add_subcommand("rewrap-keys",
                              "Re-encrypt data keys and access key secrets "
                              "with the current master key");
  rewrap->footer(R"(
Run it after you have made a new key the first line of `master_keys`, and before
you remove the old key. Backups may still need the old key, which
`trireme backup verify` shows.

Examples:
  trireme cluster rewrap-keys
)");
  RunWithClient(*rewrap, session, [&session](client::Client& client) {
    return RewrapKeys(session, client);
  });
}

}  // namespace trireme::cli
