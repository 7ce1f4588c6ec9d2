#include "server/daemon/daemon_options.h"

#include <cstdint>
#include <fstream>
#include <string>

#include "gtest/gtest.h"
#include "proto/common/crypto/certificates.h"
#include "server/base/limits/memory_shares.h"
#include "server/daemon/dev_cluster.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

TEST(DaemonOptionsTest, TheNodesOfADevClusterShareItsMemory) {
  for (const uint64_t memory : {3 * kMemoryBytesMin, uint64_t{64} << 30}) {
    DaemonFlags flags;
    flags.kinesis_listen = "none";
    flags.tier.location = "tier";
    flags.memory = memory;
    const FrontEndOptions front = FrontEndFor(flags, "buckets").value();
    const NodeOptions node = NodeOptionsFor(flags);
    const BrokerOptions& broker = front.broker;
    EXPECT_EQ(broker.event_bytes_total_max, ShareOutMemory(memory).events);
    EXPECT_GE(broker.background_bytes_max, memory / 8);
    const uint64_t of_node =
        node.state.memtable_bytes_max + node.state.cache_bytes +
        node.state.tier.cache_bytes + node.loop.waiting_bytes_max +
        node.loop.cached_payload_bytes + (node.loop.log_bytes_kept / 2);
    const uint64_t of_front_end =
        (2 * broker.put_bytes_max) + broker.read_bytes_max +
        broker.event_bytes_total_max + broker.background_bytes_max +
        front.grpc.transport_bytes_max + front.tail_bytes_max;
    EXPECT_LE(of_front_end + (DevCluster::kNodes * of_node), memory / 5 * 4);
  }
}

TEST(DaemonOptionsTest, OnlyTheClustersOwnCaAddsCellsByDefault) {
  const TemporaryDirectory directory;
  const std::string file = directory.path() + "/ca.crt";
  NodeConfig config;
  config.peer_tls = TlsFiles{file, file, file};
  const auto adds_with = [&](const std::string& authorities) {
    std::ofstream(file) << authorities;
    return AddsCellsAutomatically(config);
  };
  const auto authority = [](const std::string& name) {
    return MakeAuthority(name, absl::Hours(1)).value().certificate;
  };
  const std::string own = authority(kOwnAuthorityName);
  const std::string company = authority("Trireme authority of a company");
  EXPECT_TRUE(adds_with(own));
  EXPECT_TRUE(adds_with(own + authority(kOwnAuthorityName)));
  EXPECT_FALSE(adds_with(company));
  EXPECT_FALSE(adds_with(own + company));
  EXPECT_FALSE(adds_with("no certificate"));
  config.auto_cells = true;
  EXPECT_TRUE(adds_with(company));
  config.auto_cells = false;
  EXPECT_FALSE(adds_with(own));
}

}  // namespace
}  // namespace trireme
