// A node that delivers one channel of the stream "s" to directories.
#ifndef TRIREME_TESTS_UNIT_SERVER_DELIVERY_CHANNELS_DELIVERY_FIXTURE_H_
#define TRIREME_TESTS_UNIT_SERVER_DELIVERY_CHANNELS_DELIVERY_FIXTURE_H_

#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <thread>

#include "server/delivery/channels/channel_delivery.h"
#include "server/delivery/channels/channel_operations.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {

// The clock starts at 22:13:20 UTC.
class ChannelDeliveryTest : public ::testing::Test {
 protected:
  ChannelDeliveryTest() : table_(&node_.broker.tables()) {
    std::filesystem::create_directories(Bucket("good"));
    std::filesystem::create_directories(Bucket("bad"));
    channel_.id = "0123";
    channel_.row.set_name("lake");
    channel_.row.set_status(static_cast<uint32_t>(OutletStatus::kActive));
    channel_.row.set_freshness_s(5);
    channel_.row.set_keeps_zstd_frames(true);
    v1::ChannelDestination& destination = *channel_.row.mutable_destination();
    destination.set_bucket_arn("arn:aws:s3:::good");
    destination.set_error_bucket_arn("arn:aws:s3:::bad");
    destination.set_key_template("!{HH}/!{extension}");
  }
  ~ChannelDeliveryTest() override { std::filesystem::remove_all(Bucket("")); }

  void Start(int shards = 1) {
    channel_.row.set_stream_id(node_.CreateActive("s", shards)->id.value());
    const auto allow = [](const auto&) { return absl::OkStatus(); };
    EXPECT_OK(node_.Run(table_.Add(channel_, allow, node_.Context())));
    parts_ = {.channels = &table_,
              .tables = &node_.broker.tables(),
              .replicas = &node_.replicas,
              .catalog = &node_.broker.catalog(),
              .reader = &node_.broker.reader(),
              .clock = &node_.clock,
              .places = places_,
              .keys = &node_.data_keys,
              .memory = &memory_};
    Restart();
  }
  void Restart() { delivery_.emplace(&parts_, channel_); }

  // The node's pools run here, while `work` blocks on them.
  void RunBlocking(const std::function<void()>& work) {
    std::atomic<bool> is_done = false;
    std::thread thread([&] {
      work();
      is_done = true;
    });
    for (; !is_done; std::this_thread::yield()) node_.Settle();
    thread.join();
  }
  // The second step publishes what the workers of the first have done.
  void StepAfter(absl::Duration time) {
    node_.Advance(time);
    for (int i = 0; i < 2; ++i) {
      RunBlocking([this] {
        delivery_->Step(channel_, *parts_.catalog->Find("s"), {});
        delivery_->Join();
      });
    }
  }
  void Put(const std::string& data, const std::string& key = "k") {
    ASSERT_OK(node_.Put("s", key, data));
  }
  void SetTransformer(const std::string& script) {
    std::ofstream(Bucket("program")) << "#!/bin/sh\n" << script << "\n";
    std::filesystem::permissions(Bucket("program"),
                                 std::filesystem::perms::owner_all);
    channel_.row.set_transformer("program");
  }

  std::string Bucket(const std::string& name) const {
    return node_.replica.path() + ".buckets/" + name;
  }
  std::map<std::string, std::string> ObjectsIn(const std::string& bucket) {
    std::map<std::string, std::string> objects;
    for (const auto& entry :
         std::filesystem::recursive_directory_iterator(Bucket(bucket))) {
      if (!entry.is_regular_file()) continue;
      std::ostringstream bytes;
      bytes << std::ifstream(entry.path(), std::ios::binary).rdbuf();
      objects[std::filesystem::relative(entry.path(), Bucket(bucket))] =
          bytes.str();
    }
    return objects;
  }
  std::string Delivered() {
    std::string all;
    for (const auto& [key, bytes] : ObjectsIn("good")) all += bytes;
    return all;
  }
  v1::RedeliveryRow Redeliver() {
    v1::RedeliveryRow last;
    delivery_->Redeliver(channel_, *parts_.catalog->Find("s"),
                         [&](const v1::RedeliveryRow& progress) {
                           last = progress;
                           return absl::OkStatus();
                         });
    return last;
  }
  ChannelProgress Progress() {
    return node_.broker.channels().ProgressOf(channel_);
  }

  TestNode node_;
  ChannelTable table_;
  ChannelPlaces places_{Bucket(""), Bucket("")};
  MemoryBudget memory_{128U << 20, &node_.clock};
  Channel channel_;
  DeliveryParts parts_;
  std::optional<ChannelDelivery> delivery_;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_DELIVERY_CHANNELS_DELIVERY_FIXTURE_H_
