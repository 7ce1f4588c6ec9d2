#include "tests/sim/node/consume_client.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_commands.h"

namespace trireme::sim {
namespace {

constexpr Micros kOpenSilenceMax = 6 * kSecond;
constexpr Micros kCallSilenceMax = 1500 * kMillisecond;

ShardIndex ShardNamed(const std::string& id) {
  return ParseShardId(id).value();
}

std::string PositionAfterRecord(const std::string& sequence_number) {
  return sequence_number + "/0000000";
}

}  // namespace

void RunConsumeProgram(Scene& scene, Scene::Actor& actor,
                       ConsumeProgram& program) {
  bool reuses_id = false;
  for (int run = 1;; ++run) {
    if (!reuses_id)
      program.open.set_worker_id(absl::StrCat(actor.name, "-", run));
    if (ConsumeClient(&scene, &actor, &program, reuses_id).Run()) return;
    reuses_id = scene.random().Chance(0.5);
    scene.Sleep(1, kSecond);
  }
}

ConsumeClient::ConsumeClient(Scene* scene, Scene::Actor* actor,
                             ConsumeProgram* program, bool reuses_id)
    : scene_(*scene),
      actor_(*actor),
      program_(*program),
      ledger_(*program->ledger),
      reuses_id_(reuses_id),
      instance_(scene->random().Next()),
      started_at_(scene->now()),
      reports_stalls_(scene->random().Chance(0.5)),
      next_mishap_at_(scene->now() + scene->Between(1, 3 * kSecond)) {
  ledger_.AddClient(actor_.name,
                    [this](ShardIndex shard) { return BelievedLease(shard); });
}

ConsumeClient::~ConsumeClient() { ledger_.RemoveClient(actor_.name); }

int64_t ConsumeClient::ClockMs() {
  return (scene_.now() / kMillisecond) +
         absl::ToInt64Milliseconds(scene_.cluster().skipped_time());
}

std::optional<uint64_t> ConsumeClient::BelievedLease(ShardIndex shard) {
  const auto found = held_.find(shard);
  if (found == held_.end() || is_leaving_) return std::nullopt;
  const Held& held = found->second;
  if (held.progress.release() ||
      absl::StartsWith(held.progress.position(), "end") ||
      ClockMs() >=
          std::min(valid_until_ms_, held.deadline_ms.value_or(INT64_MAX)))
    return std::nullopt;
  return held.progress.lease_counter();
}

bool ConsumeClient::Run() {
  for (;;) {
    const absl::Status status = RunCall();
    link_.reset();
    for (auto& [shard, held] : held_) held.batches.clear();
    if (status.ok()) {
      if (!has_sent_leave_ || !uncommitted_.empty())
        scene_.Fail("leaves", actor_.name + " got OK before all was stored");
      scene_.Count("Consume clients that have left");
      return is_done_;
    }
    CheckError(status);
    if (is_dead_) return false;
    scene_.BackOff(actor_, status);
  }
}

void ConsumeClient::CheckError(const absl::Status& error) {
  bool is_expected = true;
  switch (ReasonOf(error)) {
    case ErrorReason::kWorkerReplaced:
      is_expected = reuses_id_ || has_seen_level_4_;
      is_dead_ = true;
      break;
    case ErrorReason::kInvalidArgument:
      // The clocks have gone back behind its timestamp.
      is_expected = scene_.cluster().clocks_have_jumped() &&
                    absl::StrContains(error.message(), "imestamp");
      break;
    case ErrorReason::kValidation:
    case ErrorReason::kResourceNotFound:
    case ErrorReason::kAccessDenied:
      is_expected = false;
      break;
    default:
      break;
  }
  if (is_expected) return;
  scene_.Fail("retryable",
              absl::StrCat(actor_.name, " got ", error.ToString()));
}

// --- one call ---

void ConsumeClient::Open() {
  const int node = scene_.cluster().AnyMember();
  WholeNode& host = scene_.cluster().node(node);
  has_seen_level_4_ |=
      host.up() && host.state().catalog().format_level() < kConsumeFormatLevel;
  scene_.cluster().trace().Add(actor_.name + " calls node", node + 1);
  link_ = std::make_unique<ConsumeLink>(&scene_, node);
  called_at_ = heard_at_ = scene_.now();
  interval_.reset();
  received_ = 0;
  probes_.clear();
  has_sent_leave_ = false;
  v1::ConsumeRequest request;
  request.set_clock_ms(ClockMs());
  v1::ConsumeOpen& open = *request.mutable_open() = program_.open;
  open.set_instance(instance_);
  if (state_.has_value()) *open.mutable_state() = *state_;
  for (auto& [shard, held] : held_) {
    (*open.add_shards() = held.progress).clear_outputs();
    open.mutable_positions()->erase(held.progress.shard_id());
    held.sent_position = held.progress.position();
    held.has_changed = true;
  }
  link_->Send(std::move(request));
}

absl::Status ConsumeClient::RunCall() {
  Open();
  if (scene_.has_faults() && scene_.random().Chance(0.1)) {
    link_->DelayRequests(scene_.Between(1, 5 * kSecond));
    return absl::DeadlineExceededError("its first message is delayed");
  }
  for (;;) {
    // It processes first, as a program does whose handlers have own threads.
    const bool is_busy = ProcessShards();
    const bool had_report = wants_report_;
    while (auto message = link_->Take()) OnMessage(*std::move(message));
    if (const auto status = link_->status()) return *status;
    if (scene_.now() - heard_at_ >
        (interval_.has_value() ? kCallSilenceMax : kOpenSilenceMax))
      return absl::DeadlineExceededError("the node is silent");
    is_done_ |= program_.is_done();
    wants_report_ |= is_done_ && !std::exchange(is_leaving_, true);
    const bool has_news = heard_at_ == scene_.now() || had_report;
    if (interval_.has_value() && !has_sent_leave_ &&
        (wants_report_ || scene_.now() - reported_at_ >= *interval_))
      Report();
    RETURN_IF_ERROR(MaybeMisbehave());
    link_->Await(is_busy || has_news ? scene_.Between(1, 5 * kMillisecond)
                                     : 100 * kMillisecond);
  }
}

absl::Status ConsumeClient::MaybeMisbehave() {
  if (!scene_.has_faults() || scene_.now() < next_mishap_at_)
    return absl::OkStatus();
  // It is most likely to matter right after a report.
  if (reported_at_ != scene_.now() && scene_.random().Chance(0.7))
    return absl::OkStatus();
  const Micros duration = scene_.Between(1, 7 * kSecond);
  next_mishap_at_ = scene_.now() + scene_.Between(1, 3 * kSecond);
  switch (scene_.random().Below(10)) {
    case 0:
      link_->DelayRequests(duration);
      scene_.Count("Consume calls that outlive their client's patience");
      return absl::UnavailableError("the network is partitioned");
    case 1:
      link_->Stall(duration / 2);
      break;
    case 2:
      scene_.Count("frozen Consume clients");
      scene_.Sleep(duration, duration);
      break;
    case 3:
      for (auto& [shard, held] : held_) {
        if (held.hangs_until > scene_.now() || scene_.random().Chance(0.3))
          continue;
        held.hangs_since = scene_.now();
        held.hangs_until = scene_.now() + duration;
      }
      break;
    case 4:
      is_leaving_ = wants_report_ = true;
      break;
    case 5:
      scene_.Count("killed Consume clients");
      is_dead_ = true;
      [[fallthrough]];
    case 6:
    case 7:
      // The node is then somewhere in the steps of its last report.
      scene_.Sleep(1, 10 * kMillisecond);
      return absl::UnavailableError("the call broke");
    default:
      wants_probe_ = wants_report_ = true;
  }
  return absl::OkStatus();
}

void ConsumeClient::Report() {
  v1::ConsumeProgress progress;
  progress.set_number(++number_);
  for (auto& [shard, held] : held_) {
    const bool is_stalled = reports_stalls_ && scene_.now() < held.hangs_until;
    if (!std::exchange(held.has_changed, false) && !is_stalled) continue;
    v1::ShardProgress& report = *progress.add_shards() = held.progress;
    held.progress.clear_outputs();
    if (is_stalled)
      report.set_stalled_ms((scene_.now() - held.hangs_since) / kMillisecond);
  }
  if (is_group() && !progress.shards().empty())
    uncommitted_.push_back(progress);
  progress.set_leave(is_leaving_);
  if (std::exchange(wants_probe_, false)) {
    progress.set_check_caught_up(true);
    probes_[number_] = scene_.now();
  }
  Send(std::move(progress));
  reported_at_ = scene_.now();
  wants_report_ = false;
  has_sent_leave_ = is_leaving_;
  if (is_leaving_) link_->EndRequests();
}

void ConsumeClient::Send(v1::ConsumeProgress progress) {
  v1::ConsumeRequest request;
  request.set_clock_ms(ClockMs());
  progress.set_received(received_);
  *request.mutable_progress() = std::move(progress);
  link_->Send(std::move(request));
}

// --- processing ---

bool ConsumeClient::ProcessShards() {
  bool is_busy = false;
  for (auto& [shard, held] : held_) {
    if (scene_.now() < held.hangs_until) continue;
    bool has_processed = false;
    for (uint64_t left = scene_.random().Between(1, 8);
         left > 0 && ProcessNext(shard, held); --left)
      has_processed = true;
    is_busy |= has_processed;
    if (has_processed || !held.deadline_ms.has_value() ||
        held.progress.release())
      continue;
    held.progress.set_release(true);
    held.has_changed = wants_report_ = true;
  }
  return is_busy;
}

bool ConsumeClient::ProcessNext(ShardIndex shard, Held& held) {
  if (held.batches.empty() || !BelievedLease(shard).has_value()) return false;
  Batch& batch = held.batches.front();
  if (batch.message.skipped_expired_records())
    ledger_.NoteExpiredRecords(shard);
  batch.message.clear_skipped_expired_records();
  if (batch.records.empty()) {
    Advance(held, batch.message.position());
    wants_report_ |= batch.message.wants_progress();
    held.batches.pop_front();
    return true;
  }
  const Record record = std::move(batch.records.front());
  batch.records.pop_front();
  const std::string position = PositionAfterRecord(record.sequence_number);
  if (position <= held.progress.position()) return true;
  const EncodedRecord view{record.sequence_number, record.arrival_ms,
                           record.key, record.data};
  ledger_.Process(actor_.name, view, called_at_);
  scene_.Count("records consumed");
  if (program_.handle != nullptr) program_.handle(view, held.progress);
  wants_report_ |=
      !held.progress.outputs().empty() && scene_.random().Chance(0.5);
  Advance(held, position);
  return true;
}

void ConsumeClient::Advance(Held& held, const std::string& position) {
  if (position <= held.progress.position()) return;
  held.progress.set_position(position);
  held.has_changed = true;
  if (is_group()) return;
  const std::string& shard_id = held.progress.shard_id();
  (*program_.open.mutable_positions())[shard_id] = position;
  ledger_.NoteStored(ShardNamed(shard_id), 0, position);
}

// --- the node's messages ---

void ConsumeClient::OnMessage(ConsumeLink::Message message) {
  const v1::ConsumeResponse& response = message.response;
  heard_at_ = scene_.now();
  if (!response.has_confirmed()) {
    Trace& trace = scene_.cluster().trace();
    trace.Add(actor_.name + " gets",
              static_cast<int>(response.response_case()));
    if (trace.prints()) {
      v1::ConsumeResponse shown = response;
      if (shown.has_batch()) shown.mutable_batch()->clear_user_records();
      std::printf("  %s\n", shown.ShortDebugString().c_str());
    }
  }
  if (response.has_opened()) OnOpened(response.opened());
  if (response.has_assigned()) OnAssigned(response.assigned());
  if (response.has_lost()) OnLost(response.lost());
  if (response.has_confirmed()) OnConfirmed(response.confirmed());
  if (response.has_revoked()) {
    scene_.Count("shards revoked");
    Held& held = held_.at(ShardNamed(response.revoked().shard_id()));
    if (!held.deadline_ms) held.deadline_ms = response.revoked().deadline_ms();
  }
  if (response.has_caught_up())
    OnReached("caught_up", probes_.at(response.caught_up()));
  if (response.has_end()) {
    const google::protobuf::Timestamp& until = program_.open.until();
    if (program_.open.has_until()) {
      ledger_.CheckEndsAt(absl::FromUnixSeconds(until.seconds()));
      scene_.Count("ends at a time");
    } else {
      OnReached("end", started_at_);
    }
    is_done_ = true;
  }
  if (response.has_batch()) OnBatch(std::move(message));
}

void ConsumeClient::OnOpened(const v1::ConsumeOpened& opened) {
  state_ = opened.state();
  interval_ = opened.progress_interval_ms() * kMillisecond;
  if (!is_group()) {
    *program_.open.mutable_positions() = opened.positions();
    Micros& answered_at = ledger_.processed().start.answered_at;
    answered_at = std::min(answered_at, scene_.now());
  }
  for (const v1::ConsumeProgress& progress : uncommitted_) Send(progress);
  wants_report_ = true;
}

void ConsumeClient::OnAssigned(const v1::ShardAssigned& assigned) {
  const ShardIndex shard = ShardNamed(assigned.shard_id());
  Held held{.sent_position = assigned.position()};
  held.progress.set_shard_id(assigned.shard_id());
  held.progress.set_lease_counter(assigned.lease_counter());
  held.progress.set_position(assigned.position());
  CHECK(held_.emplace(shard, std::move(held)).second,
        "a shard that is held was assigned");
  ledger_.NoteLease(actor_.name, shard, assigned.lease_counter());
  ledger_.CheckStart(shard, assigned.lease_counter(), assigned.position());
}

void ConsumeClient::OnBatch(ConsumeLink::Message message) {
  Batch batch{{}, std::move(*message.response.mutable_batch())};
  CHECK(batch.message.number() == ++received_, "a batch has the wrong number");
  wants_report_ |= batch.message.wants_progress();
  Held& held = held_.at(ShardNamed(batch.message.shard_id()));
  for (const v1::UnpackedRecord& record : batch.message.user_records()) {
    const auto& arrival = record.approximate_arrival_timestamp();
    batch.records.push_back(
        {record.sequence_number(),
         (arrival.seconds() * 1000) + (arrival.nanos() / 1'000'000),
         record.partition_key(), record.data()});
  }
  ForEachRecord(message.stored, [&batch](const EncodedRecord& record) {
    batch.records.push_back(
        {std::string(record.sequence_number), record.arrival_ms,
         std::string(record.partition_key), std::string(record.data)});
  });
  for (const Record& record : batch.records) {
    const std::string position = PositionAfterRecord(record.sequence_number);
    // A stored record at the position may be an aggregate with more to come.
    const bool is_repeat = batch.message.user_records().empty()
                               ? position < held.sent_position
                               : position <= held.sent_position;
    if (is_repeat || position > batch.message.position())
      scene_.Fail("no_repeat", actor_.name + " got a record out of order");
    held.sent_position = position;
  }
  held.sent_position = std::max(held.sent_position, batch.message.position());
  held.batches.push_back(std::move(batch));
}

void ConsumeClient::OnLost(const v1::ShardLost& lost) {
  const ShardIndex shard = ShardNamed(lost.shard_id());
  if (!reuses_id_) ledger_.CheckLoss(actor_.name, shard, lost.reason());
  const v1::ShardProgress& progress = held_.at(shard).progress;
  if (lost.reason().empty())
    ledger_.NoteStored(shard, progress.lease_counter(), progress.position());
  held_.erase(shard);
  for (v1::ConsumeProgress& report : uncommitted_) {
    auto& shards = *report.mutable_shards();
    shards.erase(std::remove_if(shards.begin(), shards.end(),
                                [&lost](const v1::ShardProgress& one) {
                                  return one.shard_id() == lost.shard_id();
                                }),
                 shards.end());
  }
}

void ConsumeClient::OnConfirmed(const v1::ConsumeConfirmed& confirmed) {
  if (confirmed.has_valid_until_ms())
    valid_until_ms_ = confirmed.valid_until_ms();
  for (; !uncommitted_.empty() &&
         uncommitted_.front().number() <= confirmed.committed();
       uncommitted_.pop_front()) {
    for (const v1::ShardProgress& report : uncommitted_.front().shards()) {
      ledger_.NoteStored(ShardNamed(report.shard_id()), report.lease_counter(),
                         report.position());
    }
  }
}

void ConsumeClient::OnReached(absl::string_view claim, Micros asked_at) {
  scene_.Count(absl::StrCat("messages `", claim, "`"));
  // With an end, it only catches up with that.
  if (claim != "end" &&
      (program_.open.has_until() || program_.open.until_end()))
    return;
  if (program_.is_alone)
    return ledger_.CheckComplete(claim, std::nullopt, asked_at);
  for (const auto& [shard, held] : held_)
    ledger_.CheckComplete(claim, shard, asked_at);
}

}  // namespace trireme::sim
