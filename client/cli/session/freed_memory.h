// A setting of malloc for the commands that read many records.
#ifndef TRIREME_CLIENT_CLI_SESSION_FREED_MEMORY_H_
#define TRIREME_CLIENT_CLI_SESSION_FREED_MEMORY_H_

#include <malloc.h>

namespace trireme::cli {

// Memory that malloc returns after a page of records would be faulted in again
// for the next one.
inline void KeepFreedMemory() {
  mallopt(M_MMAP_THRESHOLD, 8 << 20);
  mallopt(M_TRIM_THRESHOLD, 32 << 20);
  mallopt(M_TOP_PAD, 4 << 20);
}

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_FREED_MEMORY_H_
