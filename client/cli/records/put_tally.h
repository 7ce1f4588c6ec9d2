// Counts and reports the outcomes of the records that `trireme put` reads from
// its input. Thread-safe.
#ifndef TRIREME_CLIENT_CLI_RECORDS_PUT_TALLY_H_
#define TRIREME_CLIENT_CLI_RECORDS_PUT_TALLY_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/cli/session/session.h"
#include "client/producer_record.h"

namespace trireme::cli {

// Where a record starts in the input. Both numbers count from 1.
struct InputPosition {
  uint64_t line = 0;
  // The row in a spreadsheet, where a line break inside a quoted CSV field does
  // not start a new row. It is 0 if the input is not CSV.
  uint64_t row = 0;
};

class PutTally {
 public:
  // `unit` is a literal that names a record of the input: "line", "row" or
  // "value".
  PutTally(Session& session, absl::string_view unit)
      : session_(session), console_(session.console()), unit_(unit) {}

  void Add(InputPosition position,
           const absl::StatusOr<client::PutOutcome>& outcome);
  // Notes what was skipped, by default at the end of the input. `kind` is a
  // literal, such as "blank line".
  void LeaveOut(uint64_t count, absl::string_view kind, bool at_end = true);

  // Whether no line to come can be written.
  bool ends() const { return ends_; }
  uint64_t written() const;

  // After the last Add. `bytes` is the data that was written. Returns the exit
  // code.
  int Report(absl::Duration took, uint64_t bytes) const;

 private:
  // The exit code for what failed as a whole.
  int ExitCodeOfFailure() const ABSL_SHARED_LOCKS_REQUIRED(mu_);
  void PrintJson(absl::Duration took, uint64_t bytes) const
      ABSL_SHARED_LOCKS_REQUIRED(mu_);
  void PrintTable(absl::Duration took, uint64_t bytes) const
      ABSL_SHARED_LOCKS_REQUIRED(mu_);

  // Set at construction.
  Session& session_;
  Console& console_;
  const absl::string_view unit_;

  mutable absl::Mutex mu_;
  uint64_t written_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t failed_ ABSL_GUARDED_BY(mu_) = 0;   // Certainly not written.
  uint64_t unknown_ ABSL_GUARDED_BY(mu_) = 0;  // Perhaps written.
  // Given up by Ctrl-C while they waited to be sent: not written.
  uint64_t not_sent_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t left_out_ ABSL_GUARDED_BY(mu_) = 0;
  absl::string_view left_out_kind_ ABSL_GUARDED_BY(mu_);
  bool left_out_at_end_ ABSL_GUARDED_BY(mu_) = true;
  std::map<std::string, uint64_t> by_shard_ ABSL_GUARDED_BY(mu_);
  // Outcomes come in batches of one shard.
  std::pair<const std::string, uint64_t>* last_shard_ ABSL_GUARDED_BY(mu_) =
      nullptr;
  absl::Status first_failure_ ABSL_GUARDED_BY(mu_);
  std::atomic<bool> ends_ = false;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_RECORDS_PUT_TALLY_H_
