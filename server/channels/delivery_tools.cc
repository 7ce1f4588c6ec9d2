#include "server/channels/delivery_tools.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace trireme {

absl::StatusOr<std::unique_ptr<ObjectStore>> DeliveryTools::OpenBucket(
    const std::string& bucket_arn) const {
  if (places.open != nullptr) return places.open(bucket_arn);
  if (places.buckets.empty()) {
    return absl::FailedPreconditionError(
        "a node has no object store; set `channels` in every node's "
        "configuration");
  }
  const std::string bucket = bucket_arn.substr(bucket_arn.rfind(':') + 1);
  return ObjectStore::Open(
      absl::StrCat(places.buckets == "s3" ? "s3:/" : places.buckets, "/",
                   bucket),
      {.for_group = true,
       .must_exist = !makes_buckets,
       .stops = stops,
       .on_retry = [report = report](const absl::Status& failure) {
         report(failure.message());
       }});
}

}  // namespace trireme
