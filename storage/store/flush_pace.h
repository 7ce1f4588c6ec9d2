// FlushPace is how a table goes to the disk that the segment log needs too.
//
// The log's fsync waits for the piece that the disk has, so pieces are small,
// with pauses between them while records arrive. But a flush that is not well
// ahead of what arrives would end with full memory, and all puts stopped: it
// makes no pauses, and when it falls further behind takes large pieces, for a
// busy disk is shared out by pieces.
//
// A value, one for each file.
#ifndef TRIREME_STORAGE_STORE_FLUSH_PACE_H_
#define TRIREME_STORAGE_STORE_FLUSH_PACE_H_

#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/time/time.h"

namespace trireme {

class FlushPace {
 public:
  static constexpr size_t kSmallBytes = 64 << 10;
  static constexpr size_t kLargeBytes = 1 << 20;
  static constexpr absl::Duration kPause = absl::Milliseconds(2);
  // After so many in which nothing arrived, the log does not need the disk.
  static constexpr int kIdlePausesMax = 4;

  struct Piece {
    size_t bytes_max = 0;
    bool follows_pause = false;
  };

  // `written` bytes of the file are there, and `arrived` have come into memory
  // since it was begun.
  Piece Next(uint64_t written, uint64_t arrived) {
    if (std::exchange(arrived_, arrived) != arrived)
      pauses_left_ = kIdlePausesMax;
    if (written + kLargeBytes < arrived + arrived / 2) return {kLargeBytes};
    if (written < 2 * arrived || pauses_left_ == 0) return {kSmallBytes};
    --pauses_left_;
    return {kSmallBytes, /*follows_pause=*/true};
  }

 private:
  uint64_t arrived_ = 0;
  int pauses_left_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_FLUSH_PACE_H_
