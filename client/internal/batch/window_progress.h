// What a worker has done within the tumbling windows of a shard. It is stored
// as the lease's pending state, because the checkpoint stays before the oldest
// open window (docs/guides/batch-processing.md#tumbling-windows).
#ifndef TRIREME_CLIENT_INTERNAL_BATCH_WINDOW_PROGRESS_H_
#define TRIREME_CLIENT_INTERNAL_BATCH_WINDOW_PROGRESS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/user_record.h"

namespace trireme::client {

struct LaneProgress {
  RecordPosition finished;                 // The last record; empty if none.
  std::optional<absl::Time> window_start;  // Of a window without a final call.
  std::string state;                       // Of that window.

  bool operator==(const LaneProgress&) const = default;
};

struct WindowProgress {
  // The limit of Checkpointer::Prepare.
  static constexpr size_t kBytesMax = 64U << 10;

  // Nothing for the state of another kind of processor.
  static std::optional<WindowProgress> Parse(absl::string_view bytes);
  // It leaves out the lanes if they do not fit.
  std::string Encode() const;

  bool operator==(const WindowProgress&) const = default;

  std::string settings;   // One word. The lanes are valid only with the same.
  RecordPosition newest;  // That any worker has finished.
  // Without them, the next worker replays the open windows.
  std::vector<LaneProgress> lanes;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_BATCH_WINDOW_PROGRESS_H_
