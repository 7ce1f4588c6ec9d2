// TierObjectMemo remembers what has been derived from objects of the tier,
// which never change. When it is full, it forgets random objects, so that a
// scan of more objects than fit still finds some of them.
//
// Thread-safe. Nothing survives a crash.
#ifndef TRIREME_STORAGE_TIER_TIER_OBJECT_MEMO_H_
#define TRIREME_STORAGE_TIER_TIER_OBJECT_MEMO_H_

#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "storage/store/keys.h"

namespace trireme {

// A node has two memos, and each may take this fraction of the size of the
// download cache in addition to it.
inline constexpr uint64_t kTierMemoShare = 16;

template <typename Value>
class TierObjectMemo {
 public:
  explicit TierObjectMemo(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // Null if it is not known.
  std::shared_ptr<const Value> Find(const TierObjectId& id) const {
    const absl::MutexLock lock(&mu_);
    const auto found = entries_.find(NameOf(id));
    return found == entries_.end() ? nullptr : found->second.value;
  }

  // `bytes` is the memory that the value owns.
  void Put(const TierObjectId& id, std::shared_ptr<const Value> value,
           uint64_t bytes) {
    constexpr uint64_t kEntryBytes = 160 + sizeof(Value);
    const absl::MutexLock lock(&mu_);
    const auto [added, is_new] = entries_.try_emplace(
        NameOf(id), Entry{std::move(value), kEntryBytes + bytes});
    if (!is_new) return;
    bytes_ += added->second.bytes;
    while (bytes_ > bytes_max_ && entries_.size() > 1) {
      auto next = std::next(added);
      if (next == entries_.end()) next = entries_.begin();
      bytes_ -= next->second.bytes;
      entries_.erase(next);
    }
  }

 private:
  using Name = std::pair<uint64_t, TierObjectId>;
  struct Entry {
    std::shared_ptr<const Value> value;
    uint64_t bytes = 0;
  };

  // Names are in random order, even for the consecutive nonces of a restore.
  static Name NameOf(const TierObjectId& id) {
    return {id.nonce * 0x9E37'79B9'7F4A'7C15U, id};
  }

  const uint64_t bytes_max_;  // Set at construction.

  mutable absl::Mutex mu_;
  std::map<Name, Entry> entries_ ABSL_GUARDED_BY(mu_);
  uint64_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_OBJECT_MEMO_H_
