#include "replication/inbox.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// Holds the room that commands take.
constexpr uint64_t kCommands = 0;

// Not absl::Hash, which differs with each process: a simulation must not.
// Neighbours have slots of their own.
uint64_t HolderOf(const ShardKey& shard) {
  return shard.stream.value() * 0x9e3779b97f4a7c15u + shard.shard.value();
}

}  // namespace

WaitingPlace::~WaitingPlace() {
  if (room_ == nullptr) return;
  for (const PutBatch& put : body_->puts) {
    room_->Release(HolderOf(put.shard), put.batch.size());
  }
  room_->Release(kCommands, body_->command.size());
}

void Inbox::Push(InboxEvent event) {
  {
    absl::MutexLock lock(&mu_);
    if (stopping_) return;
    events_.push_back(std::move(event));
    if (std::exchange(woken_, true)) return;
  }
  on_arrival_();
}

void Inbox::PushProposal(PendingProposal proposal) {
  const uint64_t bytes = proposal.body->bytes();
  {
    absl::MutexLock lock(&mu_);
    if (stopping_) return;
    events_.emplace_back(std::move(proposal));
    gathered_bytes_ += bytes;
    if (gathers_ && gathered_bytes_ < kGatheredBytesMax) return;
    if (std::exchange(woken_, true)) return;
  }
  on_arrival_();
}

void Inbox::Wake() {
  {
    absl::MutexLock lock(&mu_);
    if (stopping_ || std::exchange(woken_, true)) return;
  }
  on_arrival_();
}

void Inbox::SetGathering(bool gathers) {
  {
    absl::MutexLock lock(&mu_);
    gathers_ = gathers;
    if (gathers || events_.empty() || std::exchange(woken_, true)) return;
  }
  on_arrival_();
}

absl::StatusOr<WaitingPlace> Inbox::Admit(
    std::shared_ptr<const ProposalBody> body) {
  const std::vector<PutBatch>& puts = body->puts;
  size_t taken = 0;
  // Its parts are not too much beside each other when nothing else waits.
  if (room_.held() == 0) {
    for (; taken < puts.size(); ++taken)
      room_.TakeAnyway(HolderOf(puts[taken].shard), puts[taken].batch.size());
  }
  while (taken < puts.size() &&
         room_.Take(HolderOf(puts[taken].shard), puts[taken].batch.size())) {
    ++taken;
  }
  if (taken == puts.size() && room_.Take(kCommands, body->command.size())) {
    return WaitingPlace(&room_, std::move(body));
  }
  for (size_t i = 0; i < taken; ++i) {
    room_.Release(HolderOf(puts[i].shard), puts[i].batch.size());
  }
  return MakeError(
      ErrorReason::kOverloaded,
      absl::StrCat(
          "too many writes are pending on this node: ", room_.held(), " of ",
          room_.size(),
          " bytes are in use, and one shard may hold no more than the ",
          room_.free(), " that are free; retry later"));
}

std::vector<InboxEvent> Inbox::TakeAll() {
  absl::MutexLock lock(&mu_);
  woken_ = false;
  gathered_bytes_ = 0;
  return std::exchange(events_, {});
}

void Inbox::Stop() {
  absl::MutexLock lock(&mu_);
  stopping_ = true;
}

}  // namespace trireme
