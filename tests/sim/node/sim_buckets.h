// SimBuckets is the object store of a simulation. Writing an object takes time
// and may fail. It keeps the lines of the finished objects, by bucket. It also
// stands for the Lambda handler and the HTTP endpoint of delivery streams,
// which are slow and fail often.
#ifndef TRIREME_TESTS_SIM_NODE_SIM_BUCKETS_H_
#define TRIREME_TESTS_SIM_NODE_SIM_BUCKETS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "server/base/api/channel_places.h"
#include "tests/sim/random.h"

namespace trireme::sim {

class SimBuckets {
 public:
  explicit SimBuckets(uint64_t seed) : random_(seed) {}

  static constexpr absl::string_view kEndpoint = "https://endpoint.example/";

  // The buckets must outlive the result.
  ChannelPlaces Places();
  void set_failure_chance(double chance) { failure_chance_ = chance; }
  // Those of a bucket, or those that the endpoint has accepted at the path
  // `bucket_arn`. The line of a failed record is replaced by its data.
  std::vector<std::string> LinesOf(const std::string& bucket_arn) const;
  // Whether the endpoint got different records under one request ID.
  bool has_ambiguous_id() const { return has_ambiguous_id_; }

 private:
  class Bucket;
  class Writer;

  Invocation Invoke(const std::string& event);
  absl::StatusOr<S3Answer> Post(const CurlRequest& request);

  Random random_;
  std::map<std::string, std::string> requests_;  // Their records, by ID.
  bool has_ambiguous_id_ = false;
  double failure_chance_ = 0;
  std::map<std::string, std::string> contents_;  // All objects of each bucket.
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SIM_BUCKETS_H_
