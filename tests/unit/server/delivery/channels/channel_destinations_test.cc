#include "server/delivery/channels/channel_destinations.h"

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "google/protobuf/descriptor.h"
#include "server/delivery/channels/delivery_tools.h"
#include "server/delivery/channels/object_key.h"
#include "server/delivery/channels/object_names.h"

namespace trireme {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::StartsWith;

std::vector<std::string> DestinationsOfRow(
    const v1::ChannelRow& row, absl::Time time = absl::UnixEpoch()) {
  std::vector<std::string> found;
  const auto all = DestinationsOf({"id", row}, "s", Account(), time);
  for (const Destination& one : all.value())
    found.push_back(absl::StrCat(one.action, " ", one.arn));
  return found;
}

TEST(ChannelDestinationsTest, AChannelNamesItsKeysAndItsTransformer) {
  v1::ChannelRow row;
  row.set_name("c");
  row.set_transformer("paid");
  row.mutable_destination()->set_bucket_arn("arn:aws-cn:s3:::other:lake");
  row.mutable_destination()->set_key_template("!{stream-name}/!{yyyy}/");
  row.mutable_destination()->set_error_bucket_arn("arn:aws:s3:::errors");
  EXPECT_THAT(
      DestinationsOfRow(row),
      ElementsAre(
          StartsWith("s3:PutObject arn:aws:s3:::lake/s/1970/"),
          StartsWith(
              "s3:PutObject arn:aws:s3:::errors/kinesis-channel-errors/"),
          "lambda:InvokeFunction "
          "arn:aws:lambda:us-east-1:000000000000:function:paid"));
}

TEST(ChannelDestinationsTest, OtherSpellingsNameTheSameDestination) {
  v1::ChannelRow row;
  row.set_name("d");
  v1::FirehoseDelivery& delivery = *row.mutable_firehose()->mutable_delivery();
  delivery.mutable_bucket()->set_arn("arn:aws:s3:::lake");
  delivery.mutable_bucket()->set_prefix("!{timestamp:'team-b'}/");
  delivery.mutable_bucket()->set_error_prefix("errors/");
  EXPECT_THAT(DestinationsOfRow(row),
              Contains(StartsWith("s3:PutObject arn:aws:s3:::lake/team-b/")));
  for (const char* path : {"/in/b", "/in/b/?x=1", "/in//./%62", "/in/b#x"}) {
    delivery.mutable_endpoint()->set_url(absl::StrCat("https://h:1", path));
    EXPECT_THAT(DestinationsOfRow(row),
                Contains("http:Post arn:aws:http:::h:1/in/b"))
        << path;
  }
}

TEST(ChannelDestinationsTest, AtAnyTimeOnlyTheFixedPartsOfAKeyRemain) {
  v1::ChannelRow row;
  row.set_name("c");
  row.mutable_destination()->set_bucket_arn("arn:aws:s3:::lake");
  row.mutable_destination()->set_key_template("t!{MM}/!{stream-name}/");
  EXPECT_THAT(DestinationsOfRow(row, kAnyKeyTime),
              Contains("s3:PutObject arn:aws:s3:::lake/t**/s/*"));
  auto& bucket = *row.mutable_firehose()->mutable_delivery()->mutable_bucket();
  bucket.set_arn("arn:aws:s3:::lake");
  bucket.set_prefix("!{timestamp:'y='yyyy/H}/!{firehose:random-string}/");
  bucket.set_error_prefix("!{firehose:error-output-type}/");
  EXPECT_THAT(DestinationsOfRow(row, kAnyKeyTime),
              ::testing::IsSupersetOf(
                  {"s3:PutObject arn:aws:s3:::lake/y=****/**/***********/c-*",
                   "s3:PutObject arn:aws:s3:::lake/decompression-failed/c-*",
                   "s3:PutObject arn:aws:s3:::lake/processing-failed/c-*"}));
}

TEST(ChannelDestinationsTest, OnlyTheOwnersOfANewChannelReachTheStore) {
  Channel channel;
  v1::ChannelDestination& destination = *channel.row.mutable_destination();
  destination.set_bucket_arn("arn:aws:s3:::lake");
  destination.set_bucket_owner(std::string(kAnyBucketOwner));
  destination.set_error_bucket_owner("111122223333");
  const DeliveryTools tools{.places = {.buckets = ::testing::TempDir()},
                            .makes_buckets = true};
  EXPECT_EQ(tools.OpenErrorBucket(channel).status(), absl::OkStatus());
  destination.set_checks_owners(true);
  EXPECT_EQ(ObjectNamesOf(channel, "s").bucket_owner, "");
  EXPECT_TRUE(absl::IsUnimplemented(tools.OpenErrorBucket(channel).status()));
}

// A new text field fails this test. If it selects a destination, add it to
// DestinationsOf before you list it.
TEST(ChannelDestinationsTest, EveryTextOfAChannelHasBeenConsidered) {
  const std::set<std::string> considered = {
      // These select destinations.
      "ChannelRow.name", "ChannelRow.transformer",
      "ChannelDestination.bucket_arn", "ChannelDestination.error_bucket_arn",
      "ChannelDestination.error_prefix", "ChannelDestination.key_template",
      "FirehoseBucket.arn", "FirehoseBucket.error_prefix",
      "FirehoseBucket.extension", "FirehoseBucket.prefix",
      "FirehoseBucket.time_zone", "FirehoseEndpoint.url",
      "FirehoseFunction.program",
      // These do not.
      "ChannelDestination.bucket_owner",
      "ChannelDestination.error_bucket_owner",
      "ChannelDestination.storage_class", "ChannelLogs.group",
      "ChannelLogs.stream", "ChannelRow.columns", "ChannelRow.policy",
      "ChannelRow.role_arn", "DirectPutSource.kms_key_id",
      "DirectPutSource.stream_name", "FirehoseBucket.kms_key_arn",
      "FirehoseConversion.codec", "FirehoseConversion.database",
      "FirehoseConversion.table", "FirehoseConversion.table_version",
      "FirehoseDelivery.log_label", "FirehoseEndpoint.access_key",
      "FirehoseEndpoint.access_key_master_key",
      "FirehoseEndpoint.withheld_query",
      "FirehoseEndpoint.withheld_query_master_key",
      "FirehoseEndpoint.common_attributes", "FirehoseFunction.arn",
      "FirehoseRow.problem", "FirehoseRow.settings",
      "ChannelPositionRow.problem", "RedeliveryRow.problem"};
  std::set<std::string> texts;
  const auto& file = *v1::ChannelRow::descriptor()->file();
  for (int i = 0; i < file.message_type_count(); ++i) {
    const auto& type = *file.message_type(i);
    for (int j = 0; j < type.field_count(); ++j) {
      if (type.field(j)->cpp_type() ==
          google::protobuf::FieldDescriptor::CPPTYPE_STRING)
        texts.insert(absl::StrCat(type.name(), ".", type.field(j)->name()));
    }
  }
  EXPECT_EQ(texts, considered);
}

}  // namespace
}  // namespace trireme
