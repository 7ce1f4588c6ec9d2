// trireme context save | list | use | delete; trireme login
#include <termios.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/contexts.h"
#include "client/cli/session/line_source.h"
#include "proto/common/text/line_reader.h"

namespace trireme::cli {
namespace {

constexpr char kDefaultContext[] = "default";

// Nothing that is typed is shown, while it lives.
class HiddenTyping {
 public:
  HiddenTyping() : is_terminal_(tcgetattr(STDIN_FILENO, &before_) == 0) {
    if (!is_terminal_) return;
    termios hidden = before_;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
  }
  ~HiddenTyping() {
    if (is_terminal_) tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
  }

 private:
  termios before_ = {};
  const bool is_terminal_;
};

std::string Ask(Console& console, LineReader& lines,
                const std::string& question) {
  if (console.err_is_terminal) console.err << question << std::flush;
  absl::string_view line;
  return lines.Next(&line) ? std::string(absl::StripAsciiWhitespace(line)) : "";
}

absl::Status NoSuchContext(const Contexts& contexts, const std::string& name) {
  std::string known =
      absl::StrJoin(contexts.all, ", ", [](std::string* out, const auto& one) {
        absl::StrAppend(out, one.first);
      });
  return absl::NotFoundError(absl::StrCat(
      "context '", name, "' does not exist",
      known.empty() ? "; create it with `trireme context save`"
                    : absl::StrCat("; the saved contexts are ", known)));
}

// The value of a line as `trireme key create` prints it, or the line itself.
std::string ValueOf(absl::string_view line, absl::string_view variable) {
  absl::string_view value = line;
  absl::ConsumePrefix(&value, "export ");
  return std::string(absl::ConsumePrefix(&value, variable) ? value : line);
}

// Asks for an id and a secret; takes the file that `trireme key create` or
// `trireme key generate` has made, too.
client::AccessKey AskForKey(Console& console) {
  uint64_t bytes_read = 0;
  // An empty answer ends the input, or the reader would wait for another line.
  LineReader lines(
      [source = LineSource(console.in, &bytes_read)]() mutable {
        const absl::string_view piece = source();
        return piece == "\n" ? "" : piece;
      },
      /*line_bytes_max=*/64 << 10);
  const std::string first = Ask(console, lines, "Access key ID: ");
  const std::pair<std::string, std::string> both =
      absl::StrSplit(first, absl::MaxSplits(' ', 1));
  if (!both.second.empty() && both.first != "export") {
    return {both.first, std::string(absl::StripAsciiWhitespace(both.second))};
  }
  const HiddenTyping hidden;
  const std::string second = Ask(console, lines, "Secret access key: ");
  return {ValueOf(first, "AWS_ACCESS_KEY_ID="),
          ValueOf(second, "AWS_SECRET_ACCESS_KEY=")};
}

// The files are to be found from every folder.
std::optional<client::TlsOptions> Located(
    std::optional<client::TlsOptions> tls) {
  if (!tls.has_value()) return tls;
  for (std::string* const path : {&tls->ca, &tls->certificate, &tls->key}) {
    if (!path->empty()) *path = std::filesystem::absolute(*path).string();
  }
  return tls;
}

int SaveContext(Session& session, const std::string& name) {
  const std::string path = Contexts::DefaultPath();
  absl::StatusOr<Contexts> contexts = Contexts::Load(path);
  if (!contexts.ok()) return session.Fail(contexts.status());
  ClusterContext& context = contexts->all[name];
  if (!session.endpoints.empty()) context.endpoints = session.endpoints;
  // Options replace all saved files, so that a certificate can be removed.
  const client::TlsOptions& given = session.tls_files;
  if (!given.ca.empty() || !given.certificate.empty() || !given.key.empty())
    context.tls.reset();
  const auto tls = session.FindTls(context.tls);
  if (!tls.ok()) return session.Fail(tls.status());
  context.tls = Located(*tls);
  if (context.endpoints.empty()) {
    return session.FailUsage("a new context needs --endpoint HOST:PORT");
  }
  contexts->selected = name;
  return Conclude(session, contexts->Save(path),
                  {{"Context", name}, {"Endpoints", context.endpoints}},
                  absl::StrCat("saved and selected context ", name));
}

int ListContexts(Session& session) {
  const absl::StatusOr<Contexts> contexts =
      Contexts::Load(Contexts::DefaultPath());
  if (!contexts.ok()) return session.Fail(contexts.status());
  Json json{{"Contexts", Json::array()}};
  Table table({{"CONTEXT"}, {"SELECTED"}, {"ENDPOINTS"}, {"ACCESS KEY"}});
  for (const auto& [name, context] : contexts->all) {
    const bool selected = name == contexts->selected;
    const std::string key =
        context.access_key.has_value() ? context.access_key->id : "";
    json["Contexts"].push_back({{"Name", name},
                                {"Selected", selected},
                                {"Endpoints", context.endpoints},
                                {"AccessKeyId", key}});
    table.AddRow({name, selected ? "yes" : "",
                  absl::StrJoin(context.endpoints, ","), key});
  }
  if (session.json()) return ShowJson(session, json);
  return ShowTable(session, table);
}

int SelectContext(Session& session, const std::string& name) {
  const std::string path = Contexts::DefaultPath();
  absl::StatusOr<Contexts> contexts = Contexts::Load(path);
  if (!contexts.ok()) return session.Fail(contexts.status());
  if (!contexts->all.contains(name)) {
    return session.Fail(NoSuchContext(*contexts, name));
  }
  contexts->selected = name;
  return Conclude(session, contexts->Save(path), {{"Context", name}},
                  absl::StrCat("selected context ", name));
}

int DeleteContext(Session& session, const std::string& name) {
  const std::string path = Contexts::DefaultPath();
  absl::StatusOr<Contexts> contexts = Contexts::Load(path);
  if (!contexts.ok()) return session.Fail(contexts.status());
  if (contexts->all.erase(name) == 0) {
    return session.Fail(NoSuchContext(*contexts, name));
  }
  if (contexts->selected == name) contexts->selected.clear();
  return Conclude(session, contexts->Save(path), {{"Context", name}},
                  absl::StrCat("deleted context ", name));
}

int Login(Session& session) {
  Console& console = session.console();
  const client::AccessKey key = AskForKey(console);
  if (console.err_is_terminal) console.err << "\n";
  if (key.id.empty() || key.secret.empty()) {
    return session.FailUsage(
        "cannot log in: expected two lines of input, the access key ID and the "
        "secret");
  }
  session.access_key = key;
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  const auto identity = (*client)->GetCallerIdentity();
  if (!identity.ok()) return session.Fail(identity.status());
  if (identity->access_key_id() != key.id) {
    return session.Fail(absl::UnauthenticatedError(absl::StrCat(
        "cannot log in: the cluster does not recognize access key ", key.id)));
  }
  const std::string path = Contexts::DefaultPath();
  absl::StatusOr<Contexts> contexts = Contexts::Load(path);
  if (!contexts.ok()) return session.Fail(contexts.status());
  std::string name = session.context;
  if (name.empty() && session.endpoints.empty()) name = contexts->selected;
  if (name.empty()) name = kDefaultContext;
  ClusterContext& context = contexts->all[name];
  context.endpoints = session.EndpointsInUse();
  context.tls = Located(session.tls_in_use());
  context.access_key = key;
  contexts->selected = name;
  return Conclude(
      session, contexts->Save(path),
      {{"Context", name}, {"Arn", identity->arn()}},
      absl::StrCat("logged in as ", identity->arn(), " in context ", name));
}

int WhoAmI(Session& session, client::Client& client) {
  const auto identity = client.GetCallerIdentity();
  const std::string arn = identity.ok() ? identity->arn() : "";
  return Conclude(session, identity.status(),
                  {{"Arn", arn},
                   {"AccessKeyId",
                    identity.ok() ? identity->access_key_id() : std::string()}},
                  arn.empty() ? "anonymous (authentication is disabled)" : arn);
}

}  // namespace

void AddContextCommands(CLI::App& app, Session& session) {
  CLI::App* const context = app.add_subcommand(
      "context", "Manage contexts, which are saved connection settings");
  context->require_subcommand(1);
  context->footer(R"(
A context holds a cluster's endpoints, TLS files and access key. Contexts are
stored in ~/.config/trireme/contexts.json, or in the file $TRIREME_CONTEXTS.

Examples:
  trireme context save prod --endpoint https://a:7420 --tls-ca ca.crt
  trireme --context prod stream list
)");
  const auto name = std::make_shared<std::string>();
  const auto add = [&, name](const char* command, const char* help,
                             const char* example, auto run) {
    CLI::App* const added = context->add_subcommand(command, help);
    added->footer(absl::StrCat("\nExamples:\n  trireme context ", command, " ",
                               example, "\n"));
    added->add_option("NAME", *name, "Name of the context")->required();
    RunWithoutClient(*added, session, name, run);
    return added;
  };
  add("save", "Save --endpoint and the TLS options as a context, and select it",
      "prod --endpoint https://a:7420 --tls-ca ca.crt", SaveContext);
  add("use", "Select the context that commands use by default", "prod",
      SelectContext)
      ->alias("select");
  add("delete", "Delete a context and the access key saved in it", "prod",
      DeleteContext);
  CLI::App* const list = context->add_subcommand("list", "List the contexts");
  list->footer("\nExamples:\n  trireme context list\n");
  list->callback([&session] {
    session.command = [&session] { return ListContexts(session); };
  });

  CLI::App* const login = app.add_subcommand(
      "login", "Verify an access key and save it in a context");
  login->footer(R"(
The command prompts for the access key ID and the secret, or reads them from
standard input. It also accepts the output of `trireme key create` and
`trireme key generate`.

Examples:
  trireme login
  trireme --context prod login < admin-key
)");
  login->callback(
      [&session] { session.command = [&session] { return Login(session); }; });
  CLI::App* const who =
      app.add_subcommand("whoami", "Show the identity that the cluster sees");
  who->footer("\nExamples:\n  trireme whoami\n");
  RunWithClient(*who, session, [&session](client::Client& client) {
    return WhoAmI(session, client);
  });
}

}  // namespace trireme::cli
