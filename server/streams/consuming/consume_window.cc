#include "server/streams/consuming/consume_window.h"

#include <algorithm>

#include "server/base/limits/limits.h"
#include "server/streams/consuming/position_text.h"

namespace trireme {
namespace {

constexpr uint64_t kShareBytesMin = 4U << 10U;
// It allows for the interval at which a client reports small batches.
constexpr absl::Duration kPromptBatchMax = absl::Seconds(2);
// After this time without a large turn, slow shards are holding their room.
constexpr absl::Duration kLargeTurnWaitMax = absl::Milliseconds(500);

}  // namespace

ConsumeWindow::AccountPtr ConsumeWindow::Open(std::function<void()> on_turn) {
  const absl::MutexLock lock(&mu_);
  ++account_count_;
  return std::make_shared<Account>(std::move(on_turn));
}

void ConsumeWindow::Close(Account& account) {
  const absl::MutexLock lock(&mu_);
  if (std::exchange(account.is_closed_, true)) return;
  --account_count_;
  Return(account, account.bytes_);
  account.turn_ = 0;
  account.batches_.clear();
}

void ConsumeWindow::LimitBatches(size_t bytes_max) {
  const absl::MutexLock lock(&mu_);
  batch_bytes_max_ = bytes_max;
}

uint64_t ConsumeWindow::share() const {
  return std::max(kShareBytesMin,
                  bytes_max_ / 2 / std::max<size_t>(1, account_count_));
}

bool ConsumeWindow::TryReserve(Account& account, absl::Duration now) {
  if (bytes_ >= bytes_max_) return false;
  const uint64_t large = std::min<uint64_t>(kEventBytesMax, bytes_max_ / 8);
  uint64_t turn = std::min(share(), large);
  const bool wants_large = account.is_prompt_ == true && turn < large;
  if (wants_large && account.bytes_ < large && bytes_ < bytes_max_ / 2) {
    turn = large;
    last_large_turn_ = now;
  } else if (account.bytes_ >= share() ||
             (wants_large && now - last_large_turn_ < kLargeTurnWaitMax)) {
    return false;
  }
  account.turn_ = std::min<size_t>(turn, batch_bytes_max_);
  account.bytes_ += account.turn_;
  bytes_ += account.turn_;
  return true;
}

void ConsumeWindow::Return(Account& account, uint64_t bytes) {
  account.bytes_ -= bytes;
  bytes_ -= bytes;
  has_freed_ |= bytes > 0;
}

size_t ConsumeWindow::TakeTurn(const AccountPtr& account) {
  const absl::Duration now = clock_->MonotonicNow();
  const absl::MutexLock lock(&mu_);
  if (account->is_closed_ || account->waits_ || account->turn_ > 0)
    return account->turn_;
  // What has just been freed belongs to those that have been waiting.
  const bool may_overtake = waiting_.empty() || !has_freed_;
  if (!may_overtake || !TryReserve(*account, now)) {
    account->waits_ = true;
    waiting_.push_back(account);
  }
  return account->turn_;
}

bool ConsumeWindow::EndTurn(Account& account) {
  const absl::MutexLock lock(&mu_);
  Return(account, std::exchange(account.turn_, 0));
  has_freed_ &= !waiting_.empty();
  return has_freed_;
}

void ConsumeWindow::EndFilteredTurn(Account& account) {
  const absl::MutexLock lock(&mu_);
  Return(account, std::exchange(account.turn_, 0));
  account.is_prompt_ = account.is_prompt_.value_or(true);
}

bool ConsumeWindow::Hold(Account& account, const LeasePosition& end,
                         uint64_t bytes, uint64_t content_bytes) {
  const absl::Duration now = clock_->MonotonicNow();
  const absl::MutexLock lock(&mu_);
  Return(account, std::exchange(account.turn_, 0));
  if (account.is_closed_) return false;
  account.batches_.push_back({end, bytes, content_bytes, now});
  account.bytes_ += bytes;
  bytes_ += bytes;
  return account.bytes_ >= share() / 4;
}

uint64_t ConsumeWindow::Free(Account& account, const LeasePosition& processed) {
  const absl::Duration now = clock_->MonotonicNow();
  const absl::MutexLock lock(&mu_);
  uint64_t content_bytes = 0;
  auto& batches = account.batches_;
  for (; !batches.empty() && !IsBefore(processed, batches.front().end);
       batches.pop_front()) {
    content_bytes += batches.front().content_bytes;
    Return(account, batches.front().bytes);
    account.is_prompt_ = now - batches.front().since < kPromptBatchMax;
  }
  return content_bytes;
}

std::optional<absl::Duration> ConsumeWindow::HeldSince(
    const Account& account) const {
  const absl::MutexLock lock(&mu_);
  if (account.batches_.empty()) return std::nullopt;
  return account.batches_.front().since;
}

void ConsumeWindow::GiveTurns(bool always) {
  std::vector<AccountPtr> given;
  {
    const absl::MutexLock lock(&mu_);
    if (!std::exchange(has_freed_, false) && !always) return;
    const absl::Duration now = clock_->MonotonicNow();
    std::vector<AccountPtr> waiting = std::exchange(waiting_, {});
    for (AccountPtr& account : waiting) {
      if (account->is_closed_) continue;
      account->waits_ = !TryReserve(*account, now);
      (account->waits_ ? waiting_ : given).push_back(std::move(account));
    }
  }
  for (const AccountPtr& account : given) account->on_turn_();
}

}  // namespace trireme
