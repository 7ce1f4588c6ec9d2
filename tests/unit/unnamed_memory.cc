// Stops Abseil from naming its memory, which can make gRPC fail to connect.
//
// gRPC 1.51 locks mutexes between its call of connect and its check of errno.
// Abseil's deadlock detection, which our programs disable, may map memory at
// any lock. The Abseil of Debian 13 then names that memory with prctl, and a
// kernel without CONFIG_ANON_VMA_NAME sets errno to EINVAL. gRPC takes this for
// the result of connect.
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdarg>

// Replaces the function of the C library, for shared libraries too.
extern "C" int prctl(int option, ...) noexcept {
  constexpr int kSetVma = 0x53564d41;  // PR_SET_VMA, which old headers lack.
  if (option == kSetVma) return 0;
  std::array<unsigned long, 4> values = {};
  va_list arguments;
  va_start(arguments, option);
  for (unsigned long& value : values) value = va_arg(arguments, unsigned long);
  va_end(arguments);
  return static_cast<int>(
      syscall(SYS_prctl, option, values[0], values[1], values[2], values[3]));
}
