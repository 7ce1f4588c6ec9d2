#include "server/streams/admin/settled_streams.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "storage/catalog/catalog.h"

namespace trireme {
namespace {

constexpr absl::Duration kLookAgain = absl::Milliseconds(5);
// Times as much: a stream that was made a moment ago is removed in the next
// second only.
constexpr int kPatienceWithDeletion = 6;

}  // namespace

struct SettledStreams::Search {
  std::string name;
  std::optional<StreamId> id;
  absl::Duration begun;  // Monotonic, as the deadline.
  absl::Duration deadline;
  FoundStream found;
};

void SettledStreams::Find(const StreamRef& ref, absl::Duration timeout,
                          FoundStream found) {
  const absl::Duration now = clock_->MonotonicNow();
  auto search = std::make_shared<Search>();
  search->name = std::string(ref.name);
  search->id = ref.id;
  search->begun = now;
  search->deadline = now + timeout;
  search->found = std::move(found);
  Look(std::move(search));
}

void SettledStreams::Look(std::shared_ptr<Search> search) {
  const StreamRef ref{search->name, search->id};
  const absl::Duration left = search->deadline - clock_->MonotonicNow();
  router_->FindFresh(
      ref, left,
      [this,
       search = std::move(search)](absl::StatusOr<StreamPtr> stream) mutable {
        if (!stream.ok() || (*stream)->status == StreamStatus::kActive) {
          return search->found(std::move(stream));
        }
        const absl::Duration patience =
            (*stream)->status == StreamStatus::kDeleting
                ? kPatienceWithDeletion * patience_
                : patience_;
        const absl::Duration waited = clock_->MonotonicNow() - search->begun;
        if (waited >=
            std::min(patience, (search->deadline - search->begun) / 2)) {
          return search->found(std::move(stream));
        }
        timers_->After(kLookAgain,
                       [this, search = std::move(search)]() mutable {
                         Look(std::move(search));
                       });
      });
}

}  // namespace trireme
