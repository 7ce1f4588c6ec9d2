// The buckets and the keys of the objects of one batch.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_NAMES_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_NAMES_H_

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/channel_api.h"

namespace trireme {

struct ObjectNames {
  // Each call returns a new key, for records that have arrived at `time`.
  using NewKey = std::function<absl::StatusOr<std::string>(absl::string_view,
                                                           absl::Time time)>;

  std::string bucket_arn;
  NewKey record_key;  // It takes the tag of StagedObjects::Create.
  std::string error_bucket_arn;
  NewKey error_key;  // It takes one of kErrorOutputTypes.
  Packing error_packing = Packing::kNone;
  std::string kms_key = {};
  // As ObjectStoreOptions::expected_owner.
  std::string bucket_owner = {};
  std::string error_bucket_owner = {};
};

// `channel` must outlive the result.
ObjectNames ObjectNamesOf(const Channel& channel, std::string stream_name);

// The API requires an expected owner. No account has this ID, so it means any.
inline constexpr absl::string_view kAnyBucketOwner = "000000000000";

// The directory that has all error objects of a channel that is no delivery
// stream. It ends with a slash.
std::string ErrorDirectoryOf(const Channel& channel);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_NAMES_H_
