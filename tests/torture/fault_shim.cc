// A library for LD_PRELOAD that shifts a process's clocks and makes its syncs
// slow or fail. The file that FAULT_CONTROLS names controls it while it runs.
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cerrno>
#include <cstdarg>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <string>
#include <system_error>

namespace {

constexpr int64_t kSecond = 1'000'000'000;
// A deadline beyond this is of the wall clock, because no uptime is that long.
constexpr time_t kUptimeMax = 1'000'000'000;
// Later deadlines mean "never", and would overflow.
constexpr time_t kDeadlineMax = 8'000'000'000;

// The same layout as Controls in machine.py.
struct Controls {
  std::atomic<int64_t> jump_ns;   // Added to the wall clock.
  std::atomic<int64_t> drift_ns;  // Added to all clocks.
  std::atomic<int64_t> sync_delay_ns;
  std::atomic<int64_t> syncs_to_fail;
  // Added to all but the monotonic clock, as if the machine had been suspended.
  std::atomic<int64_t> suspended_ns;
};

Controls& TheControls() {
  static Controls* const controls = [] {
    const char* const path = std::getenv("FAULT_CONTROLS");
    const int file = open(path == nullptr ? "" : path, O_RDWR | O_CLOEXEC);
    void* const memory = mmap(nullptr, sizeof(Controls), PROT_READ | PROT_WRITE,
                              MAP_SHARED, file, 0);
    if (memory == MAP_FAILED) {
      std::perror("cannot map the file that FAULT_CONTROLS names");
      std::abort();
    }
    close(file);
    return static_cast<Controls*>(memory);
  }();
  return *controls;
}

template <typename Function>
Function* Real(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

int64_t OffsetOf(clockid_t clock) {
  const Controls& controls = TheControls();
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)
    return controls.jump_ns + controls.drift_ns + controls.suspended_ns;
  if (clock == CLOCK_BOOTTIME) return controls.drift_ns + controls.suspended_ns;
  if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE)
    return controls.drift_ns;
  return 0;
}

int64_t Nanoseconds(const timespec& time) {
  return std::min(time.tv_sec, kDeadlineMax) * kSecond + time.tv_nsec;
}

timespec Timespec(int64_t nanoseconds) {
  nanoseconds = std::max<int64_t>(nanoseconds, 1);
  return {nanoseconds / kSecond, nanoseconds % kSecond};
}

int64_t ShiftedNow(clockid_t clock) {
  timespec now;
  clock_gettime(clock, &now);
  return Nanoseconds(now);
}

// The kernel lengthens and shortens a wait when its clock is set. To do the
// same, a wait lasts a second at most and then ends as a spurious wake-up.
timespec EndOfSlice(clockid_t clock, const timespec& deadline) {
  return Timespec(std::min(Nanoseconds(deadline), ShiftedNow(clock) + kSecond) -
                  OffsetOf(clock));
}

bool HasPassed(clockid_t clock, const timespec& deadline) {
  return ShiftedNow(clock) >= Nanoseconds(deadline);
}

bool IsLogSegment(int file) {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file),
                                       error)
      .filename()
      .string()
      .starts_with("segment-");
}

int Sync(int (*real)(int), int file) {
  Controls& controls = TheControls();
  if (const int64_t delay = controls.sync_delay_ns; delay > 0) {
    const timespec pause = Timespec(delay);
    nanosleep(&pause, nullptr);
  }
  // A node may try another file again, such as an object of a channel.
  if (controls.syncs_to_fail == 0 || !IsLogSegment(file) ||
      controls.syncs_to_fail.exchange(0) == 0)
    return real(file);
  errno = EIO;
  return -1;
}

// Before any thread starts, because a contended static would call syscall().
[[gnu::constructor]] void Initialize() {
  ShiftedNow(CLOCK_REALTIME);
  syscall(SYS_getpid);
}

}  // namespace

extern "C" {

int fsync(int file) {
  static auto* const real = Real<int(int)>("fsync");
  return Sync(real, file);
}

int fdatasync(int file) {
  static auto* const real = Real<int(int)>("fdatasync");
  return Sync(real, file);
}

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  static auto* const real = Real<int(clockid_t, timespec*)>("clock_gettime");
  const int result = real(clock, time);
  if (result == 0) *time = Timespec(Nanoseconds(*time) + OffsetOf(clock));
  return result;
}

// The type of its second parameter depends on the version of glibc.
int ShiftedTimeOfDay(timeval* time, void*) noexcept __asm__("gettimeofday");
int ShiftedTimeOfDay(timeval* time, void*) noexcept {
  const timespec now = Timespec(ShiftedNow(CLOCK_REALTIME));
  *time = {now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* result) noexcept {
  const time_t now = ShiftedNow(CLOCK_REALTIME) / kSecond;
  if (result != nullptr) *result = now;
  return now;
}

int timerfd_settime(int timer, int flags, const itimerspec* value,
                    itimerspec* old) noexcept {
  static auto* const real =
      Real<int(int, int, const itimerspec*, itimerspec*)>("timerfd_settime");
  itimerspec shifted = *value;
  const int64_t at = Nanoseconds(value->it_value);
  if ((flags & TFD_TIMER_ABSTIME) != 0 && at != 0)
    shifted.it_value = Timespec(at - OffsetOf(CLOCK_MONOTONIC));
  return real(timer, flags, &shifted, old);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           clockid_t clock, const timespec* deadline) {
  static auto* const real =
      Real<int(pthread_cond_t*, pthread_mutex_t*, clockid_t, const timespec*)>(
          "pthread_cond_clockwait");
  const timespec end = EndOfSlice(clock, *deadline);
  const int result = real(condition, mutex, clock, &end);
  return result == ETIMEDOUT && !HasPassed(clock, *deadline) ? 0 : result;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                           const timespec* deadline) {
  return pthread_cond_clockwait(
      condition, mutex,
      deadline->tv_sec > kUptimeMax ? CLOCK_REALTIME : CLOCK_MONOTONIC,
      deadline);
}

// Abseil and libstdc++ wait on futexes through this function, and gRPC for
// Python reads the clock with it.
long syscall(long number, ...) noexcept {
  static auto* const real = Real<long(long, ...)>("syscall");
  long arguments[6];
  va_list list;
  va_start(list, number);
  for (long& argument : arguments) argument = va_arg(list, long);
  va_end(list);
  const auto [address, operation, value, timeout, other, bits] = arguments;
  if (number == SYS_clock_gettime) {
    return clock_gettime(static_cast<clockid_t>(address),
                         std::bit_cast<timespec*>(operation));
  }
  if (number != SYS_futex || timeout == 0 ||
      (static_cast<int>(operation) & FUTEX_CMD_MASK) != FUTEX_WAIT_BITSET)
    return real(number, address, operation, value, timeout, other, bits);
  const clockid_t clock = (operation & FUTEX_CLOCK_REALTIME) != 0
                              ? CLOCK_REALTIME
                              : CLOCK_MONOTONIC;
  const timespec& deadline = *std::bit_cast<const timespec*>(timeout);
  const timespec end = EndOfSlice(clock, deadline);
  const long result =
      real(number, address, operation, value, &end, other, bits);
  return result < 0 && errno == ETIMEDOUT && !HasPassed(clock, deadline)
             ? 0
             : result;
}

}  // extern "C"
