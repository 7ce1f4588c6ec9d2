#include "client/internal/consumer/consume_link.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/internal/consumer/lease_clock.h"
#include "client/internal/rpc/backoff.h"
#include "client/internal/rpc/client_routing.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

using ShardMode = HeldShard::Mode;

// The outputs of several shards in one message.
constexpr int64_t kReportBytesMax = 4 << 20;
constexpr int kSilenceFactorMax = 16;

absl::Status ConsumeError(absl::StatusCode code, absl::string_view reason,
                          absl::string_view message) {
  return MakeError(code, reason, kConsumeCall, message);
}

}  // namespace

ConsumeLink::ConsumeLink(Client& client, v1::ConsumeOpen open, Hooks hooks)
    : client_(client),
      hooks_(std::move(hooks)),
      has_group_(!open.group_name().empty()),
      has_manual_checkpoints_(open.manual_checkpoints()),
      open_(std::move(open)),
      positions_(open_.positions().begin(), open_.positions().end()) {
  signals_.report_soon = [this] {
    is_report_due_ = true;
    calls_.Wake();
  };
}

void ConsumeLink::RequestStop(const absl::Status& why) {
  const absl::MutexLock lock(&mu_);
  if (mode_ == ShardMode::kLost) return;
  result_.Update(why);
  Enter(ShardMode::kEnding);
  calls_.Wake();
}

void ConsumeLink::Enter(ShardMode mode) {
  mode_ = std::max(mode_, mode);
  for (const auto& [id, shard] : shards_) shard->Enter(mode);
  is_report_due_ = true;
}

// The node's `end` was true only of the shards that the worker held then. A new
// call waits for the end again.
void ConsumeLink::ResumeReading() {
  if (mode_ != ShardMode::kAtReadEnd) return;
  mode_ = ShardMode::kRunning;
  call_.is_outdated = true;
}

bool ConsumeLink::HaveAllEnded() const {
  return mode_ != ShardMode::kRunning &&
         std::ranges::all_of(shards_, [](const auto& entry) {
           return entry.second->has_ended();
         });
}

absl::Status ConsumeLink::AwaitCaughtUp(absl::Duration timeout) {
  const absl::MutexLock lock(&mu_);
  const uint64_t probe = ++probes_;
  signals_.report_soon();
  const auto is_known = [&]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return answered_probes_ >= probe || mode_ == ShardMode::kLost;
  };
  mu_.AwaitWithTimeout(absl::Condition(&is_known), timeout);
  if (answered_probes_ >= probe) return absl::OkStatus();
  if (mode_ == ShardMode::kLost)
    return ConsumeError(absl::StatusCode::kCancelled, kCancelled,
                        "the consumer has stopped");
  return ConsumeError(absl::StatusCode::kUnavailable, "",
                      last_error_.ok()
                          ? "the node has not confirmed the newest records"
                          : last_error_.message());
}

std::map<std::string, std::string> ConsumeLink::positions() const {
  const absl::MutexLock lock(&mu_);
  std::map<std::string, std::string> positions = positions_;
  for (const auto& [id, shard] : shards_) {
    positions[id] =
        has_manual_checkpoints_
            ? std::max(shard->assigned().position(), shard->checkpoint())
            : shard->position();
  }
  return positions;
}

// --- calls ---

absl::Status ConsumeLink::Run() {
  const Cancellation::Hook on_cancel(client_.cancellation(),
                                     [this] { calls_.Wake(); });
  const absl::Status status = RunCalls();
  calls_.Abandon();
  const absl::MutexLock lock(&mu_);
  result_.Update(status);
  Enter(ShardMode::kLost);
  return result_;
}

absl::Status ConsumeLink::RunCalls() {
  Endpoints& endpoints = ClientRouting::endpoints(client_);
  for (Backoff backoff = JitteredBackoff();;) {
    const Endpoint& endpoint = endpoints.current();
    const absl::Status status = RunCall(endpoint);
    calls_.Abandon();
    if (call_.is_outdated) continue;
    if (const auto result = ResultAfter(status)) return *result;
    // A call that opens but fails at once must not be repeated without a pause.
    if (call_.is_open && LeaseNow() - call_.opened_at > absl::Seconds(1))
      backoff.Reset();
    endpoints.Leave(endpoint);
    const absl::Duration until =
        LeaseNow() +
        backoff.Next(RetryDelay(status).value_or(absl::ZeroDuration()));
    do {
      if (MayEndEarly()) return absl::OkStatus();
      calls_.Poll(until - LeaseNow());
    } while (LeaseNow() < until);
  }
}

absl::Status ConsumeLink::RunCall(const Endpoint& endpoint) {
  call_ = {};
  CLIENT_RETURN_IF_ERROR(endpoint.Connect(kConsumeCall, kConnectAttempt));
  calls_.Start(endpoint, MakeOpen());
  const absl::Duration start = call_.heard_at = LeaseNow();
  while (!calls_.ending().has_value()) {
    if (MayEndEarly()) return absl::OkStatus();
    call_.is_outdated |= signals_.has_corrupt_block;
    if (call_.is_outdated) return absl::OkStatus();
    const absl::Duration lease =
        absl::Milliseconds(open_.settings().lease_duration_ms());
    absl::Duration next =
        call_.heard_at + silence_factor_ * std::clamp(lease / 3,
                                                      absl::Seconds(1),
                                                      absl::Seconds(12));
    if (LeaseNow() >= next) return OnSilence(endpoint, LeaseNow() - start);
    if (call_.is_open && calls_.can_write()) SendProgress();
    if (call_.is_open && calls_.can_write())
      next = std::min(next, call_.regular_at);
    if (auto message = calls_.Poll(next - LeaseNow())) {
      OnMessage(*std::move(message));
      call_.heard_at = LeaseNow();
    }
  }
  if (!calls_.ending()->ok() || call_.has_asked_to_leave)
    return *calls_.ending();
  return ConsumeError(absl::StatusCode::kUnavailable, "",
                      "the node has ended the call");
}

// On a slow link, a large record can take longer than the usual limit.
absl::Status ConsumeLink::OnSilence(const Endpoint& endpoint,
                                    absl::Duration call_length) {
  const absl::Duration silence = LeaseNow() - call_.heard_at;
  if (call_length > 3 * silence) {
    silence_factor_ = 1;
  } else if (call_.is_open ||
             failures_ >= ClientRouting::endpoints(client_).size()) {
    silence_factor_ = std::min(2 * silence_factor_, kSilenceFactorMax);
  }
  return ConsumeError(
      absl::StatusCode::kUnavailable, "",
      absl::StrCat(endpoint.address, " has stopped sending messages"));
}

std::optional<absl::Status> ConsumeLink::ResultAfter(
    const absl::Status& status) {
  if (status.ok() || client_.cancellation().cancelled())
    return absl::OkStatus();
  failures_ = call_.is_open ? 0 : failures_ + 1;
  old_nodes_ = absl::IsUnimplemented(status) ? old_nodes_ + 1 : 0;
  absl::Status error = status;
  const std::string reason = Reason(status);
  bool is_final = Classify(status) == Failure::kRefused;
  if (old_nodes_ > 0) {
    error = ConsumeError(status.code(), reason,
                         "the node is older than release 0.5 and does not have "
                         "the Consume call; upgrade the nodes first");
    is_final =
        !has_opened_ && old_nodes_ >= ClientRouting::endpoints(client_).size();
  } else if (has_group_) {
    // A worker outlasts a policy that is wrong for a while.
    const bool is_denied =
        absl::IsPermissionDenied(status) || absl::IsUnauthenticated(status);
    is_final &=
        !(is_denied && has_opened_) && reason != "ResourceInUseException";
  }
  if (is_final) return error;
  if (Classify(error) == Failure::kRefused)
    error =
        ConsumeError(absl::StatusCode::kUnavailable, reason, error.message());
  if (call_.is_open) hooks_.on_broken();
  if (old_nodes_ == 0 || old_nodes_ >= ClientRouting::endpoints(client_).size())
    hooks_.on_error("", error);
  const absl::MutexLock lock(&mu_);
  last_error_ = std::move(error);
  return std::nullopt;
}

bool ConsumeLink::MayEndEarly() {
  if (client_.cancellation().cancelled()) return true;
  {
    const absl::MutexLock lock(&mu_);
    if (!HaveAllEnded()) return false;
    if (!has_group_ || (!has_opened_ && failures_ > 0)) return true;
    // A read has not reached its end until the outputs are written.
    if (mode_ == ShardMode::kAtReadEnd) return false;
  }
  give_up_at_ = give_up_at_.value_or(LeaseNow() + client_.options().timeout);
  const bool has_lapsed = failures_ > 0 && LeaseNow() >= valid_until_;
  if (LeaseNow() < *give_up_at_ && !has_lapsed) return false;
  hooks_.on_error(
      "", ConsumeError(absl::StatusCode::kUnavailable, kOutcomeUnknown,
                       "stopping without the cluster's confirmation, so the "
                       "newest records may be delivered again"));
  return true;
}

// --- to the node ---

v1::ConsumeRequest ConsumeLink::MakeOpen() {
  // The node's version of zstd may take a frame that ours does not.
  if (signals_.has_corrupt_block.exchange(false))
    open_.set_accepts_blocks(false);
  v1::ConsumeRequest request;
  request.set_clock_ms(absl::ToInt64Milliseconds(LeaseNow()));
  v1::ConsumeOpen& open = *request.mutable_open() = open_;
  const absl::MutexLock lock(&mu_);
  *open.mutable_positions() = {positions_.begin(), positions_.end()};
  std::erase_if(shards_, [&](const auto& entry) {
    if (entry.second->Resume(&open)) return false;
    lost_.push_back(entry.second);
    return true;
  });
  return request;
}

void ConsumeLink::SendProgress() {
  const absl::Duration now = LeaseNow();
  const auto send = [&](v1::ConsumeRequest& request) {
    request.set_clock_ms(absl::ToInt64Milliseconds(now));
    request.mutable_progress()->set_received(call_.received);
    calls_.Write(request);
  };
  if (call_.sent < uncommitted_.size())
    return send(uncommitted_[call_.sent++].request);
  const bool is_regular = now >= call_.regular_at;
  if (!is_report_due_.exchange(false) && !is_regular) return;
  if (is_regular) call_.regular_at = now + progress_interval_;
  Uncommitted next;
  v1::ConsumeProgress& progress = *next.request.mutable_progress();
  progress.set_number(++number_);
  const absl::MutexLock lock(&mu_);
  // This comes first, so that the reports have all that the shards have done.
  bool leaves = HaveAllEnded();
  // It begins with a shard whose outputs did not fit into the last message.
  auto entry = shards_.lower_bound(next_reported_);
  for (size_t i = 0; i < shards_.size(); ++i, ++entry) {
    if (entry == shards_.end()) entry = shards_.begin();
    const auto& [id, shard] = *entry;
    const std::optional<int64_t> bytes = shard->Report(
        is_regular,
        next.output_bytes == 0 ? INT64_MAX
                               : kReportBytesMax - next.output_bytes,
        &progress);
    next.output_bytes += bytes.value_or(0);
    if (bytes.has_value()) continue;
    next_reported_ = id;
    is_report_due_ = true;
    leaves = false;
    break;
  }
  std::erase_if(lost_, std::mem_fn(&HeldShard::has_ended));
  for (const ShardPtr& shard : lost_) shard->Report(is_regular, 0, &progress);
  progress.set_draining(mode_ == ShardMode::kEnding);
  progress.set_leave(leaves);
  call_.has_asked_to_leave |= leaves;
  if (probes_ > std::max(call_.probe, answered_probes_)) {
    call_.probe = probes_;
    call_.probe_number = number_;
    progress.set_check_caught_up(true);
  }
  send(next.request);
  if (next.output_bytes == 0) return;
  progress.clear_leave();
  uncommitted_.push_back(std::move(next));
  ++call_.sent;
}

// --- from the node ---

ConsumeLink::ShardPtr ConsumeLink::Find(const std::string& shard_id) const {
  const absl::MutexLock lock(&mu_);
  const auto found = shards_.find(shard_id);
  return found == shards_.end() ? nullptr : found->second;
}

void ConsumeLink::OnMessage(v1::ConsumeResponse message) {
  if (message.has_opened()) return OnOpened(message.opened());
  if (message.has_assigned()) return OnAssigned(message.assigned());
  if (message.has_lost()) return OnLost(message.lost());
  if (message.has_confirmed()) return OnConfirmed(message.confirmed());
  if (message.has_batch()) {
    v1::ConsumeBatch& batch = *message.mutable_batch();
    call_.received = batch.number();
    if (batch.wants_progress()) is_report_due_ = true;
    if (const ShardPtr shard = Find(batch.shard_id()))
      shard->Add(std::move(batch));
  } else if (message.has_revoked()) {
    if (const ShardPtr shard = Find(message.revoked().shard_id()))
      shard->Revoke(absl::Milliseconds(message.revoked().deadline_ms()));
    is_report_due_ = true;
  } else if (message.has_stalled()) {
    hooks_.on_error(
        message.stalled().shard_id(),
        ConsumeError(absl::StatusCode::kDeadlineExceeded, kProcessorStalled,
                     message.stalled().message()));
  } else {
    const absl::MutexLock lock(&mu_);
    if (message.end()) Enter(ShardMode::kAtReadEnd);
    if (message.has_caught_up() && message.caught_up() >= call_.probe_number)
      answered_probes_ = std::max(answered_probes_, call_.probe);
  }
}

void ConsumeLink::OnOpened(const v1::ConsumeOpened& opened) {
  call_.is_open = has_opened_ = true;
  call_.opened_at = LeaseNow();
  failures_ = 0;
  *open_.mutable_state() = opened.state();
  if (has_group_) {
    open_.mutable_settings()->set_lease_duration_ms(
        opened.settings().lease_duration_ms());
  }
  progress_interval_ = absl::Milliseconds(opened.progress_interval_ms());
  {
    const absl::MutexLock lock(&mu_);
    positions_ = {opened.positions().begin(), opened.positions().end()};
    last_error_ = absl::OkStatus();
  }
  hooks_.on_opened();
  for (const std::string& id : opened.skipped_shard_ids()) {
    hooks_.on_error(id, ConsumeError(absl::StatusCode::kOutOfRange,
                                     kRecordsSkipped, kRecordsSkippedText));
  }
}

void ConsumeLink::OnAssigned(v1::ShardAssigned assigned) {
  const std::string id = assigned.shard_id();
  absl::ReleasableMutexLock lock(&mu_);
  ResumeReading();
  ShardPtr earlier;
  for (const ShardPtr& lost : lost_) {
    if (lost->assigned().shard_id() == id) earlier = lost;
  }
  const auto shard = std::make_shared<HeldShard>(
      std::move(assigned), open_.state().worker(), open_.chooses_positions(),
      std::move(earlier), &signals_);
  shard->Renew(valid_until_);
  shard->Enter(mode_);
  shards_[id] = shard;
  lock.Release();
  hooks_.on_assigned(shard);
}

void ConsumeLink::OnLost(const v1::ShardLost& lost) {
  const ShardPtr shard = Find(lost.shard_id());
  if (shard == nullptr) return;
  const bool has_timed_out =
      shard->stall() >= absl::Milliseconds(open_.stall_timeout_ms());
  shard->Enter(ShardMode::kLost);
  {
    const absl::MutexLock lock(&mu_);
    shards_.erase(lost.shard_id());
    lost_.push_back(shard);
    if (!has_group_ && shard->position().starts_with("end"))
      positions_[lost.shard_id()] = shard->position();
    if (!lost.reason().empty()) ResumeReading();
    if (mode_ != ShardMode::kRunning) is_report_due_ = true;
  }
  if (lost.reason().empty() || !shard->was_taken()) return;
  hooks_.on_error(lost.shard_id(),
                  has_timed_out
                      ? ConsumeError(absl::StatusCode::kDeadlineExceeded,
                                     kProcessorStalled, lost.reason())
                      : ConsumeError(absl::StatusCode::kFailedPrecondition,
                                     kLeaseLost, lost.reason()));
}

void ConsumeLink::OnConfirmed(const v1::ConsumeConfirmed& confirmed) {
  for (; call_.sent > 0 && uncommitted_.front().request.progress().number() <=
                               confirmed.committed();
       --call_.sent) {
    signals_.output_bytes -= uncommitted_.front().output_bytes;
    uncommitted_.pop_front();
  }
  if (confirmed.has_valid_until_ms())
    valid_until_ = absl::Milliseconds(confirmed.valid_until_ms());
  const absl::MutexLock lock(&mu_);
  for (const auto& [id, shard] : shards_) {
    shard->Renew(valid_until_);
    shard->OnCommitted(confirmed.committed());
  }
}

}  // namespace trireme::client
