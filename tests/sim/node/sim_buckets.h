// SimBuckets is the object store of a simulation. Writing an object takes time
// and may fail. It keeps the lines of the finished objects, by bucket.
#ifndef TRIREME_TESTS_SIM_NODE_SIM_BUCKETS_H_
#define TRIREME_TESTS_SIM_NODE_SIM_BUCKETS_H_

#include <map>
#include <string>
#include <vector>

#include "server/api/channel_places.h"
#include "tests/sim/random.h"

namespace trireme::sim {

class SimBuckets {
 public:
  explicit SimBuckets(uint64_t seed) : random_(seed) {}

  // For ChannelPlaces. The buckets must outlive the result.
  OpenBucket Opener();
  void set_failure_chance(double chance) { failure_chance_ = chance; }
  std::vector<std::string> LinesOf(const std::string& bucket_arn) const;

 private:
  class Bucket;
  class Writer;

  Random random_;
  double failure_chance_ = 0;
  std::map<std::string, std::string> contents_;  // All objects of each bucket.
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SIM_BUCKETS_H_
