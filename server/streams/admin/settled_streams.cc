#include "server/streams/admin/settled_streams.h"

#include <algorithm>

#include "storage/catalog/catalog.h"

namespace trireme {
namespace {

constexpr absl::Duration kLookAgain = absl::Milliseconds(5);
// Times as much: a stream that was made a moment ago is removed in the next
// second only.
constexpr int kPatienceWithDeletion = 6;

}  // namespace

Task<absl::StatusOr<StreamPtr>> SettledStreams::Find(StreamRef ref,
                                                     RequestContext context) {
  const absl::Duration begun = parts_.clock->MonotonicNow();
  const absl::Duration wait_max = context.TimeLeft() / 2;
  while (true) {
    CO_ASSIGN_OR_RETURN(StreamPtr stream,
                        co_await parts_.router->FindFresh(ref, context));
    if (stream->status == StreamStatus::kActive) co_return stream;
    const absl::Duration patience =
        stream->status == StreamStatus::kDeleting
            ? kPatienceWithDeletion * parts_.patience
            : parts_.patience;
    const absl::Duration waited = parts_.clock->MonotonicNow() - begun;
    if (waited >= std::min(patience, wait_max)) co_return stream;
    co_await parts_.timers->Sleep(kLookAgain);
  }
}

}  // namespace trireme
