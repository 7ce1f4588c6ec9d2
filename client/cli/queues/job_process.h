// Runs the program of `trireme queue work` for one job.
#ifndef TRIREME_CLIENT_CLI_QUEUES_JOB_PROCESS_H_
#define TRIREME_CLIENT_CLI_QUEUES_JOB_PROCESS_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/common/processes/child_process.h"

namespace trireme::cli {

struct JobOutcome {
  ProcessEnd end;
  bool timed_out = false;

  bool ok() const { return end.ok() && !timed_out; }
};

// Gives `input` to a new process, and blocks until that has ended. `print` gets
// its output in whole lines. After `timeout` the process gets SIGTERM, and
// SIGKILL a few seconds later. Errors: those of ChildProcess::Start.
absl::StatusOr<JobOutcome> RunJobProcess(
    const std::vector<std::string>& command,
    const std::vector<std::string>& environment, absl::string_view input,
    absl::Duration timeout, absl::FunctionRef<void(absl::string_view)> print);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_QUEUES_JOB_PROCESS_H_
