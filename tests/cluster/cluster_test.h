// What the tests of this folder share: a cluster that is up, a stream with one
// shard in each data group, and the check of everything at the end.
#ifndef TRIREME_TESTS_CLUSTER_CLUSTER_TEST_H_
#define TRIREME_TESTS_CLUSTER_CLUSTER_TEST_H_

#include <gtest/gtest.h>

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "tests/cluster/cluster_process.h"
#include "tests/cluster/history.h"
#include "tests/cluster/load.h"
#include "tests/cluster/zone_networks.h"
#include "tests/sanitizers/slowdown.h"

namespace trireme {

#define ASSERT_OK(expression)                                  \
  do {                                                         \
    const absl::Status& status_of_it = (expression);           \
    ASSERT_TRUE(status_of_it.ok()) << status_of_it.ToString(); \
  } while (false)

class ClusterTest : public ::testing::Test {
 protected:
  // On each shard; enough to be in the middle of everything.
  static constexpr size_t kSomeRecords = 100;
  static constexpr absl::Duration kLiveness = absl::Seconds(15 * kSlowdown);

  explicit ClusterTest(const ZoneNetworks* networks = nullptr,
                       int node_count = ClusterProcess::kNodes)
      : cluster_(networks, node_count) {}

  void SetUp() override {
    cluster_.StartAll();
    ASSERT_OK(cluster_.WaitReady());
    ASSERT_OK(MakeStream(cluster_, options_));
  }
  void TearDown() override {
    if (HasFailure()) cluster_.KeepForInspection();
  }

  // The load goes on: each shard gets that many records more.
  void ExpectProgress(const char* after, size_t records = kSomeRecords) {
    ASSERT_TRUE(history_.AwaitAcked(
        records, static_cast<size_t>(options_.shards), kLiveness))
        << "writes stopped after " << after << "; " << history_.acked_count()
        << " acked";
  }

  // `trireme ARGUMENTS...` with the cluster; told_ is what it has said.
  int Run(std::vector<std::string> arguments) {
    const std::string output = cluster_.folder() + "/trireme.log";
    arguments.insert(arguments.begin(),
                     {"--endpoint", absl::StrJoin(cluster_.addresses(), ",")});
    const int code = RunTrireme(std::move(arguments), output);
    told_ = ReadFileText(output);
    return code;
  }

  // By a writer of its own.
  absl::Status PutOne(int node) {
    const uint64_t id = history_.Invoke(100, "one", 10);
    v1::PutRecordRequest request;
    request.set_stream_name(options_.stream);
    request.set_partition_key(history_.key(id));
    request.set_data(history_.data(id));
    history_.Sent(id);
    const auto response =
        cluster_.ClientOf(node, absl::Seconds(2))->PutRecord(request);
    if (response.ok()) {
      history_.Acked(id, {response->shard_id(), response->sequence_number()});
    } else {
      history_.Refused(id);
    }
    return response.status();
  }

  template <typename Condition>
  static bool Await(Condition condition,
                    absl::Duration timeout = absl::Seconds(40)) {
    const absl::Time deadline = absl::Now() + timeout * kSlowdown;
    while (!condition()) {
      if (absl::Now() >= deadline) return false;
      absl::SleepFor(absl::Milliseconds(50));
    }
    return true;
  }
  bool AwaitLogged(int node, const char* what) {
    return Await([&] {
      return absl::StrContains(ReadFileText(cluster_.log_path(node)), what);
    });
  }

  // What the nodes hold is what the writers were told.
  void ExpectEverythingIsRead() {
    ASSERT_OK(cluster_.WaitReady());
    absl::StatusOr<StreamRecords> stored =
        CheckThroughEachNode(cluster_, options_.stream, history_);
    ASSERT_TRUE(stored.ok()) << stored.status().ToString();
    stored_ = *std::move(stored);
  }
  void CheckAll(Load* load) {
    load->Stop();
    ExpectEverythingIsRead();
    std::printf("  %zu acked, %zu unknown, %zu refused, %zu stored\n",
                history_.acked_count(), history_.unknown_count(),
                history_.refused_count(), CountOf(stored_));
  }

  ClusterProcess cluster_;
  LoadOptions options_;
  History history_;
  StreamRecords stored_;  // After ExpectEverythingIsRead.
  std::string told_;      // After Run.
};

}  // namespace trireme

#endif  // TRIREME_TESTS_CLUSTER_CLUSTER_TEST_H_
