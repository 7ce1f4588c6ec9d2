// OpenCalls counts the long calls of one kind on a node, and ends them when the
// node stops. A `Call` has the method Stop(absl::Status).
//
// Thread-safe.
#ifndef TRIREME_SERVER_STREAMS_READING_OPEN_CALLS_H_
#define TRIREME_SERVER_STREAMS_READING_OPEN_CALLS_H_

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/errors.h"

namespace trireme {

template <typename Call>
class OpenCalls {
 public:
  // `what` is a constant that names them in errors.
  OpenCalls(absl::string_view what, size_t count_max)
      : what_(what), count_max_(count_max) {}

  // It counts until it is destroyed. Overloaded when there are too many, and
  // Unavailable once stopping.
  absl::StatusOr<std::shared_ptr<Call>> Add(std::shared_ptr<Call> call) {
    const absl::MutexLock lock(&mu_);
    if (is_stopping_) return Stopping();
    // Pruning only when the vector has doubled takes constant work per call.
    if (all_.size() >= std::min(prune_at_, count_max_)) {
      std::erase_if(all_, [](const auto& weak) { return weak.expired(); });
      prune_at_ = std::max(kFirstPruning, 2 * all_.size());
    }
    if (all_.size() >= count_max_) {
      return MakeError(
          ErrorReason::kOverloaded,
          absl::StrCat("this node has reached its limit of ", count_max_, " ",
                       what_, "; retry later, or use another node"));
    }
    all_.push_back(call);
    return call;
  }

  // Ends every call with Unavailable, so that its client uses another node.
  void Stop() {
    {
      const absl::MutexLock lock(&mu_);
      is_stopping_ = true;
    }
    ForEach([](Call& call) { call.Stop(Stopping()); });
  }

  template <typename Visit>
  void ForEach(const Visit& visit) {
    std::vector<std::weak_ptr<Call>> all;
    {
      const absl::MutexLock lock(&mu_);
      all = all_;
    }
    for (const std::weak_ptr<Call>& weak : all) {
      if (const auto call = weak.lock()) visit(*call);
    }
  }

  size_t count() const {
    const absl::MutexLock lock(&mu_);
    return static_cast<size_t>(std::ranges::count_if(
        all_, [](const auto& weak) { return !weak.expired(); }));
  }

 private:
  static constexpr size_t kFirstPruning = 64;

  static absl::Status Stopping() {
    return absl::UnavailableError(
        "this node is shutting down; subscribe on another node");
  }

  // Set at construction.
  const absl::string_view what_;
  const size_t count_max_;

  mutable absl::Mutex mu_;
  std::vector<std::weak_ptr<Call>> all_ ABSL_GUARDED_BY(mu_);
  size_t prune_at_ ABSL_GUARDED_BY(mu_) = kFirstPruning;
  bool is_stopping_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_OPEN_CALLS_H_
