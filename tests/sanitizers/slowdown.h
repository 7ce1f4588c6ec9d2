// How tests allow for the cost of a sanitizer.
#ifndef TRIREME_TESTS_SANITIZERS_SLOWDOWN_H_
#define TRIREME_TESTS_SANITIZERS_SLOWDOWN_H_

#include "absl/base/config.h"

namespace trireme {

// Tests multiply their deadlines by this factor.
#if defined(ABSL_HAVE_ADDRESS_SANITIZER) || defined(ABSL_HAVE_THREAD_SANITIZER)
inline constexpr int kSlowdown = 10;
#else
inline constexpr int kSlowdown = 1;
#endif

// A number of seeds or records, divided by that factor and rounded up.
template <typename Count>
constexpr Count ScaledDown(Count count) {
  return (count + kSlowdown - 1) / kSlowdown;
}

}  // namespace trireme

#endif  // TRIREME_TESTS_SANITIZERS_SLOWDOWN_H_
