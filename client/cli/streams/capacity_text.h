// Modes, strategies and warm throughput on the command line: options that
// several commands have, and how they are shown.
#ifndef TRIREME_CLIENT_CLI_STREAMS_CAPACITY_TEXT_H_
#define TRIREME_CLIENT_CLI_STREAMS_CAPACITY_TEXT_H_

#include <CLI/CLI.hpp>
#include <string>

#include "client/cli/output/format.h"
#include "client/cli/session/commands.h"
#include "trireme/v1/settings.pb.h"

namespace trireme::cli {

inline CLI::Option* AddModeOption(CLI::App& app, std::string& mode,
                                  const std::string& help_suffix = "") {
  return app
      .add_option("--stream-mode", mode,
                  "Capacity mode. You set the shard count of a PROVISIONED "
                  "stream, and an ON_DEMAND stream scales with its load" +
                      help_suffix)
      ->check(CLI::IsMember({"PROVISIONED", "ON_DEMAND"}));
}
inline CLI::Option* AddDistributionOption(CLI::App& app, std::string& strategy,
                                          const std::string& help_suffix = "") {
  return app
      .add_option(
          "--record-distribution-strategy", strategy,
          "How records are assigned to shards. USER_PARTITION_KEY hashes the "
          "key. AUTO spreads records over all shards without ordering them by "
          "key, and needs an on-demand stream" +
              help_suffix)
      ->check(CLI::IsMember({"USER_PARTITION_KEY", "AUTO"}));
}
inline CLI::Option* AddWarmThroughputOption(CLI::App& app, int& mibps) {
  return app
      .add_option("--warm-throughput-mibps", mibps,
                  "Write throughput in MiB/s for which an on-demand stream "
                  "keeps enough shards open. It needs the commitment of "
                  "`trireme account update-account-settings`")
      ->check(InRange(0, 10'240));
}

// What the options above took, as the API has it.
inline v1::StreamMode ParseMode(const std::string& text) {
  return text == "ON_DEMAND" ? v1::ON_DEMAND : v1::PROVISIONED;
}
inline v1::RecordDistributionStrategy ParseDistribution(
    const std::string& text) {
  if (text.empty()) return v1::RECORD_DISTRIBUTION_STRATEGY_UNSPECIFIED;
  return text == "AUTO" ? v1::AUTO : v1::USER_PARTITION_KEY;
}

inline Json ModeJson(const v1::StreamModeDetails& details) {
  return {{"StreamMode", v1::StreamMode_Name(details.stream_mode())}};
}

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_STREAMS_CAPACITY_TEXT_H_
