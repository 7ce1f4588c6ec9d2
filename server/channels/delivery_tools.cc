#include "server/channels/delivery_tools.h"

#include <optional>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "server/channels/batch_memory.h"
#include "server/channels/object_key.h"
#include "server/tables/outlet_table.h"

namespace trireme {

absl::StatusOr<std::unique_ptr<ObjectStore>> DeliveryTools::OpenBucket(
    const std::string& bucket_arn) const {
  if (places.open != nullptr) return places.open(bucket_arn);
  if (places.buckets.empty()) {
    return absl::FailedPreconditionError(
        "a node has no object store; set `channels` in every node's "
        "configuration");
  }
  const std::string bucket = BucketOfArn(bucket_arn);
  return ObjectStore::Open(
      absl::StrCat(places.buckets == "s3" ? "s3:/" : places.buckets, "/",
                   bucket),
      {.for_group = true,
       .must_exist = !makes_buckets,
       .part_bytes = kUploadPartBytes,
       .stops = stops,
       .on_retry = [report = report](const absl::Status& failure) {
         report(failure.message());
       }});
}

std::string LogNameOf(const Channel& channel) {
  if (channel.firehose() == nullptr)
    return absl::StrCat("channel ", channel.row.name());
  const std::string& label = channel.firehose()->log_label();
  return absl::StrCat(channel.is_source_backup ? "the source backup of " : "",
                      "delivery stream ", channel.row.name(),
                      label.empty() ? "" : absl::StrCat(" (", label, ")"));
}

std::function<bool()> UntilUpdated(const Channel& channel,
                                   const DeliveryTools& tools) {
  return [&channel, &tools] {
    if (tools.stops()) return true;
    const std::optional<Channel> current =
        ChannelTable(tools.tables).Find(channel.id);
    return current &&
           current->row.firehose().version() > channel.row.firehose().version();
  };
}

}  // namespace trireme
