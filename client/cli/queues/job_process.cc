#include "client/cli/queues/job_process.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <memory>
#include <optional>

#include "client/status_macros.h"

namespace trireme::cli {
namespace {

// The end of a process is found by polling, which slows down as it runs.
constexpr absl::Duration kJobPollMin = absl::Milliseconds(1);
constexpr absl::Duration kJobPollMax = absl::Milliseconds(50);
constexpr absl::Duration kJobKillDelay = absl::Seconds(5);
// A longer line is printed in pieces. The largest record is shorter.
constexpr size_t kJobLineBytesMax = 16u << 20;

// Prints the complete lines that have come, and keeps the rest in `pending`.
void ForwardLines(ChildProcess& process, std::string* pending,
                  absl::FunctionRef<void(absl::string_view)> print) {
  const size_t before = pending->size();
  if (!process.Read(pending)) return;
  const absl::string_view all = *pending;
  const size_t newline = all.substr(before).rfind('\n');
  size_t end = newline == absl::string_view::npos ? 0 : before + newline + 1;
  if (all.size() - end > kJobLineBytesMax) end = all.size();
  if (end == 0) return;
  print(all.substr(0, end));
  pending->erase(0, end);
}

}  // namespace

absl::StatusOr<JobOutcome> RunJobProcess(
    const std::vector<std::string>& command,
    const std::vector<std::string>& environment, absl::string_view input,
    absl::Duration timeout, absl::FunctionRef<void(absl::string_view)> print) {
  CLIENT_ASSIGN_OR_RETURN(const std::unique_ptr<ChildProcess> process,
                          ChildProcess::Start(command, environment));
  const auto began = std::chrono::steady_clock::now();
  bool timed_out = false;
  std::string pending;
  while (true) {
    input.remove_prefix(process->Write({input}));
    if (input.empty()) process->CloseInput();
    const std::optional<ProcessEnd> end = process->End();
    // One read takes more than a pipe holds, so nothing is left after the end.
    ForwardLines(*process, &pending, print);
    if (end.has_value()) {
      if (!pending.empty()) print(pending + "\n");
      return JobOutcome{*end, timed_out};
    }
    const absl::Duration elapsed =
        absl::FromChrono(std::chrono::steady_clock::now() - began);
    if (!timed_out && elapsed >= timeout) {
      timed_out = true;
      process->Signal(SIGTERM);
    } else if (elapsed >= timeout + kJobKillDelay) {
      process->Signal(SIGKILL);
    }
    process->Await(!input.empty(),
                   std::clamp(elapsed / 8, kJobPollMin, kJobPollMax));
  }
}

}  // namespace trireme::cli
