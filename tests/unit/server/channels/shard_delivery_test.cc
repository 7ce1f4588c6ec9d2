#include "server/channels/shard_delivery.h"

#include <filesystem>
#include <fstream>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include "client/internal/format/aggregation.h"
#include "gmock/gmock.h"
#include "server/channels/piped_object.h"
#include "server/http/content_encoding.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::SizeIs;
using ::testing::StartsWith;

namespace fs = std::filesystem;

constexpr Counter kNoEnd = std::numeric_limits<Counter>::max();

// A stream of one shard, and a folder with buckets.
class ShardDeliveryTest : public ::testing::Test {
 protected:
  ShardDeliveryTest()
      : logs_(&node_.replica.state(), &node_.replicas, nullptr),
        reader_(&logs_, &node_.tails, &node_.clock),
        stream_(node_.CreateActive("s", 1)) {
    channel_.id = "0123";
    channel_.row.set_name("lake");
    v1::ChannelDestination& destination = *channel_.row.mutable_destination();
    destination.set_bucket_arn("arn:aws:s3:::good");
    destination.set_error_bucket_arn("arn:aws:s3:::bad");
    destination.set_key_template("!{yyyy}/records!{extension}");
  }

  absl::StatusOr<Delivered> TryDeliver(const DeliveredRange& range,
                                       absl::string_view problem = "") {
    const DeliveryTools tools{BucketsAt(folder(), /*makes=*/true, nullptr),
                              transformers(), [] { return false; }};
    return DeliverShard(reader_, channel_, *stream_, stream_->shards[0], range,
                        tools, problem);
  }
  Delivered Deliver(Counter from) {
    const auto delivered = TryDeliver({from, kNoEnd});
    EXPECT_OK(delivered);
    return delivered.value_or(Delivered());
  }
  std::string transformers() const {
    return node_.replica.path() + ".programs";
  }
  void AddTransformer(const std::string& name, const std::string& script) {
    fs::create_directories(transformers());
    const fs::path path = fs::path(transformers()) / name;
    std::ofstream(path) << "#!/bin/sh\n" << script << "\n";
    fs::permissions(path, fs::perms::owner_all);
    channel_.row.set_transformer(name);
  }
  std::string folder() const { return node_.replica.path() + ".buckets"; }
  // What is in a bucket, by key.
  std::map<std::string, std::string> ObjectsIn(const std::string& bucket) {
    std::map<std::string, std::string> objects;
    const fs::path root = fs::path(folder()) / bucket;
    if (!fs::exists(root)) return objects;
    for (const auto& entry : fs::recursive_directory_iterator(root)) {
      if (!entry.is_regular_file()) continue;
      std::ostringstream bytes;
      bytes << std::ifstream(entry.path(), std::ios::binary).rdbuf();
      objects[fs::relative(entry.path(), root)] = bytes.str();
    }
    return objects;
  }

  TestNode node_;
  ShardLogs logs_;
  ShardReader reader_;
  StreamPtr stream_;
  Channel channel_;
};

TEST_F(ShardDeliveryTest, RecordsBecomeLinesOfAPackedObject) {
  channel_.row.mutable_destination()->set_packing(
      static_cast<uint32_t>(Packing::kGzip));
  EXPECT_EQ(Deliver(0).records, 0u);
  EXPECT_THAT(ObjectsIn("good"), SizeIs(0));
  for (const char* data : {R"({"a": 1})", "{\"a\": 2}\n", "no JSON"})
    ASSERT_OK(node_.Put("s", "k", data));
  const Delivered delivered = Deliver(0);
  EXPECT_EQ(delivered.records, 3u);
  EXPECT_EQ(delivered.refused, 1u);

  const auto good = ObjectsIn("good");
  ASSERT_THAT(good, SizeIs(1));
  EXPECT_THAT(good.begin()->first,
              StartsWith("2023/records-shardId-000000000000-0-"));
  EXPECT_EQ(*Unpack("gzip", good.begin()->second, 1'000),
            "{\"a\": 1}\n{\"a\": 2}\n");
  const auto bad = ObjectsIn("bad");
  ASSERT_THAT(bad, SizeIs(1));
  const auto line = nlohmann::json::parse(bad.begin()->second);
  EXPECT_EQ(line["errorMessage"], "The record is no JSON.");
  EXPECT_EQ(line["data"], "bm8gSlNPTg==");

  // The next one has what came since.
  ASSERT_OK(node_.Put("s", "k", "3"));
  EXPECT_EQ(Deliver(delivered.next).records, 1u);
  EXPECT_THAT(ObjectsIn("good"), SizeIs(2));
}

TEST_F(ShardDeliveryTest, BytesStayAsTheyAre) {
  channel_.row.set_format(static_cast<uint32_t>(RecordFormat::kByteArray));
  for (const char* data : {"ab", "\n", "c"})
    ASSERT_OK(node_.Put("s", "k", data));
  EXPECT_EQ(Deliver(0).refused, 0u);
  const auto good = ObjectsIn("good");
  ASSERT_THAT(good, SizeIs(1));
  EXPECT_EQ(good.begin()->second, "ab\nc");
}

TEST_F(ShardDeliveryTest, ARangeEndsWhereItSays) {
  ASSERT_OK(node_.Put("s", "k", "1"));
  const Counter second = Deliver(0).next;
  ASSERT_OK(node_.Put("s", "k", "2"));
  const Counter third = Deliver(second).next;
  ASSERT_OK(node_.Put("s", "k", "3"));
  fs::remove_all(folder());
  const auto delivered = TryDeliver({second, third});
  ASSERT_OK(delivered);
  EXPECT_EQ(delivered->next, third);
  const auto good = ObjectsIn("good");
  ASSERT_THAT(good, SizeIs(1));
  EXPECT_EQ(good.begin()->second, "2\n");
}

TEST_F(ShardDeliveryTest, RecordsGoThroughATransformer) {
  AddTransformer("clean", "grep -v secret | sed s/a/b/");
  for (const char* data : {R"({"a": 1})", R"({"secret": 2})", R"({"a": 3})"})
    ASSERT_OK(node_.Put("s", "k", data));
  EXPECT_EQ(Deliver(0).records, 3u);
  const auto good = ObjectsIn("good");
  ASSERT_THAT(good, SizeIs(1));
  EXPECT_EQ(good.begin()->second, "{\"b\": 1}\n{\"b\": 3}\n");

  // Nothing comes out: there is no object.
  AddTransformer("none", "cat >/dev/null");
  Deliver(0);
  EXPECT_THAT(ObjectsIn("good"), SizeIs(1));
}

TEST_F(ShardDeliveryTest, WhatATransformerFailsOnIsTriedAgainOrRefused) {
  AddTransformer("broken", "cat; exit 3");
  ASSERT_OK(node_.Put("s", "k", "1"));
  const auto failed = TryDeliver({0, kNoEnd});
  EXPECT_TRUE(IsProgramFailure(failed.status()));
  EXPECT_EQ(failed.status().message(),
            "program broken: it ended with exit code 3");
  EXPECT_THAT(ObjectsIn("good"), SizeIs(0));
  const auto refused = TryDeliver({0, kNoEnd}, failed.status().message());
  ASSERT_OK(refused);
  EXPECT_EQ(refused->refused, 1u);
  EXPECT_THAT(ObjectsIn("good"), SizeIs(0));
  const auto bad = ObjectsIn("bad");
  ASSERT_THAT(bad, SizeIs(1));
  EXPECT_EQ(nlohmann::json::parse(bad.begin()->second)["errorMessage"],
            std::string(failed.status().message()));

  // One that leaves records unread has failed, too.
  AddTransformer("lazy", "read line; echo $line");
  const std::string large = "\"" + std::string(200'000, 'x') + "\"";
  ASSERT_OK(node_.Put("s", "k", large));
  EXPECT_EQ(TryDeliver({0, kNoEnd}).status().message(),
            "program lazy: it did not read all records");
}

// As the KPL and our own producers put them.
TEST_F(ShardDeliveryTest, WhatIsPutTogetherIsTakenApart) {
  client::Aggregate aggregate;
  for (const char* data : {"1", "2"}) {
    client::ProducerRecord record;
    record.partition_key = "k";
    record.data = data;
    aggregate.Add(std::move(record));
  }
  ASSERT_OK(node_.Put("s", "a", aggregate.Encode()));
  EXPECT_EQ(Deliver(0).records, 2u);
  const auto good = ObjectsIn("good");
  ASSERT_THAT(good, SizeIs(1));
  EXPECT_EQ(good.begin()->second, "1\n2\n");
}

}  // namespace
}  // namespace trireme
