#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/internal/consumer/record_source.h"
#include "client/subscriber.h"
#include "tests/unit/client/fake_trireme.h"

namespace trireme::client {
namespace {

using testing::FakeTrireme;

constexpr char kShard[] = "shardId-000000000000";
constexpr absl::Duration kSourcePatience = absl::Seconds(20);

TEST(RecordSourceTest, WhatWasPushedMeanwhileIsOnePage) {
  constexpr size_t kRecords = 60;
  FakeTrireme fake;
  fake.SetPageSizes(100, 100, 1);  // Each record comes in an event of its own.
  auto client =
      Client::Create({.endpoints = {fake.address()}, .credentials = nullptr});
  ASSERT_TRUE(client.ok());
  ASSERT_TRUE((*client)->CreateStream("s", 1).ok());
  for (size_t i = 0; i < kRecords; ++i) {
    v1::PutRecordRequest request;
    request.set_stream_name("s");
    request.set_partition_key("k");
    request.set_data(absl::StrCat(i));
    ASSERT_TRUE((*client)->PutRecord(request).ok());
  }
  fake.EndSubscriptionsAfter(kRecords);
  const auto source =
      PushFrom(**client, {"s", kShard, FromTrimHorizon()}, 1 << 20);
  // It subscribes again only when it has taken all that the first call pushed.
  ASSERT_TRUE(fake.AwaitCall("SubscribeToShard", /*times=*/2));
  const auto page = source->Next(absl::Now() + kSourcePatience);
  ASSERT_TRUE(page.ok() && page->has_value());
  const std::vector<UserRecord>& got = (*page)->records;
  ASSERT_EQ(got.size(), kRecords);
  for (size_t i = 0; i < kRecords; ++i) {
    EXPECT_EQ(got[i].data, absl::StrCat(i));
  }
}

}  // namespace
}  // namespace trireme::client
