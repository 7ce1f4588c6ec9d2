#include "server/delivery/channels/object_names.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/delivery/channels/firehose/firehose_keys.h"
#include "server/delivery/channels/object_key.h"
#include "server/delivery/channels/packed_object.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::string_view ErrorPrefixOf(const Channel& channel) {
  const absl::string_view prefix = channel.row.destination().error_prefix();
  return prefix.empty() ? "kinesis-channel-errors/" : prefix;
}

std::string ExpectedOwner(const v1::ChannelDestination& destination,
                          const std::string& owner) {
  return destination.checks_owners() && owner != kAnyBucketOwner ? owner : "";
}

std::string RecordExtensionOf(const Channel& channel) {
  if (channel.row.parquet()) return ".parquet";
  absl::string_view format = ".json";
  if (!channel.row.with_metadata() && channel.format() != RecordFormat::kJson)
    format = channel.format() == RecordFormat::kString ? ".txt" : ".bin";
  return absl::StrCat(format, ExtensionOf(channel.packing()));
}

ObjectNames FirehoseNamesOf(const Channel& channel) {
  const v1::FirehoseBucket& bucket = channel.firehose()->bucket();
  const auto packing = static_cast<Packing>(bucket.packing());
  const auto new_key = [&channel, &bucket, packing](
                           absl::string_view error_type, absl::Time time) {
    const bool is_parquet =
        channel.firehose()->has_conversion() && error_type.empty();
    // A redelivery must not take a source backup's errors for its own.
    const uint64_t version = channel.is_source_backup && !error_type.empty()
                                 ? 0
                                 : channel.row.firehose().version();
    return NewFirehoseKey(
        bucket, {channel.row.name(), version, time,
                 is_parquet ? ".parquet" : ExtensionOf(packing), error_type});
  };
  const auto record_key = [new_key](absl::string_view, absl::Time time) {
    return new_key("", time);
  };
  return {bucket.arn(), record_key, bucket.arn(),
          new_key,      packing,    bucket.kms_key_arn()};
}

}  // namespace

ObjectNames ObjectNamesOf(const Channel& channel, std::string stream_name) {
  if (channel.firehose() != nullptr) return FirehoseNamesOf(channel);
  // Keys sort by time. A batch that is written again gets other keys.
  const auto new_key = [&channel, stream = std::move(stream_name)](
                           absl::string_view key_template,
                           absl::string_view tag, absl::string_view extension,
                           absl::Time time) {
    const std::string suffix =
        time == kAnyKeyTime
            ? "*"
            : absl::StrFormat("%s%013d-%016x", tag, absl::ToUnixMillis(time),
                              Machine::Current().RandomBits());
    return ExpandKeyTemplate(key_template, {.channel_name = channel.row.name(),
                                            .channel_id = channel.id,
                                            .stream_name = stream,
                                            .time = time,
                                            .extension = extension,
                                            .suffix = suffix});
  };
  const auto record_key = [&channel, new_key](absl::string_view tag,
                                              absl::Time time) {
    return new_key(channel.row.destination().key_template(), tag,
                   RecordExtensionOf(channel), time);
  };
  const auto error_key = [&channel, new_key](
                             absl::string_view,
                             absl::Time time) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const std::string key,
                     new_key(kObjectKeyTemplate, "", ".json", time));
    return absl::StrCat(ErrorPrefixOf(channel), key);
  };
  const v1::ChannelDestination& to = channel.row.destination();
  return {.bucket_arn = to.bucket_arn(),
          .record_key = record_key,
          .error_bucket_arn = to.error_bucket_arn().empty()
                                  ? to.bucket_arn()
                                  : to.error_bucket_arn(),
          .error_key = error_key,
          .bucket_owner = ExpectedOwner(to, to.bucket_owner()),
          .error_bucket_owner = ExpectedOwner(to, to.error_bucket_owner())};
}

std::string ErrorDirectoryOf(const Channel& channel) {
  return absl::StrCat(ErrorPrefixOf(channel), "kinesis-channel/",
                      channel.row.name(), "/", channel.id, "/");
}

}  // namespace trireme
