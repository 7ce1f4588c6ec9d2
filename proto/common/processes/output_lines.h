// OutputLines reads what child processes write to a pipe, and passes it on line
// by line from its own thread.
#ifndef TRIREME_PROTO_COMMON_PROCESSES_OUTPUT_LINES_H_
#define TRIREME_PROTO_COMMON_PROCESSES_OUTPUT_LINES_H_

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

class OutputLines {
 public:
  using Take = std::function<void(absl::string_view line)>;

  // A longer line is passed on in pieces.
  static constexpr size_t kLineBytesMax = 16U << 10;

  // Errors: Unavailable.
  static absl::StatusOr<std::unique_ptr<OutputLines>> Start(Take take);
  // It passes on what is in the pipe, but does not wait for its writers.
  ~OutputLines();

  // For ChildOptions::output.
  int descriptor() const { return write_end_; }

 private:
  OutputLines(int read_end, int write_end, Take take)
      : read_end_(read_end),
        write_end_(write_end),
        take_(std::move(take)),
        thread_([this] { Run(); }) {}

  void Run();
  void Add(absl::string_view bytes);

  // Set at construction.
  const int read_end_;
  const int write_end_;
  const Take take_;

  std::atomic<bool> stopping_ = false;
  std::string line_;  // Owned by the thread.
  std::thread thread_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROCESSES_OUTPUT_LINES_H_
