// A lease's pending state may come from any program that has joined the group.
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "client/internal/batch/window_progress.h"
#include "proto/common/check.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::client::window_progress_fuzz {
namespace {

void Check(const std::string& bytes) {
  const auto progress = WindowProgress::Parse(bytes);
  if (!progress || bytes.size() > WindowProgress::kBytesMax / 2) return;
  CHECK(WindowProgress::Parse(progress->Encode()) == progress, bytes);
}

void Fuzz(const uint8_t* data, size_t size) {
  const std::string text = Input(data, size).Rest();
  Check(text);
  Check(absl::StrCat("windows 60,whole 49 0 48 1 1700000040 2\n", text));
  Check(absl::StrCat("windows 60,whole 49 0 48 1 ", text, " 0\n"));
  Check(absl::StrCat("windows 60,whole 49 0 48 1  ", text.size() % 7, "\n",
                     text));
}

const FuzzTarget kTarget("window_progress_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::client::window_progress_fuzz
