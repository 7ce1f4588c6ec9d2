#include "server/config/flags.h"

#include <CLI/CLI.hpp>

#include "absl/time/clock.h"
#include "server/api/resource_names.h"
#include "storage/text/time_text.h"

namespace trireme {
namespace {

void AddDevOptions(CLI::App& app, CLI::Option* dev, DaemonFlags* flags) {
  app.add_option("--data-dir", flags->data_dir, "Where --dev keeps its data")
      ->capture_default_str()
      ->check([](const std::string& directory) {
        return directory.empty() ? "names no directory" : "";
      })
      ->needs(dev);
  app.add_option("--listen", flags->listen, "HOST:PORT that --dev listens on")
      ->capture_default_str()
      ->needs(dev);
  app.add_option("--kinesis-listen", flags->kinesis_listen,
                 "HOST:PORT where --dev takes AWS clients (SDKs, CLI, KCL, "
                 "KPL); none: nowhere")
      ->capture_default_str()
      ->needs(dev);
  app.add_option("--operations-listen", flags->operations_listen,
                 "HOST:PORT where --dev has metrics and the console; none: "
                 "nowhere [default: 127.0.0.1:7480, if it is free]")
      ->needs(dev);
  app.add_option("--region", flags->region, "Region in the ARNs of --dev")
      ->capture_default_str()
      ->check([](const std::string& region) {
        return IsRegion(region) ? "" : "must be like eu-central-1";
      })
      ->needs(dev);
  app.add_option("--account", flags->account, "Account in the ARNs of --dev")
      ->capture_default_str()
      ->check([](const std::string& account) {
        return IsAccountId(account) ? "" : "must be 12 digits";
      })
      ->needs(dev);
  app.add_option("--access-keys", flags->access_keys,
                 "File of the access keys that AWS clients of --dev must sign "
                 "with, a line each: ID SECRET. Without it any will do")
      ->check(CLI::ExistingFile)
      ->needs(dev);
  app.add_option("--channels", flags->channels,
                 "Where --dev has the buckets of channels: a folder, or s3; "
                 "else in its data")
      ->needs(dev);
  app.add_option("--transformers", flags->transformers,
                 "Folder of programs that records of these channels may go "
                 "through")
      ->check(CLI::ExistingDirectory)
      ->needs(dev);
  app.add_option("--limits", flags->limits,
                 "Rates that --dev holds callers to: none or kinesis")
      ->capture_default_str()
      ->check(CLI::IsMember({"none", "kinesis"}))
      ->needs(dev);
}

void AddRecoveryOptions(CLI::App& app, CLI::Option* config,
                        DaemonFlags* flags) {
  const auto not_empty = [](const std::string& text) {
    return text.empty() ? "must not be empty" : "";
  };
  CLI::Option* const restore =
      app.add_option("--restore", flags->restore,
                     "Fill the empty data directory from this backup (a "
                     "directory or s3://BUCKET/PREFIX) before the node starts. "
                     "Use it on all three nodes of a new cluster")
          ->needs(config);
  CLI::Option* const run =
      app.add_option("--run", flags->restore_run,
                     "Restore this run of the backup instead of the newest")
          ->check(not_empty)
          ->needs(restore);
  app.add_option_function<std::string>(
         "--at",
         [flags](const std::string& text) {
           flags->restore_at = ParseTimeText(text, absl::Now());
           if (flags->restore_at.has_value()) return;
           throw CLI::ValidationError(
               "--at",
               "'" + text + "' is not a time, such as 2026-11-23T17:00:00Z");
         },
         "Restore the newest run that had begun by this time")
      ->needs(restore)
      ->excludes(run);
  app.add_option("--drill", flags->drill,
                 "Restore into this scratch directory, read every record, and "
                 "exit. It uses neither the data directory nor any port")
      ->check(CLI::ExistingDirectory)
      ->needs(restore);
  CLI::Option* const salvage =
      app.add_option(
             "--salvage", flags->salvage,
             "After the loss of two zones: write this stopped node's data "
             "to this place as a backup, retire the node, and exit")
          ->check(not_empty)
          ->needs(config)
          ->excludes(restore);
  app.add_option("--confirm", flags->confirm,
                 "The cluster's name, so that --salvage does not ask for it")
      ->needs(salvage);
}

}  // namespace

std::variant<DaemonFlags, int> ParseFlags(int argc, const char* const* argv,
                                          const std::string& version) {
  DaemonFlags flags;
  CLI::App app(
      "triremed: one node of a Trireme cluster, or a whole one on this "
      "machine.",
      "triremed");
  app.footer(
      "Examples:\n"
      "  triremed --dev                       a three-zone cluster, data in "
      "./trireme-dev\n"
      "  triremed --config zone-a.yaml        one node of a cluster");
  app.set_version_flag("--version", version);
  CLI::Option* const dev = app.add_flag(
      "--dev", flags.dev, "Run a real three-zone cluster in this process");
  CLI::Option* const config =
      app.add_option("--config", flags.config,
                     "Configuration file of this node (YAML)")
          ->check(CLI::ExistingFile)
          ->excludes(dev);
  AddDevOptions(app, dev, &flags);
  AddRecoveryOptions(app, config, &flags);
  app.add_flag("--insecure", flags.insecure,
               "Allow plaintext on an address other machines can reach");
  app.add_option("--log-level", flags.log_level,
                 "trace, debug, info, warn or error")
      ->check(CLI::IsMember({"trace", "debug", "info", "warn", "error"}));
  try {
    app.parse(argc, argv);
    if (!flags.dev && config->count() == 0) {
      throw CLI::RequiredError("--dev or --config");
    }
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  return flags;
}

}  // namespace trireme
