// How tests allow for the cost of a sanitizer.
#ifndef TRIREME_TESTS_SANITIZERS_SLOWDOWN_H_
#define TRIREME_TESTS_SANITIZERS_SLOWDOWN_H_

#include "absl/base/config.h"

namespace trireme {

// Tests multiply their deadlines, and divide their seeds, by this factor.
#if defined(ABSL_HAVE_ADDRESS_SANITIZER) || defined(ABSL_HAVE_THREAD_SANITIZER)
inline constexpr int kSlowdown = 10;
#else
inline constexpr int kSlowdown = 1;
#endif

}  // namespace trireme

#endif  // TRIREME_TESTS_SANITIZERS_SLOWDOWN_H_
