// triremed under measurement: `triremed --dev`, or three processes, with a
// fresh data directory that is removed at the end, and a client. Owned by the
// main thread.
#ifndef TRIREME_TESTS_BENCH_CLUSTER_H_
#define TRIREME_TESTS_BENCH_CLUSTER_H_

#include <memory>
#include <string>
#include <vector>

#include "client/client_class.h"
#include "tests/bench/load.h"
#include "tests/bench/process.h"

namespace trireme::bench {

struct Places {
  std::string bin;        // Where the programs are.
  std::string directory;  // For data and logs; on the disk to be measured.
  std::string peers;      // What tests/bench/peers/install has made.
};

// For a cluster of three processes.
struct ClusterSettings {
  // What the first node offers to AWS clients.
  enum class Aws { kNothing, kOpen, kSignedOverTls };

  std::string lines;  // More lines for each configuration file.
  Aws aws = Aws::kNothing;
  int zone_round_trip_ms = 0;  // Added by a proxy in front of each node.
  bool has_client_tls = false;  // With Shape::kThreeWithTls.
};

class Cluster {
 public:
  static constexpr const char* kAccessKeyId = "AKIABENCHMARK0000000";
  static constexpr const char* kAccessSecret =
      "a-secret-of-the-benchmark-on-loopback-00";

  // With TLS between the nodes, that is: clients come without.
  enum class Shape { kOneProcess, kThreeProcesses, kThreeWithTls };

  // Returns when it serves.
  Cluster(const Places& places, Shape shape, ClusterSettings settings = {});
  ~Cluster();

  // A stream of its own name that is ACTIVE and led everywhere: a record to
  // each of its shards was acknowledged.
  std::string MakeStream(int shards);
  std::string MakeEncryptedStream(int shards);
  // Moves its shards to a group each, as far as a cell has groups.
  void Spread(const std::string& stream);
  // Ids of its shards.
  std::vector<std::string> Shards(const std::string& stream);

  // Three more processes, which the others take in: a cell. Of three only.
  void AddCell();

  void Kill(size_t process) { processes_[process]->Kill(); }
  void Terminate(size_t process) { processes_[process]->Terminate(); }
  // After Kill or Terminate. Does not wait until it serves.
  void Start(size_t process);

  client::Client& client() { return *client_; }
  // `count` connections, and one to each process at least.
  Channels Connect(int count) const;
  // One connection, to where the client library sends what is for the stream's
  // first shard, or to the process so many `further`.
  Channels ConnectToLeader(const std::string& stream, size_t further = 0);
  const std::string& address(size_t process) const {
    return addresses_[process];
  }
  // Where AWS's clients are served. It begins with https:// if TLS is required.
  std::string kinesis_address() const;
  // The directory that has the buckets of channels.
  std::string buckets() const { return directory_ + "/data/buckets"; }
  // Of all its processes together.
  double CpuMilliseconds() const { return Sum(&Process::CpuMilliseconds); }
  double ResidentBytes() const { return Sum(&Process::ResidentBytes); }
  double ContextSwitches() const { return Sum(&Process::ContextSwitches); }
  double WrittenBytes() const { return Sum(&Process::WrittenBytes); }
  // The size of RocksDB's tables, which hold the records for good.
  double TableFileBytes() const;

 private:
  std::vector<std::string> Command(size_t process) const;
  void MakeCertificates() const;
  void WriteConfigurations();
  void Configure(size_t process, const std::string& peers);
  std::string AwsSettings() const;
  void StartDelayProxy();
  // Where the other nodes reach this one.
  const std::string& PeerAddress(size_t process) const;
  void MakeOwnClient();
  void AwaitLeaders();
  double Sum(double (Process::*figure)() const) const;

  // Set at construction.
  const Places places_;
  const Shape shape_;
  const ClusterSettings settings_;
  const std::string kinesis_address_;
  std::string directory_;
  std::vector<std::string> addresses_;
  std::vector<std::string> peer_addresses_;

  std::vector<std::string> delayed_addresses_;
  std::unique_ptr<Process> delay_proxy_;
  std::vector<std::unique_ptr<Process>> processes_;
  std::unique_ptr<client::Client> client_;
  int streams_ = 0;
};

// A client of one node, that goes on for 30 seconds when it is not there.
// It uses TLS if it is given the file of an `authority`.
std::unique_ptr<client::Client> MakeClient(std::vector<std::string> addresses,
                                           const std::string& authority = "");

// Stops the run with a message if not OK.
void Must(const absl::Status& status, const std::string& what);

}  // namespace trireme::bench

#endif  // TRIREME_TESTS_BENCH_CLUSTER_H_
