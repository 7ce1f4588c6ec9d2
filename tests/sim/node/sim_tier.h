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

  // By name.
  std::map<std::string, std::string>& objects() { return objects_; }
  uint64_t requests() const { return requests_; }

 private:
  class Connection;
  class Writer;

  absl::Status Request(bool is_step, absl::FunctionRef<absl::Status()> effect);

  Random random_;
  double failure_chance_ = 0;
  absl::AnyInvocable<void()> on_step_;
  std::map<std::string, std::string> objects_;
  uint64_t requests_ = 0;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SIM_TIER_H_
