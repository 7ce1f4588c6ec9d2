#include "server/base/config/flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "proto/common/text/byte_size.h"
#include "proto/common/text/help_formatter.h"
#include "proto/common/text/time_text.h"
#include "server/base/api/resource_names.h"
#include "server/base/config/allowed_hosts.h"
#include "server/base/config/endpoint_url.h"
#include "server/base/config/machine_memory.h"
#include "server/base/config/user_path.h"
#include "server/base/limits/memory_shares.h"

namespace trireme {
namespace {

constexpr char kHelpFooter[] =
    R"(
A node reloads its key files on SIGHUP and shuts down gracefully on SIGTERM.
docs/reference/configuration.md describes every configuration key.

Examples:
  # Run a development cluster, with its data in ./trireme-dev
  triremed --dev

  # Check a configuration file, and then run the node
  triremed --config node.yaml --check-config
  triremed --config node.yaml

  # Test a backup without touching the cluster
  triremed --config node.yaml --restore /backups/prod --drill /var/tmp)";

// A shell does not expand the `~` of --data-dir=~/x, and systemd expands none.
CLI::Validator ExpandsPath(DaemonFlags* flags,
                           PathResolver resolve = ResolvePath) {
  const auto expand = [flags, resolve](std::string& text) -> std::string {
    const absl::StatusOr<UserPath> resolved = resolve(text);
    if (!resolved.ok()) return std::string(resolved.status().message());
    if (!resolved->warning.empty())
      flags->warnings.push_back(resolved->warning);
    text = resolved->path;
    return "";
  };
  return CLI::Validator(expand, /*validator_desc=*/"");
}

std::string CheckNotEmpty(const std::string& text) {
  return text.empty() ? "must not be empty" : "";
}

void AddDevOptions(CLI::App& app, CLI::Option* dev, DaemonFlags* flags) {
  const auto add = [&](const char* name, const char* argument,
                       std::string& value, const std::string& description) {
    return app.add_option(name, value, description)
        ->type_name(argument)
        ->capture_default_str()
        ->needs(dev);
  };
  add("--data-dir", "DIR", flags->data_dir, "Directory for the cluster's data")
      ->transform(ExpandsPath(flags, ResolveDataDirectory))
      ->check(CheckNotEmpty);
  add("--listen", "HOST:PORT", flags->listen, "Address of the gRPC API");
  add("--kinesis-listen", "HOST:PORT", flags->kinesis_listen,
      "Address of the endpoint for AWS clients (SDKs, CLI, KCL, KPL), or none "
      "to disable it");
  add("--operations-listen", "HOST:PORT", flags->operations_listen,
      "Address of the console and metrics, or none to disable them [default: "
      "127.0.0.1:7480, if that port is free]");
  add("--region", "REGION", flags->region, "AWS region in ARNs")
      ->check([](const std::string& region) {
        return IsRegion(region) ? ""
                                : "must be a region name, such as eu-central-1";
      });
  add("--account", "ID", flags->account, "AWS account ID in ARNs")
      ->check([](const std::string& account) {
        return IsAccountId(account) ? "" : "must be 12 digits";
      });
  add("--access-keys", "FILE", flags->access_keys,
      "File of access keys that AWS clients must sign with, one `ID SECRET` "
      "per line. Without it, any credentials are accepted")
      ->transform(ExpandsPath(flags))
      ->check(CLI::ExistingFile);
  add("--channels", "DIR|s3", flags->channels,
      "Where channels deliver: a directory with one subdirectory per bucket, "
      "or s3 [default: buckets in the data directory]")
      ->transform(ExpandsPath(flags));
  add("--transformers", "DIR", flags->transformers,
      "Directory of the programs that channels may use to transform records")
      ->transform(ExpandsPath(flags))
      ->check(CLI::ExistingDirectory);
  app.add_option("--http-endpoint", flags->http_endpoints,
                 "URL that Firehose delivery streams may send records to, with "
                 "the paths below it. Repeat it for more")
      ->type_name("URL")
      ->allow_extra_args(false)
      ->needs(dev)
      ->check([](const std::string& url) {
        return std::string(IsEndpointUrl(url) ? "" : kEndpointUrlRule);
      });
  add("--limits", "PROFILE", flags->limits,
      "Rate limits to enforce; kinesis throttles as Kinesis does")
      ->check(CLI::IsMember({"none", "kinesis"}));
}

void AddClientOptions(CLI::App& app, CLI::Option* dev, DaemonFlags* flags) {
  app.add_option("--allowed-host", flags->allowed_hosts,
                 "Further host name under which clients are served without "
                 "authentication, such as trireme.example.com or "
                 "*.example.com. Repeat it for more")
      ->type_name("NAME")
      ->allow_extra_args(false)
      ->needs(dev)
      ->check([](const std::string& host) {
        return std::string(IsHostPattern(host) ? "" : kHostPatternRule);
      });
  app.add_flag("--local-network-only", flags->local_network_only,
               "Accept connections only from the subnets of this machine's or "
               "container's own interfaces")
      ->needs(dev);
  app.add_flag("--temporary", flags->temporary,
               "For tests: start sooner, reserve no disk space, and stop when "
               "standard input ends")
      ->needs(dev);
}

void AddMemoryOption(CLI::App& app, CLI::Option* dev, DaemonFlags* flags) {
  static constexpr uint64_t kBytesMin = 3 * kMemoryBytesMin;
  flags->memory = std::max(DefaultMemoryBytes(), kBytesMin);
  app.add_option_function<std::string>(
         "--memory",
         [flags](const std::string& text) {
           flags->memory_is_default = false;
           flags->memory =
               ParseByteSizeOrPart(text, MachineMemoryBytes()).value_or(0);
           if (flags->memory >= kBytesMin) return;
           throw CLI::ValidationError(absl::StrCat(
               "--memory is '", text,
               "'; it must be a size like 4GiB or a percentage like 50%, and "
               "three nodes need at least ",
               ByteSizeText(kBytesMin)));
         },
         "Memory for the three nodes together, such as 4GiB or 50%, and at "
         "least 1.5GiB [default: a "
         "quarter of the machine, or half of the container if that is less]")
      ->type_name("SIZE")
      ->needs(dev);
}

void AddTierOptions(CLI::App& app, CLI::Option* dev, DaemonFlags* flags) {
  CLI::Option* const tier =
      app.add_option("--tier", flags->tier.location,
                     "Move old records to this directory, or to "
                     "s3://BUCKET/PREFIX")
          ->type_name("LOCATION")
          ->transform(ExpandsPath(flags))
          ->check([](const std::string& location) {
            return std::string(CheckTierLocation(location).message());
          })
          ->needs(dev);
  app.add_option_function<std::string>(
         "--local-retention",
         [flags](const std::string& text) {
           const auto period = ParseLocalRetention(text);
           if (!period.ok()) {
             throw CLI::ValidationError(
                 absl::StrCat("--local-retention ", period.status().message()));
           }
           flags->tier.local_retention = *period;
         },
         "Age at which records move to the tier [default: 24h]")
      ->type_name("DURATION")
      ->needs(tier);
}

void AddRecoveryOptions(CLI::App& app, CLI::Option* config, CLI::Option* check,
                        DaemonFlags* flags) {
  const auto add = [&](const char* name, const char* argument,
                       std::string& value, const std::string& description) {
    return app.add_option(name, value, description)->type_name(argument);
  };
  CLI::Option* const restore =
      add("--restore", "LOCATION", flags->restore,
          "Restore this backup (a directory or s3://BUCKET/PREFIX) into the "
          "empty data directory, and then start. Use it on all three nodes of "
          "a new cluster")
          ->transform(ExpandsPath(flags))
          ->check(CheckNotEmpty)
          ->needs(config)
          ->excludes(check);
  CLI::Option* const run = add("--run", "NAME", flags->restore_run,
                               "Backup run to restore [default: the newest]")
                               ->check(CheckNotEmpty)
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
         "Restore the newest run that started at or before this time, such as "
         "2026-11-23T17:00:00Z")
      ->type_name("TIME")
      ->needs(restore)
      ->excludes(run);
  add("--drill", "DIR", flags->drill,
      "Test the backup of --restore: restore it into this scratch directory, "
      "read every record, and exit. The data directory and the ports are not "
      "used")
      ->transform(ExpandsPath(flags))
      ->check(CLI::ExistingDirectory)
      ->needs(restore);
  CLI::Option* const salvage =
      add("--salvage", "LOCATION", flags->salvage,
          "After the loss of two zones, write this stopped node's data to this "
          "location as a backup, retire the node permanently, and exit")
          ->transform(ExpandsPath(flags))
          ->check(CheckNotEmpty)
          ->needs(config)
          ->excludes(restore)
          ->excludes(check);
  add("--confirm", "CLUSTER", flags->confirm,
      "The cluster's name, to confirm --salvage without a prompt")
      ->needs(salvage);
}

// Shows the whole command to a user who gave --check-config without --config.
CLI::ValidationError MissingConfigError(const CLI::App& app,
                                        const CLI::Option& check) {
  std::string file = "FILE";
  // The result is "true" unless the user wrote --check-config=FILE.
  if (check.results().front() != "true") file = check.results().front();
  const std::vector<std::string> extras = app.remaining();
  if (extras.size() == 1 && !absl::StartsWith(extras[0], "-")) file = extras[0];
  return CLI::ValidationError(
      absl::StrCat("--check-config requires --config; run `triremed --config ",
                   file, " --check-config`"));
}

}  // namespace

std::variant<DaemonFlags, int> ParseFlags(int argc, const char* const* argv,
                                          const std::string& version) {
  DaemonFlags flags;
  CLI::App app(
      "Run a node of a Trireme cluster, or a whole cluster for development",
      "triremed");
  app.footer(kHelpFooter);
  UseHelpFormatter(app);
  app.set_version_flag("--version", version)
      ->description("Print the version and exit");
  CLI::Option* const dev =
      app.add_flag("--dev", flags.dev,
                   "Run a three-node development cluster in this process");
  CLI::Option* const config =
      app.add_option("--config", flags.config,
                     "Run one node with this YAML configuration file")
          ->type_name("FILE")
          ->transform(ExpandsPath(&flags))
          ->check(CLI::ExistingFile)
          ->excludes(dev);
  CLI::Option* const check =
      app.add_flag("--check-config", flags.check_config,
                   "Check the file of --config and the certificates and keys "
                   "that it names, and exit. This changes nothing, so it is "
                   "safe while the node runs")
          ->needs(config);
  app.add_flag("--insecure", flags.insecure,
               "Allow plaintext and unauthenticated clients on addresses that "
               "other machines can reach");
  app.add_option("--log-level", flags.log_level,
                 "Lowest level to log [default: log_level of the "
                 "configuration, or info]")
      ->type_name("LEVEL")
      ->check(CLI::IsMember({"trace", "debug", "info", "warn", "error"}));
  AddDevOptions(app, dev, &flags);
  AddClientOptions(app, dev, &flags);
  AddMemoryOption(app, dev, &flags);
  AddTierOptions(app, dev, &flags);
  AddRecoveryOptions(app, config, check, &flags);
  try {
    app.parse(argc, argv);
    if (!flags.dev && config->count() == 0) {
      throw CLI::RequiredError("--dev or --config");
    }
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() != 0 && check->count() > 0 &&
        config->count() == 0) {
      app.exit(MissingConfigError(app, *check));
      return 2;
    }
    return app.exit(error) == 0 ? 0 : 2;
  }
  return flags;
}

}  // namespace trireme
