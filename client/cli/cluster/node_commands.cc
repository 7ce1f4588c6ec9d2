// trireme cluster drain | replace | finalize-upgrade
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/cluster/cell_drain.h"
#include "client/cli/cluster/cluster_health.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"

namespace trireme::cli {
namespace {

// What keeps a drained node from being stopped; empty: nothing does.
std::string WhyToStay(const v1::GetClusterStatusResponse& status,
                      uint32_t node_id, absl::Duration waited) {
  const auto led = std::count_if(
      status.groups().begin(), status.groups().end(),
      [node_id](const auto& group) { return group.leader() == node_id; });
  if (led > 0) {
    return absl::StrCat("it still leads ", Counted(uint64_t(led), "group"));
  }
  return FindUnhealthy(status, waited);
}

int Drain(Session& session, client::Client& client, uint32_t node_id) {
  const absl::Status drained = client.DrainNode(node_id, /*undo=*/false);
  if (!drained.ok()) return session.Fail(drained);
  const AwaitedCluster cluster =
      AwaitCluster(session, client, "draining",
                   [node_id, started = absl::Now()](
                       const v1::GetClusterStatusResponse& status) {
                     return WhyToStay(status, node_id, absl::Now() - started);
                   });
  if (!cluster.missing.empty()) {
    return session.Fail(absl::FailedPreconditionError(
        absl::StrCat("node ", node_id,
                     " is marked as drained, but is not safe to stop yet: ",
                     cluster.missing)));
  }
  return Conclude(session, absl::OkStatus(),
                  {{"NodeId", node_id}, {"Drained", true}},
                  absl::StrCat("node ", node_id,
                               " is drained and safe to stop: it leads no "
                               "groups, and the cluster is healthy"));
}

void AddDrainCommand(CLI::App& cluster, Session& session) {
  CLI::App* const drain = cluster.add_subcommand(
      "drain", "Move leadership off a node, or shards off a cell");
  drain->footer(R"(
For a node, the command waits up to --timeout until the node leads no groups and
the cluster is healthy. It exits with 1 if the node is not safe to stop by then.
A drained node still replicates and serves clients, but leads no groups until
you run the command with --undo.

For a cell, it waits until the open shards have moved to other cells. Existing
records stay in the cell until they expire. After that, remove the cell with
`trireme cluster remove-cell`.

Examples:
  trireme cluster drain 2 --timeout 1m
  trireme cluster drain 2 --undo
  trireme cluster drain --cell 2 --timeout 10m
)");
  const auto node = std::make_shared<uint32_t>(0);
  const auto cell = std::make_shared<uint32_t>(0);
  const auto undo = std::make_shared<bool>(false);
  CLI::Option_group* const what = drain->add_option_group("Target");
  what->add_option("NODE", *node, "ID of the node")->check(InRange(1, 65'535));
  what->add_option("--cell", *cell,
                   "Number of the cell to drain instead of a node")
      ->check(InRange(1, 1'000));
  what->require_option(1);
  drain->add_flag("--undo", *undo,
                  "Let the node lead groups, or the cell get shards, again");
  RunWithClient(*drain, session, [=, &session](client::Client& client) {
    if (*cell != 0 && !*undo) return DrainCell(session, client, *cell);
    if (*cell != 0) {
      return Conclude(
          session, client.DrainCell(*cell, /*undo=*/true),
          {{"Cell", *cell}, {"Drained", false}},
          absl::StrCat("cell ", *cell,
                       " is no longer drained and can get shards again"));
    }
    if (!*undo) return Drain(session, client, *node);
    return Conclude(
        session, client.DrainNode(*node, /*undo=*/true),
        {{"NodeId", *node}, {"Drained", false}},
        absl::StrCat("node ", *node,
                     " is no longer drained and can lead groups again"));
  });
}

void AddReplaceCommand(CLI::App& cluster, Session& session) {
  CLI::App* const replace = cluster.add_subcommand(
      "replace", "Replace a node's machine, or change its peer address");
  replace->footer(R"(
The old node must be stopped or lost. Start the new machine with the same node
ID and an empty data directory, before or after you run this command. It then
copies its data from the other nodes.

Examples:
  trireme cluster replace 2 --address node-d:7425
  trireme cluster status --wait --timeout 10m
)");
  const auto node = std::make_shared<uint32_t>(0);
  const auto address = std::make_shared<std::string>();
  replace->add_option("NODE", *node, "ID of the node")->required();
  replace
      ->add_option(
          "--address", *address,
          "New peer address (HOST:PORT) at which the other nodes reach it")
      ->required();
  RunWithClient(*replace, session, [=, &session](client::Client& client) {
    return Conclude(session, client.ReplaceNode(*node, *address),
                    {{"NodeId", *node}, {"PeerAddress", *address}},
                    absl::StrCat("the other nodes now connect to node ", *node,
                                 " at ", *address));
  });
}

void AddFinalizeCommand(CLI::App& cluster, Session& session) {
  CLI::App* const finalize = cluster.add_subcommand(
      "finalize-upgrade",
      "Enable the new release's features once every node runs it");
  finalize->footer(R"(
The cluster does this automatically within seconds after the last node is
upgraded. The command fails, and names the node, if a node still runs an older
release or has not responded.

Examples:
  trireme cluster finalize-upgrade
)");
  RunWithClient(*finalize, session, [&session](client::Client& client) {
    return Conclude(session, client.FinalizeUpgrade(), {{"Finalized", true}},
                    "the upgrade is finalized: all nodes run this release, and "
                    "its features are enabled");
  });
}

}  // namespace

void AddNodeCommands(CLI::App& app, Session& session) {
  CLI::App* const cluster = app.get_subcommand("cluster");
  AddDrainCommand(*cluster, session);
  AddReplaceCommand(*cluster, session);
  AddFinalizeCommand(*cluster, session);
}

}  // namespace trireme::cli
