// What a node is told of channels: by its configuration, or its command line.
#ifndef TRIREME_SERVER_API_CHANNEL_PLACES_H_
#define TRIREME_SERVER_API_CHANNEL_PLACES_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace trireme {

class ObjectStore;

// The store of a bucket, by its ARN.
using OpenBucket = std::function<absl::StatusOr<std::unique_ptr<ObjectStore>>(
    const std::string& bucket_arn)>;

struct ChannelPlaces {
  // A folder, of which each bucket is one, or "s3". Empty: nothing is
  // delivered.
  std::string buckets;
  // The folder of programs that records may go through; empty: there are none.
  std::string transformers;
  // Opens buckets instead of `buckets`, unless it is null.
  OpenBucket open = nullptr;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_API_CHANNEL_PLACES_H_
