// trireme cert ca | node | client
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/status_macros.h"
#include "proto/common/crypto/certificates.h"
#include "proto/common/text/whole_file.h"
#include "storage/objects/private_file.h"

namespace trireme::cli {
namespace {

constexpr char kAuthorityFile[] = "ca";
constexpr mode_t kReadableByAll = 0644;
// A node is reached so from itself.
const std::vector<std::string> kLocalAddresses = {"localhost", "127.0.0.1",
                                                  "::1"};

struct CertOptions {
  std::string directory = "certs";
  std::string name;
  std::vector<std::string> addresses;
  int days = 365;
  int authority_days = 3650;
};

absl::Duration Days(int days) { return absl::Hours(24) * days; }

std::string PathIn(const CertOptions& options, const std::string& name,
                   const char* extension) {
  return absl::StrCat(options.directory, "/", name, extension);
}

absl::StatusOr<std::string> ReadAll(const std::string& path) {
  if (auto text = ReadWholeFile("", path); text.ok()) return text;
  return absl::NotFoundError(
      absl::StrCat("cannot read ", path,
                   "; create a certificate authority with `trireme cert ca`, "
                   "or give its directory with --dir"));
}

int Write(Session& session, const CertOptions& options, const std::string& name,
          const absl::StatusOr<CertifiedKey>& made, const std::string& told) {
  if (!made.ok()) return session.Fail(made.status());
  const std::string certificate = PathIn(options, name, ".crt");
  const std::string key = PathIn(options, name, ".key");
  absl::Status written = WritePrivateFile(key, made->key);
  if (written.ok()) {
    written = WritePrivateFile(certificate, made->certificate, kReadableByAll);
  }
  return Conclude(session, written,
                  {{"Certificate", certificate}, {"Key", key}},
                  absl::StrCat("wrote ", certificate, " and ", key, told));
}

int MakeOwnAuthority(Session& session, const CertOptions& options) {
  std::error_code ignored;
  std::filesystem::create_directories(options.directory, ignored);
  const std::string key = PathIn(options, kAuthorityFile, ".key");
  if (std::filesystem::exists(key, ignored)) {
    return session.Fail(absl::AlreadyExistsError(absl::StrCat(
        key,
        " already exists, and replacing it would invalidate every certificate "
        "that it has signed; choose another directory with --dir")));
  }
  return Write(session, options, kAuthorityFile,
               MakeAuthority(kOwnAuthorityName, Days(options.authority_days)),
               "; keep the key safe, and do not copy it to the nodes");
}

int Issue(Session& session, const CertOptions& options,
          const std::vector<std::string>& addresses, const std::string& told) {
  if (options.name == kAuthorityFile ||
      options.name.find('/') != std::string::npos) {
    return session.FailUsage(
        absl::StrCat("cannot name a certificate '", options.name,
                     "': the name must not be 'ca' or contain '/'"));
  }
  const std::string path = PathIn(options, options.name, ".crt");
  const auto before = ReadAll(path);
  if (before.ok() && NamesAddresses(*before) == addresses.empty()) {
    return session.Fail(absl::AlreadyExistsError(absl::StrCat(
        path, " already exists and is a ",
        addresses.empty() ? "node" : "client",
        " certificate; choose another name, or another directory with --dir")));
  }
  const auto certificate = ReadAll(PathIn(options, kAuthorityFile, ".crt"));
  if (!certificate.ok()) return session.Fail(certificate.status());
  const auto key = ReadAll(PathIn(options, kAuthorityFile, ".key"));
  if (!key.ok()) return session.Fail(key.status());
  return Write(session, options, options.name,
               MakeCertificate({*certificate, *key}, options.name, addresses,
                               Days(options.days)),
               told);
}

int IssueToNode(Session& session, const CertOptions& options) {
  std::vector<std::string> addresses = options.addresses;
  addresses.insert(addresses.end(), kLocalAddresses.begin(),
                   kLocalAddresses.end());
  return Issue(session, options, addresses,
               absl::StrCat(" for the node at ",
                            absl::StrJoin(options.addresses, ", ")));
}

int IssueToClient(Session& session, const CertOptions& options) {
  return Issue(session, options, {},
               absl::StrCat(" for the user ", options.name));
}

}  // namespace

void AddCertCommands(CLI::App& app, Session& session) {
  CLI::App* const cert = app.add_subcommand(
      "cert", "Create a certificate authority and TLS certificates");
  cert->require_subcommand(1);
  cert->footer(
      "\n"
      "Examples:\n"
      "  trireme cert ca\n"
      "  trireme cert node zone-a a.example.com 10.0.0.1\n"
      "  trireme cert client ann\n");
  const auto options = std::make_shared<CertOptions>();
  const auto add = [&, options](const char* name, const char* help,
                                const char* example,
                                int (*run)(Session&, const CertOptions&)) {
    CLI::App* const added = cert->add_subcommand(name, help);
    added->footer(
        absl::StrCat("\nExamples:\n  trireme cert ", name, example, "\n"));
    added->add_option(
        "--dir", options->directory,
        "Directory of the certificates and keys [default: certs]");
    RunWithoutClient(*added, session, options, run);
    return added;
  };
  const auto add_days = [](CLI::App* command, int& days) {
    command
        ->add_option(
            "--days", days,
            absl::StrCat("Validity period in days [default: ", days, "]"))
        ->check(InRange(1, 36'500));
  };
  add_days(add("ca",
               "Create the certificate authority (CA) that signs the other "
               "certificates",
               "", MakeOwnAuthority)
               ->alias("authority"),
           options->authority_days);
  CLI::App* const node = add("node", "Create or renew a node certificate",
                             " zone-a a.example.com 10.0.0.1", IssueToNode);
  node->add_option("NAME", options->name,
                   "Base name of the files NAME.crt and NAME.key")
      ->required();
  node->add_option(
          "ADDRESS", options->addresses,
          "Host names and IP addresses at which clients and other nodes reach "
          "the node. localhost, 127.0.0.1 and ::1 are always added")
      ->required();
  add_days(node, options->days);
  CLI::App* const client =
      add("client", "Create a client certificate that authenticates a user",
          " ann", IssueToClient);
  client->add_option("USER", options->name, "Name of the user in the cluster")
      ->required();
  add_days(client, options->days);
}

}  // namespace trireme::cli
