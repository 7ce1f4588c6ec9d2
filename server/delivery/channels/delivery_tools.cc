#include "server/delivery/channels/delivery_tools.h"

#include <algorithm>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "server/delivery/channels/batch_memory.h"
#include "server/delivery/channels/object_key.h"
#include "server/delivery/channels/object_names.h"
#include "server/streams/tables/outlet_table.h"
#include "storage/base/monotonic_event.h"
#include "storage/base/status_macros.h"

namespace trireme {

absl::StatusOr<std::unique_ptr<ObjectStore>> DeliveryTools::OpenBucket(
    const std::string& bucket_arn, const std::string& expected_owner,
    const std::string& kms_key) const {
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
       .on_retry =
           [report = report](const absl::Status& failure) {
             report(failure.message());
           },
       .kms_key = kms_key,
       .expected_owner = expected_owner});
}

absl::StatusOr<std::unique_ptr<ObjectStore>> DeliveryTools::OpenErrorBucket(
    const Channel& channel) const {
  const ObjectNames names = ObjectNamesOf(channel, /*stream_name=*/"");
  return OpenBucket(names.error_bucket_arn, names.error_bucket_owner);
}

std::string LogNameOf(const Channel& channel) {
  if (channel.firehose() == nullptr)
    return absl::StrCat("channel ", channel.row.name());
  const std::string& label = channel.firehose()->log_label();
  return absl::StrCat(channel.is_source_backup ? "the source backup of " : "",
                      "delivery stream ", channel.row.name(),
                      label.empty() ? "" : absl::StrCat(" (", label, ")"));
}

bool StopsRetrying(const Channel& channel, const DeliveryTools& tools) {
  if (tools.stops() || (tools.is_superseded && tools.is_superseded()))
    return true;
  const std::optional<Channel> current =
      ChannelTable(tools.tables).Find(channel.id);
  return current &&
         current->row.firehose().version() > channel.row.firehose().version();
}

absl::Status PauseBeforeRetry(const Channel& channel,
                              const DeliveryTools& tools,
                              absl::Duration duration) {
  constexpr absl::Duration kPollPeriod = absl::Milliseconds(100);
  for (;; duration -= kPollPeriod) {
    if (StopsRetrying(channel, tools))
      return absl::CancelledError("the delivery was cancelled");
    if (duration <= absl::ZeroDuration()) return absl::OkStatus();
    MonotonicEvent().WaitFor(std::min(duration, kPollPeriod));
  }
}

absl::Status RetryOutage(const Channel& channel, const DeliveryTools& tools,
                         absl::FunctionRef<absl::Status()> attempt) {
  Backoff backoff(absl::Milliseconds(500), absl::Seconds(10));
  for (;;) {
    absl::Status ended = attempt();
    if (ended.ok() || absl::IsCancelled(ended) || !tools.is_superseded)
      return ended;
    tools.report(ended.message());
    RETURN_IF_ERROR(PauseBeforeRetry(channel, tools, backoff.Next()));
  }
}

}  // namespace trireme
