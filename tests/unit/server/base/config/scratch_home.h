// ScratchHome gives a test an empty home directory and an empty working
// directory, and restores the previous ones when it is destroyed.
#ifndef TRIREME_TESTS_UNIT_SERVER_BASE_CONFIG_SCRATCH_HOME_H_
#define TRIREME_TESTS_UNIT_SERVER_BASE_CONFIG_SCRATCH_HOME_H_

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>

#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {

class ScratchHome {
 public:
  ScratchHome() {
    if (const char* const home = std::getenv("HOME")) previous_home_ = home;
    ::setenv("HOME", path().c_str(), /*replace=*/1);
    std::filesystem::current_path(work_.path());
  }
  ~ScratchHome() {
    std::filesystem::current_path(previous_work_);
    if (previous_home_.has_value()) {
      ::setenv("HOME", previous_home_->c_str(), /*replace=*/1);
    } else {
      ::unsetenv("HOME");
    }
  }

  const std::string& path() const { return home_.path(); }

 private:
  const TemporaryDirectory home_;
  const TemporaryDirectory work_;
  const std::filesystem::path previous_work_ = std::filesystem::current_path();
  std::optional<std::string> previous_home_;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_BASE_CONFIG_SCRATCH_HOME_H_
