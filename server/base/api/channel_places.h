// What a node is told of channels: by its configuration, or its command line.
#ifndef TRIREME_SERVER_BASE_API_CHANNEL_PLACES_H_
#define TRIREME_SERVER_BASE_API_CHANNEL_PLACES_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace trireme {

class ObjectStore;
struct CurlRequest;
struct Invocation;
struct S3Answer;

// The store of a bucket, by its ARN.
using OpenBucket = std::function<absl::StatusOr<std::unique_ptr<ObjectStore>>(
    const std::string& bucket_arn)>;

// Delivery streams may send records to this URL, and to paths below it.
struct AllowedEndpoint {
  std::string url;
  std::string authorities = {};  // A CA bundle, or empty for the default.
};

struct ChannelPlaces {
  // A folder, of which each bucket is one, or "s3". Empty: nothing is
  // delivered.
  std::string buckets;
  // The folder of programs that records may go through; empty: there are none.
  std::string transformers;
  // Opens buckets instead of `buckets`, unless it is null.
  OpenBucket open = nullptr;
  std::vector<AllowedEndpoint> endpoints = {};
  // Of one invocation of a delivery stream's Lambda handler.
  absl::Duration function_timeout = absl::Seconds(60);
  // These replace the handlers' processes and the network, unless they are
  // null.
  std::function<Invocation(const std::string& event)> invoke = nullptr;
  std::function<absl::StatusOr<S3Answer>(const CurlRequest&)> post = nullptr;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_CHANNEL_PLACES_H_
