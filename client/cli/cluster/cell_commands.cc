// trireme cluster add-cell | drain --cell | remove-cell
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/cluster/cell_drain.h"
#include "client/cli/cluster/cluster_health.h"
#include "client/cli/output/progress.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"

namespace trireme::cli {
namespace {

int AddCell(Session& session, client::Client& client, uint32_t groups) {
  const auto count = client.AddCell(groups);
  if (!count.ok()) return session.Fail(count.status());
  return Conclude(
      session, absl::OkStatus(), {{"GroupCount", *count}},
      absl::StrCat("added a cell of three nodes; the cluster now has ", *count,
                   " replication groups for shards\n"
                   "run `trireme cluster status --wait` to wait for them, and "
                   "then `trireme cluster balance` to move busy shards there"));
}

void AddCellCommand(CLI::App& cluster, Session& session) {
  CLI::App* const add = cluster.add_subcommand(
      "add-cell", "Add a cell of three new nodes to the cluster");
  add->footer(R"(
First start three new nodes, one in each zone, with the peer address of any
existing node as `join` in their configuration. The new cell gets replication
groups of its own. New shards are placed there, and no records are copied.

Examples:
  trireme cluster add-cell && trireme cluster status --wait
)");
  const auto groups = std::make_shared<uint32_t>(8);
  add->add_option(
      "--groups", *groups,
      absl::StrCat("Number of replication groups in the new cell [default: ",
                   *groups, "]"));
  RunWithClient(*add, session, [=, &session](client::Client& client) {
    return AddCell(session, client, *groups);
  });
}

// Until the first cell has all; how many groups it does not have in time.
absl::StatusOr<uint32_t> HandOver(Session& session, client::Client& client,
                                  uint32_t cell) {
  constexpr absl::Duration kPause = absl::Milliseconds(500);
  const absl::Time deadline = absl::Now() + session.timeout;
  Progress progress(session.console(), "moving", 0);
  while (true) {
    absl::StatusOr<uint32_t> left = client.HandOverCell(cell);
    if (!left.ok() || *left == 0 || absl::Now() + kPause >= deadline)
      return left;
    progress.Update(
        0, absl::StrCat(Counted(*left, "replication group"), " left to move"));
    if (!session.interrupt().WaitFor(kPause)) return left;
  }
}

int RemoveCell(Session& session, client::Client& client, uint32_t cell,
               bool moves_data) {
  absl::Status removed;
  if (moves_data) {
    const absl::StatusOr<uint32_t> left = HandOver(session, client, cell);
    removed = left.status();
    if (left.ok() && *left > 0) {
      removed = absl::DeadlineExceededError(absl::StrCat(
          "cell ", cell, " still has ", Counted(*left, "replication group"),
          " to move; the move continues, so run the same command again to "
          "finish"));
    }
  } else {
    removed = client.RemoveCell(cell);
  }
  return Conclude(
      session, removed, {{"Cell", cell}, {"Removed", true}},
      absl::StrCat("removed cell ", cell, "; you can stop its nodes"));
}

void AddRemoveCellCommand(CLI::App& cluster, Session& session) {
  CLI::App* const remove =
      cluster.add_subcommand("remove-cell", "Remove a cell from the cluster");
  remove->footer(R"(
The command fails while the cell has open shards or unexpired records. Run
`trireme cluster drain --cell` first, which prints when the last record expires.
To avoid the wait, use --move-data: the first cell then takes over all of the
cell's data while the cluster keeps serving. The first cell cannot be removed.

Examples:
  trireme cluster remove-cell 2
  trireme cluster remove-cell 2 --move-data --timeout 1h
)");
  const auto cell = std::make_shared<uint32_t>(0);
  const auto moves_data = std::make_shared<bool>(false);
  remove->add_option("CELL", *cell, "Number of the cell")->required();
  remove->add_flag("--move-data", *moves_data,
                   "Move the cell's shards and records to the first cell");
  RunWithClient(*remove, session, [=, &session](client::Client& client) {
    return RemoveCell(session, client, *cell, *moves_data);
  });
}

v1::CellStatus FindCell(const v1::GetClusterStatusResponse& status,
                        uint32_t cell) {
  for (const v1::CellStatus& one : status.cells()) {
    if (one.cell() == cell) return one;
  }
  return {};
}

}  // namespace

int DrainCell(Session& session, client::Client& client, uint32_t cell) {
  const absl::Status drained = client.DrainCell(cell, /*undo=*/false);
  if (!drained.ok()) return session.Fail(drained);
  const AwaitedCluster cluster = AwaitCluster(
      session, client, "draining",
      [&](const v1::GetClusterStatusResponse& status) -> std::string {
        const uint32_t shards = FindCell(status, cell).open_shard_count();
        if (shards == 0) return "";
        const auto moved = client.BalanceGroups(v1::BalanceGroupsRequest());
        if (!moved.ok()) return std::string(moved.status().message());
        return absl::StrCat(Counted(shards, "shard"), " left to move");
      });
  if (!cluster.missing.empty()) {
    return session.Fail(absl::FailedPreconditionError(absl::StrCat(
        "cell ", cell, " gets no new shards, but is not fully drained yet: ",
        cluster.missing)));
  }
  const int64_t until_ms = FindCell(*cluster.status, cell).closed_until_ms();
  return Conclude(
      session, absl::OkStatus(),
      {{"Cell", cell}, {"Drained", true}, {"NeededUntilMillis", until_ms}},
      until_ms == 0
          ? absl::StrCat("cell ", cell,
                         " is drained and holds no records; remove it with "
                         "`trireme cluster remove-cell ",
                         cell, "`")
          : absl::StrCat(
                "cell ", cell, " is drained, but holds records until ",
                TimeText(absl::FromUnixMillis(until_ms)),
                "; after that, remove it with `trireme cluster remove-cell ",
                cell, "`"));
}

void AddCellCommands(CLI::App& app, Session& session) {
  CLI::App* const cluster = app.get_subcommand("cluster");
  AddCellCommand(*cluster, session);
  AddRemoveCellCommand(*cluster, session);
}

}  // namespace trireme::cli
