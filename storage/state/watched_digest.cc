#include "storage/state/watched_digest.h"

#include <utility>

#include "storage/base/status_macros.h"
#include "storage/state/digest_reader.h"

namespace trireme {
namespace {

class WatchedDigest : public DigestSource {
 public:
  WatchedDigest(const StoredState* state, StateWriter* writer,
                std::shared_ptr<StateWatch> watch)
      : state_(state),
        writer_(writer),
        group_(watch->group()),
        first_(watch->first()),
        watch_(std::move(watch)) {}

  LogIndex first() const override { return first_; }
  void Choose(DigestRange range) override { range_ = std::move(range); }

  absl::StatusOr<DigestStep> Next() override {
    if (reader_ == nullptr) {
      ASSIGN_OR_RETURN(std::unique_ptr<Store::Snapshot> snapshot,
                       watch_->Take(range_.index));
      if (snapshot == nullptr) return DigestStep{.waits = true};
      reader_ = std::make_unique<DigestReader>(
          group_, std::move(range_),
          DigestReader::Parts{state_->store.get(), std::move(snapshot),
                              ListPartitions(), &state_->tier_reader});
      watch_.reset();
    }
    return reader_->Next();
  }

 private:
  // Those of now, and those that went since the state was seen.
  std::vector<Store::FamilyRef> ListPartitions() const {
    absl::MutexLock lock(&writer_->mu);
    std::vector<Store::FamilyRef> families = watch_->kept();
    for (PartitionView& partition : state_->partitions->PartitionsOf(group_))
      families.push_back(std::move(partition.family));
    return families;
  }

  // Set at construction.
  const StoredState* const state_;
  StateWriter* const writer_;
  const GroupId group_;
  const LogIndex first_;

  DigestRange range_;
  std::shared_ptr<StateWatch> watch_;     // Until the state is there.
  std::unique_ptr<DigestReader> reader_;  // From then on.
};

}  // namespace

std::unique_ptr<DigestSource> OpenWatchedDigest(const StoredState* state,
                                                StateWriter* writer,
                                                GroupId group) {
  return std::make_unique<WatchedDigest>(state, writer, writer->Watch(group));
}

}  // namespace trireme
