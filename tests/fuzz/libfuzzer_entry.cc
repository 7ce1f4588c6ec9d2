// Gives libFuzzer the target that TRIREME_FUZZ_TARGET names.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "tests/fuzz/fuzz_targets.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const auto target =
      trireme::FuzzTarget::Named(std::getenv("TRIREME_FUZZ_TARGET"));
  target(data, size);
  return 0;
}
