#include "server/delivery/channels/firehose/firehose_checks.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "proto/common/processes/function_pool.h"
#include "server/delivery/channels/firehose/endpoint_access.h"
#include "server/delivery/channels/firehose/firehose_keys.h"
#include "server/delivery/channels/object_key.h"
#include "server/delivery/channels/object_programs.h"
#include "server/delivery/channels/record_stage.h"
#include "server/delivery/parquet/duckdb_command.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/objects/curl_connection.h"

namespace trireme {
namespace {

absl::Status CannotRun(absl::string_view reason) {
  return MakeError(ErrorReason::kInvalidArgument, reason);
}

// The API allows none of these, but a backup could contain anything.
bool IsMalformed(const v1::FirehoseDelivery& delivery) {
  const std::string& codec = delivery.conversion().codec();
  return delivery.buffer_bytes() == 0 ||
         delivery.buffer_bytes() > kBatchBytesMax ||
         delivery.function().event_bytes() > kFunctionPayloadBytesMax / 2 ||
         !IsValidHeaderValue(delivery.function().arn()) ||
         !IsValidHeaderValue(delivery.log_label()) ||
         !IsValidHeaderValue(delivery.bucket().kms_key_arn()) ||
         !IsValidHeaderValue(delivery.endpoint().common_attributes()) ||
         (delivery.has_conversion() && codec != "snappy" && codec != "gzip" &&
          codec != "uncompressed");
}

absl::Status CheckDelivery(const v1::FirehoseDelivery& delivery,
                           absl::string_view name,
                           const ChannelPlaces& places) {
  if (IsMalformed(delivery))
    return CannotRun("the settings of the delivery stream are malformed");
  const std::string& arn = delivery.bucket().arn();
  if (!IsBucketName(BucketOfArn(arn))) {
    return CannotRun(
        absl::StrCat("BucketARN '", arn,
                     "' is invalid: a bucket name must be 3 to 63 characters "
                     "from a-z, 0-9, '.', '_' and '-'"));
  }
  RETURN_IF_ERROR(CheckFirehoseKeys(delivery.bucket(), name));
  if (!delivery.bucket().kms_key_arn().empty() && places.buckets != "s3") {
    return CannotRun(
        "KMSEncryptionConfig needs buckets in S3, but the nodes write to "
        "directories; remove it, or set `channels` to s3");
  }
  if (delivery.has_function() && places.invoke == nullptr) {
    const auto program =
        FindTransformer(places.transformers, delivery.function().program());
    if (!program.ok()) {
      return CannotRun(absl::StrCat("cannot use the LambdaArn '",
                                    delivery.function().arn(),
                                    "': ", program.status().message()));
    }
  }
  if (delivery.has_conversion()) {
    const auto writer = FindDuckdb();
    if (!writer.ok()) return CannotRun(writer.status().message());
  }
  if (!delivery.has_endpoint()) return absl::OkStatus();
  return FindAllowedEndpoint(places, delivery.endpoint().url()).status();
}

}  // namespace

absl::Status CheckDeliveryStream(const v1::ChannelRow& row,
                                 const ChannelPlaces& places) {
  if (places.buckets.empty()) {
    return CannotRun(
        "a delivery stream needs an object store; set `channels` to a "
        "directory or to s3 in each node's configuration");
  }
  const v1::FirehoseRow& firehose = row.firehose();
  RETURN_IF_ERROR(CheckDelivery(firehose.delivery(), row.name(), places));
  if (!firehose.has_source_backup()) return absl::OkStatus();
  return CheckDelivery(firehose.source_backup(), row.name(), places);
}

}  // namespace trireme
