// What three real processes write to their disks, of streams that are encrypted
// and of one that is not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/producer.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

constexpr char kOnlyShard[] = "shardId-000000000000";
constexpr char kMasterKey[] = "QUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUE=\n";
constexpr char kOtherKey[] = "QkJCQkJCQkJCQkJCQkJCQkJCQkJCQkJCQkJCQkJCQkI=\n";

class EncryptionTest : public ::testing::Test {
 protected:
  void SetUp() override {
    WriteFileText(key_path_, kMasterKey);
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      cluster_.Configure(node, absl::StrCat("master_keys: ", key_path_, "\n"));
    }
    cluster_.StartAll();
    ASSERT_OK(cluster_.WaitReady());
  }
  void TearDown() override {
    if (HasFailure()) cluster_.KeepForInspection();
  }

  void Restart() {
    ASSERT_OK(cluster_.TerminateAll());
    cluster_.StartAll();
    ASSERT_OK(cluster_.WaitReady());
  }
  // Files of all nodes' disks that hold the text.
  std::vector<std::string> FilesWith(const std::string& text) const {
    std::vector<std::string> found;
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      for (const auto& entry : std::filesystem::recursive_directory_iterator(
               cluster_.data_dir(node))) {
        if (entry.is_regular_file() &&
            absl::StrContains(ReadFileText(entry.path()), text)) {
          found.push_back(entry.path());
        }
      }
    }
    return found;
  }
  absl::StatusOr<std::string> ReadFirst(const std::string& stream) {
    const auto client = cluster_.ClientOfAll();
    const auto iterator =
        client->GetShardIterator(stream, kOnlyShard, client::FromTrimHorizon());
    if (!iterator.ok()) return iterator.status();
    const auto records = client->GetRecords(*iterator, 1);
    if (!records.ok()) return records.status();
    return records->records_size() == 0 ? "" : records->records(0).data();
  }

  ClusterProcess cluster_;
  const std::string key_path_ = cluster_.folder() + "/master-keys";
};

TEST_F(EncryptionTest, NoDiskHoldsWhatWasPut) {
  const auto client = cluster_.ClientOfAll();
  for (const std::string stream : {"sealed", "plain"}) {
    ASSERT_OK(client->CreateStream(stream, 1));
    ASSERT_OK(client->WaitUntilActive(stream, absl::Seconds(20)));
    if (stream == "sealed") {
      ASSERT_OK(client->StartStreamEncryption(stream, "alias/any"));
      ASSERT_OK(client->WaitUntilActive(stream, absl::Seconds(20)));
    }
    for (int i = 0; i < 100; ++i) {
      v1::PutRecordRequest put;
      put.set_stream_name(stream);
      put.set_partition_key("key-of-" + stream);
      put.set_data("data-of-" + stream);
      ASSERT_OK(client->PutRecord(put).status());
    }
    EXPECT_EQ(*ReadFirst(stream), "data-of-" + stream);
  }
  // From the log into the store, too.
  Restart();
  EXPECT_EQ(*ReadFirst("sealed"), "data-of-sealed");
  ASSERT_OK(cluster_.TerminateAll());
  EXPECT_GE(FilesWith("data-of-plain").size(), 3u);
  EXPECT_THAT(FilesWith("data-of-sealed"), ::testing::IsEmpty());
  EXPECT_THAT(FilesWith("key-of-sealed"), ::testing::IsEmpty());

  // A lost master key is told of, and damages nothing.
  WriteFileText(key_path_, kOtherKey);
  cluster_.StartAll();
  ASSERT_OK(cluster_.WaitReady());
  const absl::Status lost = ReadFirst("sealed").status();
  EXPECT_EQ(client::Reason(lost), "KMSNotFoundException") << lost;
  EXPECT_EQ(*ReadFirst("plain"), "data-of-plain");
  WriteFileText(key_path_, absl::StrCat(kOtherKey, kMasterKey));
  Restart();
  EXPECT_EQ(*ReadFirst("sealed"), "data-of-sealed");
}

// Several threads encrypt each of these requests.
TEST_F(EncryptionTest, LargeRequestsKeepTheRecordsOfEachShardInOrder) {
  const auto client = cluster_.ClientOfAll();
  ASSERT_OK(client->CreateStream("sealed", 8));
  ASSERT_OK(client->WaitUntilActive("sealed", absl::Seconds(20)));
  ASSERT_OK(client->StartStreamEncryption("sealed", "alias/any"));
  ASSERT_OK(client->WaitUntilActive("sealed", absl::Seconds(20)));
  using DataByKey = std::map<std::string, std::vector<std::string>>;
  DataByKey put;
  client::ProducerOptions options;
  options.stream_name = "sealed";
  client::Producer producer(*client, options);
  for (int i = 0; i < 5'000; ++i) {
    const std::string key = absl::StrCat(i % 100);
    put[key].push_back(absl::StrCat(i, std::string(1 + i % 8'000, 'x'), i));
    ASSERT_OK(
        producer.Put({key, put[key].back()},
                     [](const absl::StatusOr<client::PutOutcome>& outcome) {
                       EXPECT_TRUE(outcome.ok()) << outcome.status();
                     }));
  }
  producer.Close();

  const absl::StatusOr<StreamRecords> stored = ReadAll(*client, "sealed");
  ASSERT_OK(stored.status());
  DataByKey read;
  for (const auto& [shard, records] : *stored) {
    for (const v1::Record& record : records)
      read[record.partition_key()].push_back(record.data());
  }
  EXPECT_TRUE(read == put);
}

}  // namespace
}  // namespace trireme
