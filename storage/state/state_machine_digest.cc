// StateMachine's side of comparing replicas: digests of a group's state right
// after an entry that the one who compares chooses
// (docs/internals/replication.md).
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/status_macros.h"
#include "storage/state/digest_reader.h"
#include "storage/state/state_machine.h"
#include "storage/state/state_watch.h"

namespace trireme {

class StateMachine::Digest : public DigestSource {
 public:
  Digest(StateMachine* machine, std::shared_ptr<StateWatch> watch)
      : machine_(machine),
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
          DigestReader::Parts{machine_->store_.get(), std::move(snapshot),
                              ListPartitions(), &machine_->tier_reader_});
      watch_.reset();
    }
    return reader_->Next();
  }

 private:
  // Those of now, and those that went since the state was seen.
  std::vector<Store::FamilyRef> ListPartitions() const {
    absl::MutexLock lock(&machine_->write_mu_);
    std::vector<Store::FamilyRef> families = watch_->kept();
    for (PartitionView& partition : machine_->PartitionsOf(group_))
      families.push_back(std::move(partition.family));
    return families;
  }

  // Set at construction.
  StateMachine* const machine_;
  const GroupId group_;
  const LogIndex first_;

  DigestRange range_;
  std::shared_ptr<StateWatch> watch_;     // Until the state is there.
  std::unique_ptr<DigestReader> reader_;  // From then on.
};

absl::StatusOr<std::unique_ptr<DigestSource>> StateMachine::OpenDigest(
    GroupId group) {
  RETURN_IF_ERROR(CheckKnown(group));
  absl::MutexLock lock(&write_mu_);
  auto watch = std::make_shared<StateWatch>(group, Applied(group).index,
                                            store_->NewSnapshot());
  watches_.push_back(watch);
  return std::make_unique<Digest>(this, std::move(watch));
}

void StateMachine::TellWatches(GroupId group, LogIndex index) {
  std::erase_if(watches_, [&](const std::weak_ptr<StateWatch>& held) {
    const std::shared_ptr<StateWatch> watch = held.lock();
    if (watch == nullptr) return true;
    if (watch->group() == group) watch->OnApplied(index, *store_);
    return false;
  });
}

void StateMachine::KeepForWatches(
    std::span<const TimePartitions::Expired> partitions) {
  for (const std::weak_ptr<StateWatch>& held : watches_) {
    const std::shared_ptr<StateWatch> watch = held.lock();
    if (watch == nullptr) continue;
    for (const TimePartitions::Expired& partition : partitions)
      watch->Keep(partition.family);
  }
}

absl::Status StateMachine::Distrust(absl::string_view why) {
  // As every read of records that finds damage.
  store_->NoteRead(absl::DataLossError(why)).IgnoreError();
  return absl::OkStatus();
}

}  // namespace trireme
