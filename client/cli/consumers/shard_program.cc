#include "client/cli/consumers/shard_program.h"

#include <signal.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/output/format.h"
#include "client/cli/output/record_text.h"
#include "proto/common/records/sequence_step.h"

namespace trireme::cli {
namespace {

using client::Checkpointer;
using client::RecordPosition;

// How often the program is looked after.
constexpr absl::Duration kTick = absl::Milliseconds(50);
constexpr absl::Duration kIdleTick = absl::Seconds(1);
// A line that is longer is passed on in pieces. The largest record is shorter.
constexpr size_t kLineBytesMax = 32u << 20;

std::vector<std::string> EnvironmentOf(const client::ShardLease& lease) {
  return {"TRIREME_STREAM=" + lease.stream_name,
          "TRIREME_GROUP=" + lease.group_name,
          "TRIREME_WORKER_ID=" + lease.worker_id,
          "TRIREME_SHARD_ID=" + lease.shard_id};
}

absl::Status Interrupted() {
  return absl::CancelledError("the worker is releasing the shard");
}

}  // namespace

std::optional<Acknowledgement> ParseAcknowledgement(absl::string_view line) {
  line = absl::StripAsciiWhitespace(line);
  if (IsFullSequenceNumber(line)) return Acknowledgement{std::string(line), {}};
  if (line.empty() || line.front() != '{') return std::nullopt;
  const Json json = Json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) return std::nullopt;
  const auto number = json.find("SequenceNumber");
  if (number == json.end() || !number->is_string()) return std::nullopt;
  Acknowledgement ack{number->get<std::string>(), {}};
  if (!IsFullSequenceNumber(ack.sequence_number)) return std::nullopt;
  const auto sub = json.find("SubSequenceNumber");
  if (sub == json.end()) return ack;
  if (!sub->is_number_unsigned()) return std::nullopt;
  ack.sub_sequence_number = sub->get<uint64_t>();
  return ack;
}

ShardProgram::ShardProgram(const ProgramOptions& options,
                           const ProgramHooks& hooks,
                           const client::ShardLease& lease)
    : options_(options),
      hooks_(hooks),
      shard_id_(lease.shard_id),
      environment_(EnvironmentOf(lease)),
      next_checkpoint_(absl::Now() + options.checkpoint_interval),
      pause_(options.restart_pause, options.restart_pause_max) {}

absl::Status ShardProgram::Process(const client::RecordBatch& batch,
                                   Checkpointer& checkpointer) {
  // A shard that has caught up no longer needs the buffer of its backlog.
  if (given_.empty() && batch.behind_latest == absl::ZeroDuration())
    lines_.shrink_to_fit();
  for (const client::UserRecord& record : batch.records) {
    const size_t before = lines_.size();
    if (options_.format.has_value()) {
      options_.format->Append(shard_id_, record, &lines_);
    } else {
      AppendRecordLine(shard_id_, record, &lines_);
    }
    const size_t bytes = lines_.size() - before;
    if (!HasRoomFor(bytes)) {
      const std::string line = lines_.substr(before);
      lines_.resize(before);
      while (!HasRoomFor(bytes)) {
        if (!Turn(checkpointer, kTick)) return Interrupted();
      }
      lines_.append(line);
    }
    given_bytes_ += bytes;
    const auto& [number, sub_sequence_number] = record.position;
    given_.push_back(
        {{number.begin(), number.end()}, sub_sequence_number, bytes});
  }
  while (HasUnwritten()) {
    if (!Turn(checkpointer, kTick)) return Interrupted();
  }
  return Turn(checkpointer, absl::ZeroDuration()) ? absl::OkStatus()
                                                  : Interrupted();
}

absl::Time ShardProgram::NextWakeUp() const {
  const bool idle =
      program_ != nullptr && given_.empty() && acknowledged_ == checkpointed_;
  return absl::Now() + (idle ? kIdleTick : kTick);
}

absl::Status ShardProgram::OnShardEnd(Checkpointer& checkpointer) {
  phase_ = Phase::kShardEnd;
  const absl::Time told_at = absl::Now() + options_.hand_off_timeout;
  bool told = false;
  while (!given_.empty()) {
    if (program_ != nullptr && !HasUnwritten()) program_->CloseInput();
    if (!Turn(checkpointer, kTick)) return Interrupted();
    if (!told && absl::Now() >= told_at && !given_.empty()) {
      told = true;
      hooks_.tell(shard_id_,
                  absl::StrCat("no more records follow; still waiting for the "
                               "program to acknowledge ",
                               Counted(given_.size(), "record")));
    }
  }
  EndProgram(absl::Now() + options_.hand_off_timeout, &checkpointer);
  absl::Status status = hooks_.flush();
  if (status.ok() && HasDropped()) {
    status = absl::AbortedError(absl::StrCat(
        shard_id_, ": the program has failed at the end of its input"));
  }
  if (!status.ok()) GiveUp(status);
  return status;
}

void ShardProgram::OnHandOff(Checkpointer& checkpointer) {
  phase_ = Phase::kLeaving;
  EndProgram(absl::Now() + options_.hand_off_timeout, &checkpointer);
  if (!HasDropped()) MaybeCheckpoint(checkpointer, absl::InfiniteFuture());
  TellNotCheckpointed();
}

void ShardProgram::OnLeaseLost() {
  phase_ = Phase::kLeaving;
  EndProgram(absl::Now(), nullptr);
  TellNotCheckpointed();
}

bool ShardProgram::Turn(Checkpointer& checkpointer, absl::Duration wait) {
  if (gave_up_.cancelled() || checkpointer.is_ending()) return false;
  const size_t unacknowledged = given_.size();
  Pump(wait, checkpointer.holds_lease());
  if (given_.size() < unacknowledged) checkpointer.NoteProgress();
  checkpointer.SetWorking(!given_.empty());
  MaybeCheckpoint(checkpointer, absl::Now());
  return !gave_up_.cancelled();
}

// --- the program ---

void ShardProgram::Pump(absl::Duration wait, bool may_write) {
  if (program_ == nullptr && !StartProgram(wait)) return;
  may_write = may_write && HasUnwritten();
  program_->Await(may_write, wait);
  if (may_write) WriteSome();
  ReadSome();
  const std::optional<ProcessEnd> end = program_->End();
  if (end.has_value()) OnEnd(*end);
}

// False: it does not run, and `wait` has passed or something went wrong.
bool ShardProgram::StartProgram(absl::Duration wait) {
  if (phase_ == Phase::kLeaving) return false;
  const absl::Duration pause = start_at_ - absl::Now();
  if (pause > absl::ZeroDuration()) {
    gave_up_.WaitFor(std::min(pause, wait));
    return false;
  }
  auto started = ChildProcess::Start(options_.command, environment_);
  if (!started.ok()) {
    Restart(
        absl::StrCat("cannot start the program: ", started.status().message()));
    return false;
  }
  program_ = *std::move(started);
  written_ = offset_ = 0;
  input_bytes_ = done_bytes_ = 0;
  output_.clear();
  told_unknown_ = has_failed_ = false;
  return true;
}

bool ShardProgram::HasRoomFor(size_t bytes) const {
  return given_.empty() || (given_.size() < options_.records_max &&
                            given_bytes_ + bytes <= options_.bytes_max);
}

size_t ShardProgram::WritableEnd() const {
  if (phase_ != Phase::kLeaving) return given_.size();
  // No new record, but the rest of one that is begun.
  return written_ + (offset_ > 0 ? 1 : 0);
}

void ShardProgram::WriteSome() {
  absl::string_view unwritten = lines_;
  unwritten.remove_prefix(lines_.size() - given_bytes_ +
                          (input_bytes_ - done_bytes_));
  if (phase_ == Phase::kLeaving)
    unwritten = unwritten.substr(0, given_[written_].bytes - offset_);
  const size_t wrote = program_->Write({unwritten});
  input_bytes_ += wrote;
  offset_ += wrote;
  while (written_ < given_.size() && offset_ >= given_[written_].bytes)
    offset_ -= given_[written_++].bytes;
}

void ShardProgram::ReadSome() {
  if (options_.ack == AckMode::kRead) AcknowledgeRead();
  const size_t before = output_.size();  // Without the end of a line.
  if (!program_->Read(&output_)) return;
  const absl::string_view output = output_;
  if (const size_t last = output.substr(before).rfind('\n');
      last != output.npos) {
    TakeLines(output.substr(0, before + last + 1));
    output_.erase(0, before + last + 1);
  }
  if (output_.size() > kLineBytesMax) {
    hooks_.print(std::exchange(output_, ""));
  }
  const absl::Status flushed = hooks_.flush();
  if (!flushed.ok()) GiveUp(flushed);
}

void ShardProgram::TakeLines(absl::string_view lines) {
  if (options_.ack == AckMode::kRead) return hooks_.print(lines);
  while (!lines.empty()) {
    const absl::string_view line = lines.substr(0, lines.find('\n') + 1);
    lines.remove_prefix(line.size());
    if (const auto ack = ParseAcknowledgement(line)) {
      Acknowledge(*ack);
    } else {
      hooks_.print(line);
    }
  }
}

// --- acknowledgements ---

void ShardProgram::Acknowledge(const Acknowledgement& ack) {
  const RecordPosition to{ack.sequence_number,
                          ack.sub_sequence_number.value_or(0)};
  if (acknowledged_.has_value() && to <= *acknowledged_ &&
      ack.sub_sequence_number.has_value()) {
    return;  // Again.
  }
  size_t count = 0;
  bool known = acknowledged_.has_value() &&
               to.sequence_number <= acknowledged_->sequence_number;
  for (; count < written_; ++count) {
    const RecordPosition position = given_[count].position();
    if (position.sequence_number == to.sequence_number &&
        !ack.sub_sequence_number.has_value()) {
      // One line for each of those that share the number will do.
      ++count;
      known = true;
      break;
    }
    if (position > to) break;
  }
  // It lies before something that was given, or is the last of that.
  known = known || count < written_ ||
          (count > 0 && given_[count - 1].position() == to);
  if (known) return AcknowledgeFirst(count);
  if (std::exchange(told_unknown_, true)) return;
  hooks_.tell(
      shard_id_,
      absl::StrCat("ignoring the acknowledgment of ", ack.sequence_number,
                   ": the program has not received that record"));
}

void ShardProgram::AcknowledgeRead() {
  const uint64_t read = input_bytes_ - program_->UnreadBytes();
  size_t count = 0;
  uint64_t bytes = done_bytes_;
  while (count < written_ && bytes + given_[count].bytes <= read) {
    bytes += given_[count++].bytes;
  }
  AcknowledgeFirst(count);
}

void ShardProgram::AcknowledgeFirst(size_t count) {
  if (count == 0) return;
  acknowledged_ = given_[count - 1].position();
  for (size_t i = 0; i < count; ++i) {
    done_bytes_ += given_.front().bytes;
    given_bytes_ -= given_.front().bytes;
    given_.pop_front();
  }
  // This moves no more bytes than it removes.
  if (given_bytes_ <= lines_.size() / 2)
    lines_.erase(0, lines_.size() - given_bytes_);
  written_ -= count;
  restarts_ = 0;
  pause_.Reset();
  not_checkpointed_ += count;
  hooks_.on_acknowledged(count);
}

void ShardProgram::MaybeCheckpoint(Checkpointer& checkpointer,
                                   absl::Time when) {
  if (acknowledged_ == checkpointed_ || when < next_checkpoint_ ||
      !checkpointer.holds_lease()) {
    return;
  }
  next_checkpoint_ = absl::Now() + options_.checkpoint_interval;
  const absl::Status flushed = hooks_.flush();
  if (!flushed.ok()) return GiveUp(flushed);
  const absl::Status status = checkpointer.Checkpoint(*acknowledged_);
  if (status.ok()) {
    checkpointed_ = acknowledged_;
    not_checkpointed_ = 0;
    checkpoint_error_.clear();
  } else if (checkpointer.holds_lease() &&
             checkpoint_error_ != status.message()) {
    checkpoint_error_ = std::string(status.message());
    hooks_.tell(
        shard_id_,
        absl::StrCat("checkpoint failed: ", checkpoint_error_, "; retrying"));
  }
}

void ShardProgram::TellNotCheckpointed() {
  if (HasDropped()) {
    hooks_.tell(shard_id_,
                "the program has not finished, so it may have dropped records "
                "that it had read before the last checkpoint");
  }
  if (not_checkpointed_ > 0) {
    hooks_.tell(shard_id_,
                absl::StrCat(Counted(not_checkpointed_, "record"),
                             " that the program acknowledged could not be "
                             "checkpointed and will be delivered again"));
  }
  if (not_checkpointed_ > 0 || HasDropped())
    hooks_.on_not_checkpointed(not_checkpointed_);
}

// --- its end ---

void ShardProgram::OnEnd(const ProcessEnd& end) {
  ReadSome();              // It reads more than a pipe holds.
  if (!output_.empty()) {  // A last line that does not end.
    output_ += '\n';
    TakeLines(std::exchange(output_, ""));
  }
  program_.reset();
  has_failed_ = !end.ok() && done_bytes_ > 0;
  const size_t unacknowledged = std::exchange(written_, 0);
  offset_ = 0;
  if (phase_ == Phase::kRunning ||
      (phase_ == Phase::kShardEnd && !given_.empty())) {
    return Restart(absl::StrCat("the program ended with ", end.ToString()));
  }
  if (end.ok() && unacknowledged == 0) return;
  std::string message = absl::StrCat("the program ended with ", end.ToString());
  if (unacknowledged > 0) {
    absl::StrAppend(&message, "; ",
                    Counted(unacknowledged, "unacknowledged record"),
                    " will be delivered again");
  }
  hooks_.tell(shard_id_, message);
}

void ShardProgram::Restart(const std::string& why) {
  if (options_.restarts_max.has_value() &&
      restarts_ >= *options_.restarts_max) {
    return GiveUp(absl::AbortedError(
        absl::StrCat(shard_id_, ": ", why, "; giving up after ",
                     Counted(static_cast<uint64_t>(restarts_), "restart"),
                     " without an acknowledgment (see --max-restarts)")));
  }
  ++restarts_;
  hooks_.on_restart();
  const absl::Duration pause = pause_.Next();
  start_at_ = absl::Now() + pause;
  std::string message =
      absl::StrCat(why, "; restarting it in ", DurationText(pause));
  if (!given_.empty()) {
    absl::StrAppend(&message, " with ",
                    Counted(given_.size(), "unacknowledged record"), ", from ",
                    given_.front().position().sequence_number);
  }
  hooks_.tell(shard_id_, message);
}

// The program reads the end of its input and has until `by`; then it is told,
// then made to end. `checkpointer`: null when the lease is lost.
void ShardProgram::EndProgram(absl::Time by, Checkpointer* checkpointer) {
  const auto await_end = [&](absl::Time until, bool needs_lease) {
    do {
      const bool holds = checkpointer != nullptr && checkpointer->holds_lease();
      if (needs_lease && !holds) return;
      if (program_ != nullptr && !HasUnwritten()) program_->CloseInput();
      if (program_ != nullptr) Pump(kTick, holds);
      // Only its exit shows whether it has finished what it has read.
      if (holds && options_.ack != AckMode::kRead)
        MaybeCheckpoint(*checkpointer, absl::Now());
    } while (program_ != nullptr && absl::Now() < until);
  };
  await_end(by, true);
  if (program_ == nullptr) return;
  program_->CloseInput();
  program_->Signal(SIGTERM);
  await_end(absl::Now() + options_.kill_after, false);
  if (program_ == nullptr) return;
  hooks_.tell(shard_id_, "the program did not exit after SIGTERM; killing it");
  program_.reset();
  has_failed_ = done_bytes_ > 0;
}

void ShardProgram::GiveUp(const absl::Status& reason) {
  gave_up_.Cancel();
  hooks_.give_up(reason);
}

}  // namespace trireme::cli
