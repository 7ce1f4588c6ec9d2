// trireme cluster verify
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/cli/cluster/cluster_health.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/progress.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"

namespace trireme::cli {
namespace {

struct VerifyOptions {
  std::vector<uint32_t> groups;
  bool repair = false;
};

// What the cluster has told so far.
struct Verification {
  std::map<uint32_t, v1::GroupVerification> groups;  // By id.
  std::optional<v1::RepairOutcome> repair;

  bool all_same() const {
    return !groups.empty() &&
           std::all_of(groups.begin(), groups.end(), [](const auto& group) {
             return group.second.result() == v1::SAME;
           });
  }
};

std::string ResultText(const v1::GroupVerification& group) {
  switch (group.result()) {
    case v1::SAME:
      return "all replicas match";
    case v1::ONE_DIFFERS:
      return absl::StrCat("node ", group.differing_node(), " differs");
    case v1::ALL_DIFFER:
      return "all replicas differ";
    default:
      return absl::StrCat("not compared: ", group.reason());
  }
}

// "records of orders, shardId-000000000004"
std::string DifferenceText(const v1::StateDifference& difference) {
  std::string text = difference.part();
  if (difference.stream_id() != 0) {
    absl::StrAppend(&text, " of ",
                    difference.stream_name().empty()
                        ? absl::StrCat("stream ", difference.stream_id())
                        : difference.stream_name());
  }
  if (!difference.shard_id().empty()) {
    absl::StrAppend(&text, ", ", difference.shard_id());
  }
  return text;
}

void PrintDifferences(const v1::GroupVerification& group, Console& console) {
  if (group.differences().empty()) return;
  console.out
      << "\ngroup " << group.group_id() << ": "
      << (group.result() == v1::ONE_DIFFERS
              ? absl::StrCat("node ", group.differing_node(),
                             " differs from the others")
              : "all replicas differ, so there is no majority to repair from")
      << "\n";
  for (const v1::StateDifference& difference : group.differences()) {
    console.out << "  " << DifferenceText(difference) << "\n";
  }
  const uint64_t shown = static_cast<uint64_t>(group.differences_size());
  if (group.difference_count() > shown) {
    console.out << "  and " << FormatCount(group.difference_count() - shown)
                << " more\n";
  }
}

void PrintReplicas(const Verification& found, Console& console) {
  Table table({{"GROUP"},
               {"LOG INDEX", Align::kRight},
               {"RECORDS", Align::kRight},
               {"DATA", Align::kRight},
               {"RESULT"}});
  for (const auto& [id, group] : found.groups) {
    const bool compared = group.result() != v1::NOT_COMPARED;
    const auto known = [compared](const std::string& text) {
      return compared ? text : "-";
    };
    table.AddRow({GroupName(id), known(FormatCount(group.index())),
                  known(FormatCount(group.record_count())),
                  known(FormatBytes(group.byte_count())), ResultText(group)});
  }
  table.Print(console.out, console.out_is_terminal);
  for (const auto& [id, group] : found.groups) PrintDifferences(group, console);
  if (found.repair.has_value()) {
    console.out << "\nrepair: " << found.repair->message() << "\n";
  }
}

Json GroupJson(const v1::GroupVerification& group) {
  Json json{{"GroupId", group.group_id()},
            {"Result", v1::VerificationResult_Name(group.result())},
            {"Index", group.index()},
            {"RecordCount", group.record_count()},
            {"ByteCount", group.byte_count()}};
  if (group.differing_node() != 0) {
    json["DifferingNode"] = group.differing_node();
  }
  if (!group.reason().empty()) json["Reason"] = group.reason();
  json["DifferenceCount"] = group.difference_count();
  json["Differences"] = Json::array();
  for (const v1::StateDifference& difference : group.differences()) {
    json["Differences"].push_back({{"Part", difference.part()},
                                   {"StreamId", difference.stream_id()},
                                   {"StreamName", difference.stream_name()},
                                   {"ShardId", difference.shard_id()}});
  }
  return json;
}

void PrintJson(const Verification& found, Console& console) {
  Json json{{"Same", found.all_same()}};
  json["Groups"] = Json::array();
  for (const auto& [id, group] : found.groups) {
    json["Groups"].push_back(GroupJson(group));
  }
  if (found.repair.has_value()) {
    json["Repair"] = {{"NodeId", found.repair->node_id()},
                      {"Message", found.repair->message()}};
  }
  console.out << Dump(json, true) << "\n";
}

int Verify(Session& session, client::Client& client,
           const VerifyOptions& options) {
  v1::VerifyGroupsRequest request;
  request.mutable_group_ids()->Add(options.groups.begin(),
                                   options.groups.end());
  request.set_repair(options.repair);
  Verification found;
  Progress progress(session.console(), "comparing", 0);
  const absl::Status status =
      client.VerifyGroups(request, [&](const v1::VerifyGroupsResponse& news) {
        if (news.has_progress()) {
          const v1::VerifyProgress& now = news.progress();
          progress.Update(
              0, absl::StrCat("group ", now.group_id(), ", ",
                              now.groups_done() + 1, " of ", now.groups_total(),
                              ": ", FormatBytes(now.bytes_read()),
                              " read on each node"));
        } else if (news.has_group()) {
          found.groups[news.group().group_id()] = news.group();
        } else if (news.has_repair()) {
          found.repair = news.repair();
        }
      });
  progress.Finish();
  if (status.ok() || !found.groups.empty()) {
    if (session.json()) {
      PrintJson(found, session.console());
    } else {
      PrintReplicas(found, session.console());
    }
  }
  if (!status.ok()) return session.Fail(status);
  return found.all_same() ? kExitOk : kExitFailed;
}

}  // namespace

void AddVerifyCommand(CLI::App& app, Session& session) {
  CLI::App* verify = app.get_subcommand("cluster")->add_subcommand(
      "verify", "Check that all replicas hold the same data");
  verify->footer(R"(
The nodes compare checksums of their data at the same log index while the
cluster keeps serving. Each node reads all of its records once, at up to
100 MiB/s. The exit code is 0 if every replica was compared and they all match,
and 1 otherwise.

With --repair, a node that differs from the other two renames its store to
store.damaged and stops. When you restart it, it copies the data from them.

Examples:
  trireme cluster verify
  trireme cluster verify --group 0 --group 3
  trireme cluster verify --repair
  trireme cluster verify --output json | jq '.Groups[].Differences[]'
)");
  const auto options = std::make_shared<VerifyOptions>();
  CLI::Option* const group =
      verify
          ->add_option(
              "--group", options->groups,
              "Replication group to check. May be repeated [default: all]")
          ->type_name("NUMBER")
          ->check(InRange(0, UINT32_MAX))
          ->allow_extra_args(false);
  verify
      ->add_flag(
          "--repair", options->repair,
          "Rebuild a node from the others if it is the only one that differs")
      ->excludes(group);
  RunWithClient(*verify, session, options, Verify);
}

}  // namespace trireme::cli
