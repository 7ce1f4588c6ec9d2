// All fuzz targets are in one program. Each file defines its target in a
// namespace of its own, and registers it with a constant:
//
//   const FuzzTarget kTarget("csv_fuzz", Fuzz);
#ifndef TRIREME_TESTS_FUZZ_FUZZ_TARGETS_H_
#define TRIREME_TESTS_FUZZ_FUZZ_TARGETS_H_

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>

namespace trireme {

class FuzzTarget {
 public:
  using Function = void (*)(const uint8_t* data, size_t size);

  FuzzTarget(const char* name, Function function) { All()[name] = function; }

  // It lists the targets and exits if none has this name.
  static Function Named(const char* name) {
    if (name != nullptr && All().contains(name)) return All()[name];
    std::fprintf(stderr, "Choose one of these fuzz targets:\n");
    for (const auto& [known, function] : All()) {
      std::fprintf(stderr, "  %s\n", known.c_str());
    }
    std::exit(2);
  }

 private:
  static std::map<std::string, Function>& All() {
    static std::map<std::string, Function> targets;
    return targets;
  }
};

}  // namespace trireme

#endif  // TRIREME_TESTS_FUZZ_FUZZ_TARGETS_H_
