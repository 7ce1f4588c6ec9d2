// The command line of triremed.
#ifndef TRIREME_SERVER_BASE_CONFIG_FLAGS_H_
#define TRIREME_SERVER_BASE_CONFIG_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "server/base/config/tier_config.h"

namespace trireme {

struct DaemonFlags {
  bool dev = false;    // Three nodes in this process.
  std::string config;  // Else: the configuration file of one node.
  std::string data_dir = "trireme-dev";   // With --dev.
  std::string listen = "127.0.0.1:7420";  // With --dev.
  // With --dev, where AWS clients connect; "none": nowhere.
  std::string kinesis_listen = "127.0.0.1:4567";
  // With --dev, where metrics and the console are; "none": nowhere; empty: at
  // the usual port, if it is free.
  std::string operations_listen;
  std::string region = "us-east-1";  // With --dev: of ARNs.
  std::string account = "000000000000";
  std::string access_keys;  // With --dev: a file of who may; empty: anyone.
  // With --dev, both as ChannelPlaces has them; empty: below data_dir.
  std::string channels;
  std::string transformers;
  // With --dev, the URLs that delivery streams may call.
  std::vector<std::string> http_endpoints;
  TierConfig tier;              // With --dev.
  std::string limits = "none";  // With --dev; or kinesis.
  uint64_t memory = 0;          // With --dev, for all three nodes together.
  bool memory_is_default = true;
  bool insecure = false;                   // Plaintext beyond this machine.
  std::vector<std::string> allowed_hosts;  // With --dev; see AllowedHosts.
  bool local_network_only = false;  // With --dev; see IsFromLocalNetwork.
  bool temporary = false;           // With --dev: it is a test's own cluster.
  std::string restore;              // Where a backup is; empty: none.
  std::string restore_run;          // Empty: chosen by time.
  std::optional<absl::Time> restore_at;
  std::string drill;  // The scratch directory of a restore drill; empty: none.
  std::string salvage;    // Where to write this node's data; empty: it serves.
  std::string confirm;    // The cluster's name, in place of typing it.
  std::string log_level;  // Empty: the configuration's, or info.
  bool check_config = false;  // Check the configuration instead of running.
  std::vector<std::string> warnings;  // To be logged once the log is set up.
};

// The flags, or the exit code when there is nothing to run: help or the
// version was asked for, or the command line was wrong (which was told).
std::variant<DaemonFlags, int> ParseFlags(int argc, const char* const* argv,
                                          const std::string& version);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_FLAGS_H_
