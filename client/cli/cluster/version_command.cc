// `trireme version`: the version of this program, and those of the nodes.
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/session/commands.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

absl::StatusOr<v1::GetClusterStatusResponse> FetchNodeVersions(
    Session& session) {
  CLIENT_ASSIGN_OR_RETURN(client::Client* const client, session.client());
  return client->GetClusterStatus();
}

int PrintVersions(Session& session, bool with_nodes) {
  Json versions{{"Version", TRIREME_VERSION}};
  std::string text = "trireme " TRIREME_VERSION "\n";
  if (with_nodes) {
    const auto status = FetchNodeVersions(session);
    if (!status.ok()) return session.Fail(status.status());
    versions["Nodes"] = Json::array();
    for (const v1::NodeStatus& node : status->nodes()) {
      const bool is_known = !node.version().empty();
      versions["Nodes"].push_back(
          {{"NodeId", node.node_id()},
           {"Version", is_known ? Json(node.version()) : Json()}});
      absl::StrAppend(&text, "node ", node.node_id(), ": ",
                      is_known ? node.version() : "unknown", "\n");
    }
  }
  session.console().out << (session.json() ? Dump(versions, true) + "\n"
                                           : text);
  return kExitOk;
}

}  // namespace

void AddVersionCommand(CLI::App& app, Session& session) {
  CLI::App* const command = app.add_subcommand("version", "Print the version");
  command->footer(R"(
Examples:
  trireme version
  trireme version --nodes
)");
  const auto with_nodes = std::make_shared<bool>(false);
  command->add_flag(
      "--nodes", *with_nodes,
      "Also connect to the cluster and print each node's version");
  command->callback([&session, with_nodes] {
    session.command = [&session, with_nodes] {
      return PrintVersions(session, *with_nodes);
    };
  });
}

}  // namespace trireme::cli
