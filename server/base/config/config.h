// The configuration of one node: a YAML file (deploy/config/ has examples,
// docs/reference/configuration.md describes every key). Unknown keys and wrong
// values are errors that name the key, its line and what is allowed.
#ifndef TRIREME_SERVER_BASE_CONFIG_CONFIG_H_
#define TRIREME_SERVER_BASE_CONFIG_CONFIG_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/api/channel_places.h"
#include "server/base/api/read_from.h"
#include "server/base/api/resource_names.h"
#include "server/base/config/issuer_config.h"
#include "server/base/config/thread_counts.h"
#include "server/base/config/tier_config.h"
#include "server/base/config/tls_files.h"
#include "server/base/limits/limits_profile.h"
#include "server/base/limits/memory_shares.h"
#include "storage/base/ids.h"

namespace trireme {

// Another node of the cluster.
struct PeerConfig {
  NodeId node;
  std::string zone;
  std::string address;  // Of its peer_listen, as seen from here.
};

// The endpoint for AWS clients (docs/guides/aws-clients.md).
struct KinesisConfig {
  std::string listen;
  std::optional<TlsFiles> tls;
  std::string access_keys;  // A file, for this endpoint alone.
};

// The port for those who run the node: metrics, probes, console.
struct OperationsConfig {
  std::string listen;
  std::optional<TlsFiles> tls;
};

// Where the keys come from that wrap the keys that records are encrypted with.
// One of them, or neither.
struct MasterKeySource {
  std::string file;
  std::string command;  // Of the shell; prints what the file would hold.
};

struct NodeConfig {
  std::string cluster;
  NodeId node;
  std::string zone;  // May be empty beside `join`: the cluster knows it then.
  std::string data_dir;
  std::string listen;          // For clients.
  std::string advertise;       // Where clients reach it; `listen` by default.
  std::string peer_listen;     // For the other nodes.
  std::string peer_advertise;  // Where they reach it; `peer_listen` by default.
  std::vector<PeerConfig> peers;  // The other two; none: `join` is asked.
  std::string join;               // HOST:PORT of any other node's peer_listen.
  // Data groups; the meta group is one more. 0: as many as the cluster that is
  // joined was formed with.
  uint32_t groups = 8;
  uint32_t shards_together = 8;  // See BrokerOptions.
  bool auto_balance = true;      // Of what the groups take.
  // Of nodes that wait to be taken in. The default depends on `peer_tls`.
  std::optional<bool> auto_cells;
  bool peer_links = true;  // False: all traffic between nodes uses gRPC.
  bool compresses = true;  // Records, in the log and in the store.
  ReadFrom read = ReadFrom::kLeader;
  LimitsOptions limits;
  ChannelPlaces channels;
  TierConfig tier;
  uint64_t memory = kMemoryBytesMin;  // In bytes.
  bool memory_is_default = true;
  uint64_t disk = 0;  // Bytes of data_dir; 0: all there is.
  ThreadCounts threads = ThreadCounts::For(/*cores=*/1, kMemoryBytesMin);
  Account account;
  std::string iterator_secret;  // The same on every node; may be empty.
  std::vector<std::string> allowed_hosts;  // See AllowedHosts.
  bool local_network_only = false;         // See IsFromLocalNetwork.
  std::string log_level = "info";
  bool logs_json = false;  // Else text.
  // A file of keys that may do everything; then every port asks who calls.
  std::string access_keys;
  std::string audit_log;  // A file; empty: the daemon's log.
  std::vector<IssuerConfig> oidc_issuers;
  MasterKeySource master_keys;
  bool encrypts_new_streams = false;  // See BrokerOptions.
  bool insecure = false;
  std::optional<KinesisConfig> kinesis;
  std::optional<OperationsConfig> operations;
  std::optional<TlsFiles> tls;        // For clients.
  std::optional<TlsFiles> peer_tls;   // Between nodes; with a ca (mTLS).
  std::vector<std::string> warnings;  // To be logged once the log is set up.

  // All three nodes' ids, ascending.
  std::vector<NodeId> NodeIds() const;
  // Other machines reach `listen`, and by the configuration nobody asks there
  // who calls.
  bool LetsStrangersIn() const;
  // The same without `insecure`, so the node requires authentication whatever
  // the cluster's setting is.
  bool IsExposedWithoutKeys() const { return !insecure && LetsStrangersIn(); }
};

// `source` names the text in errors, as a file's name does. `insecure` is the
// flag of the command line; the file may say the same.
absl::StatusOr<NodeConfig> ParseNodeConfig(const std::string& text,
                                           absl::string_view source,
                                           bool insecure = false);
absl::StatusOr<NodeConfig> LoadNodeConfig(const std::string& path,
                                          bool insecure = false);

// Refuses an address that others can reach without TLS, unless `insecure`
// (docs/reference/configuration.md). `key` is the address's name in the
// message.
absl::Status CheckExposure(absl::string_view key, absl::string_view address,
                           bool has_tls, bool insecure);
// The same of the endpoint for AWS clients, which must know its callers too.
absl::Status CheckKinesisExposure(absl::string_view key,
                                  absl::string_view address, bool has_tls,
                                  bool has_access_keys, bool insecure);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_CONFIG_H_
