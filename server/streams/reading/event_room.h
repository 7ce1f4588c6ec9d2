// EventRoom bounds the memory of the events that are on their way to
// subscribers. The fuller it is, the smaller new events are. When it is full,
// subscriptions wait, and those whose subscribers have stopped reading are
// closed to make room (docs/internals/read-path.md#slow-subscribers).
//
// Owned by the Broker; outlives the subscriptions. Thread-safe.
#ifndef TRIREME_SERVER_STREAMS_READING_EVENT_ROOM_H_
#define TRIREME_SERVER_STREAMS_READING_EVENT_ROOM_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "server/base/api/record_encoding.h"

namespace trireme {

class EventRoom {
 public:
  // A part of the room, which is returned when the share is destroyed.
  class Share {
   public:
    Share() = default;
    Share(Share&& other) noexcept { *this = std::move(other); }
    Share& operator=(Share&& other) noexcept;
    ~Share();

    explicit operator bool() const { return room_ != nullptr; }

   private:
    friend class EventRoom;

    EventRoom* room_ = nullptr;
    uint64_t own_bytes_ = 0;
    // Buffers that other events may refer to as well. Each is charged once.
    std::vector<std::shared_ptr<const std::string>> buffers_;
  };

  struct Request {
    // The size of the copy that the transport makes; 0: it sends the run's own
    // buffers.
    uint64_t copied_bytes = 0;
    // The subscriber has read an event before, so it waits in a separate line.
    bool is_proven = false;
    // What `granted` was called with; empty on the first attempt.
    Share reservation;
    // Called once there is room, if Hold has failed. It must not call the room.
    absl::AnyInvocable<void(Share reservation)> granted;
  };

  // The room is exceeded by one event at most.
  explicit EventRoom(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // How many bytes of records the next event should have, for a subscriber that
  // has read `prompt_bytes` without a delay.
  size_t EventBytes(uint64_t prompt_bytes = 0) const;
  // Charges the memory that `run` keeps alive; it may give the run smaller
  // buffers. An empty share means that there is no room: drop the run, and read
  // it again once `request.granted` has been called.
  Share Hold(RecordRun* run, Request request);

  bool has_waiters() const { return waiter_count_ > 0; }
  uint64_t held_bytes() const { return held_; }
  void CountEviction() { ++eviction_count_; }
  uint64_t eviction_count() const { return eviction_count_; }

 private:
  struct Waiter {
    uint64_t bytes = 0;
    absl::AnyInvocable<void(Share)> granted;
  };

  // What holding the run would add to `held_`.
  uint64_t CostOf(const RecordRun& run) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool Admits(uint64_t cost) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Share Take(uint64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Return(const Share& share);
  // Large events leave the last quarter to small ones.
  uint64_t large_bytes_max() const { return bytes_max_ / 4 * 3; }

  const uint64_t bytes_max_;  // Set at construction.

  // Written under mu_.
  std::atomic<uint64_t> held_ = 0;
  std::atomic<size_t> waiter_count_ = 0;

  std::atomic<uint64_t> eviction_count_ = 0;

  absl::Mutex mu_;
  // How many shares refer to each buffer.
  absl::flat_hash_map<const std::string*, uint32_t> buffers_
      ABSL_GUARDED_BY(mu_);
  // By Request::is_proven. The two lines take turns.
  std::array<std::deque<Waiter>, 2> lines_ ABSL_GUARDED_BY(mu_);
  bool last_line_ ABSL_GUARDED_BY(mu_) = false;
  // The line of new subscribers is served from both ends in turn, so that a
  // crowd that never reads does not keep out those that come after it.
  bool serves_newest_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_EVENT_ROOM_H_
