// SimTier is the object store to which a simulated cluster moves old records.
// Each request takes time, and may fail before or after it has taken effect.
#ifndef TRIREME_TESTS_SIM_NODE_SIM_TIER_H_
#define TRIREME_TESTS_SIM_NODE_SIM_TIER_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "storage/tier/tier_store.h"
#include "tests/sim/random.h"

namespace trireme::sim {

class SimTier {
 public:
  explicit SimTier(uint64_t seed) : random_(seed) {}

  // It must outlive the result.
  TierOptions Options(absl::Duration local_retention);

  void set_failure_chance(double chance) { failure_chance_ = chance; }
  // `on_step` runs on the node before and after each request of an upload or a
  // sweep takes effect.
  void OnStep(absl::AnyInvocable<void()> on_step) {
    on_step_ = std::move(on_step);
  }

  // While it is not mounted, an empty store is in its place.
  void set_mounted(bool is_mounted) { is_mounted_ = is_mounted; }
  // Whether a node has taken that empty store for a new tier.
  bool HasStrayMarker() const;
  // Until the first upload, nothing says which store is the tier.
  bool HasRecords() const;

  // By name.
  std::map<std::string, std::string>& objects() { return objects_; }
  uint64_t requests() const { return requests_; }

 private:
  class Connection;
  class Writer;

  std::map<std::string, std::string>& visible() {
    return is_mounted_ ? objects_ : strays_;
  }
  absl::Status Request(bool is_step, absl::FunctionRef<absl::Status()> effect);

  Random random_;
  double failure_chance_ = 0;
  absl::AnyInvocable<void()> on_step_;
  std::map<std::string, std::string> objects_;
  bool is_mounted_ = true;
  std::map<std::string, std::string> strays_;  // In the empty store.
  uint64_t requests_ = 0;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SIM_TIER_H_
