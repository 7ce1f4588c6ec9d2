// The keys of a delivery stream's objects
// (docs/guides/firehose.md#deliver-to-s3).
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FIREHOSE_KEYS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FIREHOSE_KEYS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

struct FirehoseKey {
  absl::string_view stream_name;  // Of the delivery stream.
  uint64_t version = 0;
  absl::Time time;
  absl::string_view extension = {};   // Unless the bucket has its own.
  absl::string_view error_type = {};  // Empty for an object of records.
  absl::string_view random = {};      // Replaces the random strings.
};

// All errors are InvalidArgumentException, and name the setting.
absl::StatusOr<absl::TimeZone> TimeZoneOf(const v1::FirehoseBucket& bucket);
// Each call returns another key.
absl::StatusOr<std::string> NewFirehoseKey(const v1::FirehoseBucket& bucket,
                                           const FirehoseKey& key);
absl::Status CheckFirehoseKeys(const v1::FirehoseBucket& bucket,
                               absl::string_view stream_name);

// The directory that has all error objects of this type.
absl::StatusOr<std::string> FirehoseErrorDirectory(
    const v1::FirehoseBucket& bucket, absl::string_view error_type);
// Whether NewFirehoseKey could have returned `key` for such an object. The
// version 0 does not count.
bool IsFirehoseErrorKey(const v1::FirehoseBucket& bucket,
                        absl::string_view stream_name,
                        absl::string_view error_type, absl::string_view key);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FIREHOSE_KEYS_H_
