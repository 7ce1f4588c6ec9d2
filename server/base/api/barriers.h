// Read barriers on several replication groups at once.
#ifndef TRIREME_SERVER_BASE_API_BARRIERS_H_
#define TRIREME_SERVER_BASE_API_BARRIERS_H_

#include <cstddef>
#include <functional>
#include <set>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "storage/base/ids.h"

namespace trireme {

// To be called `due` times, on any threads: the last time calls `done`, with
// the first error.
std::function<void(const absl::Status&)> AfterAll(
    size_t due, absl::AnyInvocable<void(absl::Status)> done);

// Calls `done` once: when what this node has of all the groups is fresh, or
// with one of the errors when that could not be had of all. On this thread, or
// a thread of the node: it must not block.
void AwaitBarriers(const std::set<GroupId>& groups, absl::Duration timeout,
                   Replicas* replicas,
                   absl::AnyInvocable<void(absl::Status)> done);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_BARRIERS_H_
