// TierStore is this cluster's directory in the object store that is its tier.
// It opens that store when it is first needed. An unmounted directory looks
// like an empty store, so only one with the cluster's marker can say that
// something is missing (docs/internals/storage-format.md#the-marker).
//
// One owner, one thread. Calls block.
#ifndef TRIREME_STORAGE_TIER_TIER_STORE_H_
#define TRIREME_STORAGE_TIER_TIER_STORE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/objects/object_store.h"
#include "storage/tier/tier_object.h"

namespace trireme {

// What a node holds for an upload: one part, and a frame in both forms.
inline constexpr uint64_t kTierUploadBytes = 12U << 20;

inline constexpr size_t kTierMarkerBytes = 16;
// An operator gives such a marker to the store that replaces a lost one. It
// follows from the recorded marker, so no two of a cluster's stores share one.
std::string ReplacementMarkerFor(absl::string_view recorded);
bool IsReplacementMarker(absl::string_view marker);

struct TierOptions {
  // For a directory or s3://BUCKET/PREFIX. The directory must exist, because an
  // unmounted disk would otherwise take the objects.
  static TierOptions At(std::string location);

  bool is_configured() const { return open != nullptr; }

  std::function<absl::StatusOr<std::unique_ptr<ObjectStore>>(
      ObjectStoreOptions)>
      open = nullptr;
  std::string cluster_id = {};
  // The marker that the cluster has recorded, or an empty string. Thread-safe.
  // OpenState sets it.
  std::function<std::string()> recorded_marker = [] { return std::string(); };
  // Older records move to the tier.
  absl::Duration local_retention = absl::Hours(24);
  uint64_t object_bytes_max = 256U << 20;
  uint64_t cache_bytes = 256U << 20;
  int download_threads = 16;
};

// Whether a download has failed because its object is missing or corrupt.
inline bool IsTierDamage(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsDataLoss(status);
}

class TierStore {
 public:
  // `options` must outlive it. The callbacks are those of ObjectStoreOptions.
  TierStore(const TierOptions* options, std::function<bool()> stops,
            std::function<void(const absl::Status&)> on_retry);

  // A random text that is stored in the tier, and empty if there is none.
  absl::StatusOr<std::string> FindMarker();
  // A marker that exists is kept.
  absl::Status CreateMarker(const std::string& text);
  // The marker, if it is this cluster's. Any marker may be, until one has been
  // recorded. Errors: kTierUnavailable if it is not, and those of the store.
  absl::StatusOr<std::string> ReadMarker();
  absl::Status CheckMarker() { return ReadMarker().status(); }

  // As Get, Replace and PathOf of ObjectStore, for the small objects that are
  // named like the cluster's directory with an extension. The first also checks
  // the marker.
  absl::StatusOr<SmallObject> GetSidecar(const std::string& extension);
  absl::Status ReplaceSidecar(const std::string& extension,
                              const std::string& version,
                              const std::string& bytes);
  // Only after one of those two has returned a response.
  std::string PathOfSidecar(const std::string& extension) const;

  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const TierObjectName& name);
  // Returns the frame's blocks. Errors: NotFound if the object is missing, and
  // DataLoss if it is corrupt. Both come only from a store with the marker.
  absl::StatusOr<std::string> Download(const TierObjectName& name,
                                       const TierFrame& frame);
  // The same for each of some frames that follow one another, in one request.
  std::vector<absl::StatusOr<std::string>> DownloadAdjacent(
      const TierObjectName& name, std::span<const TierFrame> frames);

  // As those of ObjectStore, with names below the cluster's directory.
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory);
  absl::Status ListTraces(const std::string& directory,
                          std::set<std::string>* names);
  absl::Status Remove(const std::string& name);

 private:
  absl::Status Open();
  std::string NameInStore(absl::string_view name) const;
  absl::StatusOr<SmallObject> GetUnchecked(const std::string& extension);
  std::vector<absl::StatusOr<std::string>> DownloadUnchecked(
      const TierObjectName& name, std::span<const TierFrame> frames);
  // Runs `call`, and cancels it if it takes too long.
  template <typename Call>
  auto WithDeadline(Call call);

  // Set at construction.
  const TierOptions* const options_;
  const std::function<bool()> stops_;
  const std::function<void(const absl::Status&)> on_retry_;

  std::unique_ptr<ObjectStore> store_;
  absl::Duration deadline_ = absl::InfiniteDuration();  // Monotonic.
  absl::Status last_failure_;                           // Of the current call.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_STORE_H_
