#include "client/cli/records/put_tally.h"

#include <algorithm>

#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/error.h"

namespace trireme::cli {
namespace {

constexpr uint64_t kFailuresShown = 5;

}  // namespace

void PutTally::Add(InputPosition position,
                   const absl::StatusOr<client::PutOutcome>& outcome) {
  absl::MutexLock lock(&mu_);
  if (outcome.ok()) {
    ++written_;
    if (last_shard_ == nullptr || last_shard_->first != outcome->shard_id)
      last_shard_ = &*by_shard_.try_emplace(outcome->shard_id).first;
    ++last_shard_->second;
    return;
  }
  if (absl::IsCancelled(outcome.status())) {
    ++not_sent_;
    return;
  }
  if (failed_ + unknown_ == 0) first_failure_ = outcome.status();
  ++(client::Reason(outcome.status()) == client::kOutcomeUnknown ? unknown_
                                                                 : failed_);
  // Then it is gone for the lines to come too.
  if (absl::IsNotFound(outcome.status())) ends_ = true;
  if (failed_ + unknown_ <= kFailuresShown) {
    console_.err << "trireme: line " << position.line;
    if (position.row != 0 && position.row != position.line) {
      console_.err << " (spreadsheet row " << position.row << ")";
    }
    console_.err << ": " << std::string(outcome.status().message()) << "\n";
  } else if (failed_ + unknown_ == kFailuresShown + 1) {
    console_.err << "trireme: further failures are counted but not shown\n";
  }
}

void PutTally::LeaveOut(uint64_t count, absl::string_view kind, bool at_end) {
  absl::MutexLock lock(&mu_);
  left_out_ = count;
  left_out_kind_ = kind;
  left_out_at_end_ = at_end;
}

uint64_t PutTally::written() const {
  absl::MutexLock lock(&mu_);
  return written_;
}

int PutTally::Report(absl::Duration took, uint64_t bytes) const {
  absl::MutexLock lock(&mu_);
  if (session_.json()) {
    PrintJson(took, bytes);
  } else {
    PrintTable(took, bytes);
  }
  if (left_out_ > 0) {
    console_.err << "trireme: skipped " << Counted(left_out_, left_out_kind_)
                 << (left_out_at_end_ ? " at the end\n" : "\n");
  }
  if (session_.interrupt().cancelled()) {
    return session_.Fail(absl::CancelledError());
  }
  // Without Ctrl-C, a canceled record has failed like any other.
  const uint64_t failed = failed_ + not_sent_;
  if (failed + unknown_ == 0) return kExitOk;
  console_.err << "trireme: " << FormatCount(failed) << " of "
               << Counted(failed + unknown_ + written_, unit_) << " failed";
  if (unknown_ > 0) {
    console_.err << "; " << Counted(unknown_, unit_)
                 << " may or may not have been written";
  }
  console_.err << "\n";
  if (ends_ || written_ == 0) return ExitCodeOfFailure();
  return kExitPartial;
}

int PutTally::ExitCodeOfFailure() const {
  // Lines that are no records are no matter of the command line.
  if (client::Reason(first_failure_).empty()) return kExitFailed;
  return session_.Fail(first_failure_);
}

void PutTally::PrintJson(absl::Duration took, uint64_t bytes) const {
  Json json{{"Written", written_}, {"Failed", failed_},
            {"Unknown", unknown_}, {"NotSent", not_sent_},
            {"Bytes", bytes},      {"Seconds", absl::ToDoubleSeconds(took)}};
  json["RecordsByShard"] = by_shard_;
  console_.out << Dump(json, true) << "\n";
}

void PutTally::PrintTable(absl::Duration took, uint64_t bytes) const {
  Table table({{"SHARD"}, {"RECORDS", Align::kRight}});
  for (const auto& [shard, records] : by_shard_) {
    table.AddRow({shard, FormatCount(records)});
  }
  table.Print(console_.out, console_.out_is_terminal);
  const double seconds = std::max(absl::ToDoubleSeconds(took), 1e-6);
  console_.out << Counted(written_, "record") << " (" << FormatBytes(bytes)
               << ") written in " << DurationText(took) << ": "
               << FormatCount(static_cast<uint64_t>(written_ / seconds))
               << " records/s, "
               << FormatMegabytes(static_cast<double>(bytes) / seconds)
               << "/s; " << FormatCount(failed_) << " failed";
  if (unknown_ > 0) {
    console_.out << ", " << FormatCount(unknown_) << " unknown";
  }
  if (not_sent_ > 0) {
    console_.out << ", " << FormatCount(not_sent_) << " not sent";
  }
  console_.out << "\n";
}

}  // namespace trireme::cli
