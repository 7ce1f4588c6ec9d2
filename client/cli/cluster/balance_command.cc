// trireme cluster balance | add-groups
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"

namespace trireme::cli {
namespace {

void PrintJson(const v1::BalanceGroupsResponse& balanced, bool dry_run,
               Console& console) {
  Json json{{"DryRun", dry_run}};
  json["Groups"] = Json::array();
  for (const v1::GroupLoad& group : balanced.groups()) {
    json["Groups"].push_back({{"GroupId", group.group_id()},
                              {"LoadBefore", group.load_before()},
                              {"LoadAfter", group.load_after()}});
  }
  json["MovedShards"] = Json::array();
  for (const v1::MovedShard& moved : balanced.moved_shards()) {
    json["MovedShards"].push_back({{"StreamName", moved.stream_name()},
                                   {"ShardId", moved.shard_id()},
                                   {"FromGroupId", moved.from_group_id()},
                                   {"ToGroupId", moved.to_group_id()},
                                   {"Load", moved.load()}});
  }
  console.out << Dump(json, true) << "\n";
}

std::string PerSecond(uint64_t load) {
  return absl::StrCat(FormatBytes(load), "/s");
}

void PrintText(const v1::BalanceGroupsResponse& balanced, bool dry_run,
               Console& console) {
  Table groups({{"GROUP", Align::kRight},
                {"LOAD BEFORE", Align::kRight},
                {"LOAD AFTER", Align::kRight}});
  for (const v1::GroupLoad& group : balanced.groups()) {
    groups.AddRow({absl::StrCat(group.group_id()),
                   PerSecond(group.load_before()),
                   PerSecond(group.load_after())});
  }
  groups.Print(console.out, console.out_is_terminal);
  console.out << "\n";
  if (balanced.moved_shards().empty()) {
    console.out << "no shards need to move\n";
    return;
  }
  Table moves({{"STREAM"},
               {"SHARD"},
               {"LOAD", Align::kRight},
               {"FROM GROUP", Align::kRight},
               {"TO GROUP", Align::kRight}});
  for (const v1::MovedShard& moved : balanced.moved_shards()) {
    moves.AddRow({moved.stream_name(), moved.shard_id(),
                  PerSecond(moved.load()), absl::StrCat(moved.from_group_id()),
                  absl::StrCat(moved.to_group_id())});
  }
  moves.Print(console.out, console.out_is_terminal);
  const auto count = static_cast<uint64_t>(balanced.moved_shards_size());
  console.out << "\n"
              << Counted(count, "shard") << (dry_run ? " would move" : " moved")
              << "\n";
}

absl::StatusOr<v1::ShardPlacement> ParseMove(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  v1::ShardPlacement placement;
  uint32_t group = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[2], &group)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--move must be STREAM:SHARD:GROUP, such as orders:0:3, not '", text,
        "'"));
  }
  placement.set_stream_name(parts[0]);
  placement.set_shard_id(parts[1]);
  placement.set_group_id(group);
  return placement;
}

int Balance(Session& session, client::Client& client, bool dry_run,
            const std::vector<std::string>& moves) {
  v1::BalanceGroupsRequest request;
  request.set_dry_run(dry_run);
  for (const std::string& move : moves) {
    const auto placement = ParseMove(move);
    if (!placement.ok()) return session.Fail(placement.status());
    *request.add_placements() = *placement;
  }
  const auto balanced = client.BalanceGroups(request);
  if (!balanced.ok()) return session.Fail(balanced.status());
  if (session.json()) {
    PrintJson(*balanced, dry_run, session.console());
  } else {
    PrintText(*balanced, dry_run, session.console());
  }
  return kExitOk;
}

int AddGroups(Session& session, client::Client& client, uint32_t count) {
  const auto groups = client.AddGroups(count);
  if (!groups.ok()) return session.Fail(groups.status());
  return Conclude(
      session, absl::OkStatus(), {{"GroupCount", *groups}},
      absl::StrCat("the cluster now has ", *groups,
                   " replication groups for shards; run `trireme cluster "
                   "balance` to move busy shards to the new ones"));
}

void AddGroupsCommand(CLI::App& cluster, Session& session) {
  CLI::App* const add = cluster.add_subcommand(
      "add-groups", "Add replication groups to spread busy shards over");
  add->footer(R"(
All nodes must be up. Replication groups cannot be removed later.

Examples:
  trireme cluster add-groups 8 && trireme cluster balance
)");
  const auto count = std::make_shared<uint32_t>(0);
  add->add_option("COUNT", *count, "Number of groups to add")->required();
  RunWithClient(*add, session, [=, &session](client::Client& client) {
    return AddGroups(session, client, *count);
  });
}

void AddBalanceCommand(CLI::App& cluster, Session& session) {
  CLI::App* const balance = cluster.add_subcommand(
      "balance", "Move busy shards to replication groups with less load");
  balance->footer(R"(
A moved shard writes its new records to the new group. Existing records are not
copied, and producers and consumers continue as before.

LOAD is the write rate over the last minute or less, in bytes per second. Each
record counts as 300 bytes more than its size.

Examples:
  trireme cluster balance --dry-run
  trireme cluster balance
  trireme cluster balance --move orders:0:3 --move orders:1:4
)");
  const auto dry_run = std::make_shared<bool>(false);
  const auto moves = std::make_shared<std::vector<std::string>>();
  balance->add_flag("--dry-run", *dry_run,
                    "Show the moves without making them");
  balance->add_option("--move", *moves,
                      "Move only this shard, regardless of load, given as "
                      "STREAM:SHARD:GROUP. May be repeated");
  RunWithClient(*balance, session, [=, &session](client::Client& client) {
    return Balance(session, client, *dry_run, *moves);
  });
}

}  // namespace

void AddBalanceCommands(CLI::App& app, Session& session) {
  CLI::App* const cluster = app.get_subcommand("cluster");
  AddBalanceCommand(*cluster, session);
  AddGroupsCommand(*cluster, session);
}

}  // namespace trireme::cli
