#include "server/base/api/task.h"

#include <array>
#include <mutex>
#include <new>

#include "absl/base/config.h"

namespace trireme::task_internal {
namespace {

// A request's frames are allocated on one thread and freed on another, and some
// exceed 1 KiB. Both take malloc's slow path, so freed frames are kept in lists
// by size. Sanitizers must see each allocation, and get no lists.
#if defined(ABSL_HAVE_ADDRESS_SANITIZER) || defined(ABSL_HAVE_THREAD_SANITIZER)
constexpr size_t kFrameSizeClasses = 0;
#else
constexpr size_t kFrameSizeClasses = 24;
#endif
constexpr size_t kFrameSizeStep = 128;
constexpr size_t kFreeFrameBytesMax = 128 << 10;  // In each list.

struct FreeFrame {
  FreeFrame* next;
};
struct alignas(64) FreeFrames {
  std::mutex mu;
  FreeFrame* first = nullptr;
  size_t bytes = 0;
};
constinit std::array<FreeFrames, kFrameSizeClasses> free_frames;

size_t SizeClassOf(size_t bytes) { return (bytes - 1) / kFrameSizeStep; }
size_t BytesOfClass(size_t index) { return (index + 1) * kFrameSizeStep; }

}  // namespace

void* Frame::operator new(size_t bytes) {
  const size_t index = SizeClassOf(bytes);
  if (index >= free_frames.size()) return ::operator new(bytes);
  FreeFrames& list = free_frames[index];
  if (const std::scoped_lock lock(list.mu); list.first != nullptr) {
    list.bytes -= BytesOfClass(index);
    FreeFrame* const frame = list.first;
    list.first = frame->next;
    return frame;
  }
  return ::operator new(BytesOfClass(index));
}

void Frame::operator delete(void* frame, size_t bytes) {
  const size_t index = SizeClassOf(bytes);
  if (index < free_frames.size()) {
    FreeFrames& list = free_frames[index];
    const std::scoped_lock lock(list.mu);
    if (list.bytes < kFreeFrameBytesMax) {
      list.bytes += BytesOfClass(index);
      list.first = new (frame) FreeFrame{list.first};
      return;
    }
  }
  ::operator delete(frame);
}

}  // namespace trireme::task_internal
