#include "storage/store/flush_pace.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace trireme {
namespace {

constexpr uint64_t kTableBytes = 128 << 20;

struct PacedFlush {
  double paused_s = 0;
  double arrived_bytes = 0;
  int large_pieces = 0;
};

// On a disk of 300 MB/s.
PacedFlush FlushBeside(double arriving_bytes_per_s) {
  FlushPace pace;
  PacedFlush flush;
  for (uint64_t written = 0; written < kTableBytes;) {
    const FlushPace::Piece piece =
        pace.Next(written, static_cast<uint64_t>(flush.arrived_bytes));
    if (piece.follows_pause)
      flush.paused_s += absl::ToDoubleSeconds(FlushPace::kPause);
    if (piece.bytes_max == FlushPace::kLargeBytes) ++flush.large_pieces;
    written += piece.bytes_max;
    const double took_s = flush.paused_s + static_cast<double>(written) / 300e6;
    flush.arrived_bytes = took_s * arriving_bytes_per_s;
  }
  return flush;
}

TEST(FlushPaceTest, MakesNoPausesWhileNothingArrives) {
  EXPECT_EQ(FlushBeside(0).paused_s, 0);
}

TEST(FlushPaceTest, PausesButEndsBeforeMuchMoreThanHalfAsMuchHasArrived) {
  for (const double rate : {1e3, 1e6, 20e6, 100e6}) {
    const PacedFlush flush = FlushBeside(rate);
    EXPECT_GT(flush.paused_s, 0.2) << rate;
    EXPECT_LT(flush.arrived_bytes, 0.51 * kTableBytes) << rate;
    EXPECT_EQ(flush.large_pieces, 0) << rate;
  }
}

TEST(FlushPaceTest, TakesLargePiecesWhenItFallsBehind) {
  const PacedFlush flush = FlushBeside(250e6);
  EXPECT_EQ(flush.paused_s, 0);
  EXPECT_GT(flush.large_pieces, 100);
}

TEST(FlushPaceTest, PausesEndSoonAfterTheLastArrival) {
  FlushPace pace;
  for (int i = 0; i < FlushPace::kIdlePausesMax; ++i)
    EXPECT_TRUE(pace.Next(1'000, 1).follows_pause);
  EXPECT_FALSE(pace.Next(1'000, 1).follows_pause);
  EXPECT_TRUE(pace.Next(1'000, 2).follows_pause);
}

}  // namespace
}  // namespace trireme
