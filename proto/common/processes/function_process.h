// FunctionProcess is one process of a FunctionPool, with its own port for the
// runtime API. The thread that invokes it serves that port, so an invocation
// involves no other thread. While the process is idle, its request for the next
// event waits in the socket.
//
// One thread at a time. The destructor kills the process and its children.
#ifndef TRIREME_PROTO_COMMON_PROCESSES_FUNCTION_PROCESS_H_
#define TRIREME_PROTO_COMMON_PROCESSES_FUNCTION_PROCESS_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/random/random.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/common/http/polled_server.h"
#include "proto/common/processes/child_process.h"
#include "proto/common/processes/function_pool.h"
#include "proto/common/processes/handler_directory.h"
#include "proto/common/processes/output_lines.h"
#include "proto/common/processes/parent_thread.h"
#include "proto/common/processes/runtime_api.h"

namespace trireme {

// The monotonic clock, for timeouts.
inline absl::Duration SteadyNow() {
  return absl::FromChrono(std::chrono::steady_clock::now().time_since_epoch());
}

// How often a waiting caller checks whether it should stop.
inline constexpr absl::Duration kStopPollPeriod = absl::Milliseconds(20);

class FunctionProcess {
 public:
  // `options` must outlive the process. Errors: Unavailable.
  static absl::StatusOr<std::unique_ptr<FunctionProcess>> Start(
      const FunctionOptions& options, ParentThread& parent);

  // Waits until the runtime asks for an event. Errors: Cancelled, after which
  // the process can still be used; Unavailable if it never will ask.
  absl::Status AwaitReady(const std::function<bool()>& stops);
  // The same within a millisecond, for a process that has just responded.
  bool IsReadySoon();
  // Gives the event to a process that is ready. AwaitResult must follow.
  void Send(absl::string_view event, absl::string_view function_arn);
  // Errors: Cancelled; Unavailable if the runtime reports that it cannot load
  // the handler.
  absl::StatusOr<Invocation> AwaitResult(const std::function<bool()>& stops);

  // Empty unless it shares /tmp against the options.
  const std::string& warning() const { return warning_; }
  // It has been given an event.
  bool was_invoked() const { return was_invoked_; }
  absl::Duration sent_at() const { return sent_at_; }  // By SteadyNow.
  // It finished its last invocation, and can have another.
  bool is_reusable() const { return request_id_.empty(); }

  // Sends SIGTERM.
  void AskToEnd();
  // `deadline` is by SteadyNow.
  void AwaitEnd(absl::Duration deadline);

 private:
  explicit FunctionProcess(const FunctionOptions& options)
      : options_(options) {}

  absl::Status StartChild(ChildOptions child_options);
  bool Admits(int socket);
  std::string NewId();
  // Handles at most one request. Returns false if none was complete.
  bool Serve(absl::Duration timeout);
  void OnResult(PolledServer::Call call, bool is_error);
  void Acknowledge(uint64_t connection);
  void Reject(uint64_t connection, int status, absl::string_view type,
              absl::string_view message);
  absl::Status NotReady(absl::string_view cause) const;
  Invocation Finish(Invocation::Outcome outcome, std::string error);

  // Set by Start.
  const FunctionOptions& options_;
  std::unique_ptr<PolledServer> server_;
  std::unique_ptr<OutputLines> output_;          // Null without `on_output`.
  std::unique_ptr<HandlerDirectory> directory_;  // May be null.
  std::string warning_;
  std::unique_ptr<ChildProcess> child_;  // Killed before its port closes.

  absl::BitGen random_;
  std::optional<uint64_t> waiting_;  // The connection that asked for an event.
  bool was_invoked_ = false;
  std::string request_id_;  // Of the invocation in flight, if any.
  absl::Duration sent_at_;
  std::optional<Invocation> result_;
  std::optional<std::string> init_error_;
  std::string denied_user_;  // The last user whose connection was closed.
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROCESSES_FUNCTION_PROCESS_H_
