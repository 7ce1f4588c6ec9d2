// A limit on the work that a schema from a client can cause.
#ifndef TRIREME_SERVER_SCHEMAS_STEP_BUDGET_H_
#define TRIREME_SERVER_SCHEMAS_STEP_BUDGET_H_

#include <cstddef>

namespace trireme {

// Bounds the work of one check. It counts steps, not time, so that all nodes
// of a cluster reach the same result.
class StepBudget {
 public:
  explicit StepBudget(size_t steps) : left_(steps) {}

  // Returns false once the budget is exhausted.
  bool Spend(size_t steps) {
    left_ = steps < left_ ? left_ - steps : 0;
    return left_ > 0;
  }
  void Exhaust() { left_ = 0; }
  bool is_exhausted() const { return left_ == 0; }

 private:
  size_t left_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_STEP_BUDGET_H_
