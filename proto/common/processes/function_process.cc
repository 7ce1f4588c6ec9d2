#include "proto/common/processes/function_process.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "proto/common/processes/peer_user.h"

namespace trireme {
namespace {

// The user's browser passes the check of the peer's user, so a web page could
// otherwise take the records that are meant for the handler.
bool IsFromWebPage(const HttpRequest& request) {
  const absl::string_view authority = request.Header("host");
  const absl::string_view host = authority.substr(0, authority.find(':'));
  return (absl::StrContains(host, '.') && host != "127.0.0.1") ||
         !request.Header("origin").empty() ||
         !request.Header("sec-fetch-site").empty();
}

constexpr char kJsonContentType[] = "Content-Type: application/json\r\n";

}  // namespace

absl::StatusOr<std::unique_ptr<FunctionProcess>> FunctionProcess::Start(
    const FunctionOptions& options, ParentThread& parent) {
  if (options.command.empty()) {
    return absl::UnavailableError("its command is empty");
  }
  std::unique_ptr<FunctionProcess> process(new FunctionProcess(options));
  auto server =
      PolledServer::Listen({.body_bytes_max = kFunctionPayloadBytesMax,
                            .admits = [self = process.get()](int socket) {
                              return self->Admits(socket);
                            }});
  if (!server.ok()) return server.status();
  process->server_ = *std::move(server);
  ChildOptions child_options{.output = STDERR_FILENO,
                             .killed_with_parent = true,
                             .hidden_variables = options.hidden_variables};
  if (options.on_output) {
    auto output = OutputLines::Start(options.on_output);
    if (!output.ok()) return output.status();
    process->output_ = *std::move(output);
    child_options.output = process->output_->descriptor();
  }
  absl::Status started;
  parent.Run([&] { started = process->StartChild(child_options); });
  if (!started.ok()) return started;
  process->child_->CloseInput();
  return process;
}

absl::Status FunctionProcess::StartChild(ChildOptions child_options) {
  const auto start = [&](const std::string& tmp) {
    std::vector<std::string> environment =
        RuntimeEnvironment(options_, server_->port(), NewId());
    if (!tmp.empty()) environment.push_back("TMPDIR=" + tmp);
    auto child =
        ChildProcess::Start(options_.command, environment, child_options);
    if (!child.ok()) return child.status();
    child_ = *std::move(child);
    return absl::OkStatus();
  };
  if (options_.shares_tmp) return start("");
  const auto warn = [this](const absl::Status& cause) {
    warning_ = absl::StrCat(
        "the processes of the function '", options_.name,
        "' share /tmp, because they cannot have their own (", cause.message(),
        "); a file with a fixed name is ",
        directory_ == nullptr ? "not safe there" : "safe only in $TMPDIR");
  };
  auto directory = HandlerDirectory::Create(options_.user.has_value());
  if (absl::IsUnavailable(directory.status())) return directory.status();
  if (!directory.ok()) {
    warn(directory.status());
    return start("");
  }
  directory_ = *std::move(directory);
  child_options.prepare = [this] { return directory_->Mount(); };
  absl::Status started = directory_->PrepareMount(options_.command);
  if (started.ok()) started = start("/tmp");
  if (!absl::IsFailedPrecondition(started)) return started;
  directory_->Clear();
  warn(started);
  child_options.prepare = nullptr;
  return start(directory_->path());
}

// The runtime API has no authentication, and events hold the stream's records.
bool FunctionProcess::Admits(int socket) {
  const std::optional<uid_t> user = PeerUser(socket);
  if (user.has_value() &&
      (*user == geteuid() || *user == 0 || user == options_.user)) {
    return true;
  }
  denied_user_ =
      user.has_value() ? absl::StrCat("user ", *user) : "an unknown user";
  return false;
}

std::string FunctionProcess::NewId() {
  return UuidText(absl::Uniform<uint64_t>(random_),
                  absl::Uniform<uint64_t>(random_));
}

absl::Status FunctionProcess::AwaitReady(const std::function<bool()>& stops) {
  const absl::Duration limit =
      was_invoked_ ? options_.timeout : options_.init_timeout;
  const absl::Duration deadline = SteadyNow() + limit;
  while (true) {
    if (stops && stops()) return absl::CancelledError("the call was cancelled");
    const bool served = waiting_.has_value() || Serve(kStopPollPeriod);
    if (init_error_.has_value()) return absl::UnavailableError(*init_error_);
    if (waiting_.has_value()) {
      // The request may be from a process that has died since.
      if (server_->IsOpen(*waiting_)) return absl::OkStatus();
      waiting_.reset();
    }
    if (!served && child_->HasEnded()) {
      return NotReady(absl::StrCat("its process ended with ",
                                   child_->Kill().ToString(),
                                   " before it asked for an event"));
    }
    if (SteadyNow() >= deadline) {
      return NotReady(
          absl::StrCat("its process did not ask for an event within ",
                       absl::FormatDuration(limit)));
    }
  }
}

absl::Status FunctionProcess::NotReady(absl::string_view cause) const {
  if (!denied_user_.empty()) {
    return absl::UnavailableError(
        absl::StrCat(cause, "; a connection from ", denied_user_,
                     " was denied, so run the handler as user ", geteuid()));
  }
  return absl::UnavailableError(absl::StrCat(
      cause,
      "; check its output, and that the command runs a Lambda runtime client"));
}

bool FunctionProcess::IsReadySoon() {
  if (!waiting_.has_value()) Serve(absl::Milliseconds(1));
  return waiting_.has_value() && server_->IsOpen(*waiting_);
}

void FunctionProcess::Send(absl::string_view event,
                           absl::string_view function_arn) {
  sent_at_ = SteadyNow();
  was_invoked_ = true;
  request_id_ = NewId();
  server_->Respond(
      std::exchange(waiting_, std::nullopt).value_or(0), 200,
      EventHeaders(request_id_, function_arn, absl::Now() + options_.timeout),
      event);
}

absl::StatusOr<Invocation> FunctionProcess::AwaitResult(
    const std::function<bool()>& stops) {
  using Outcome = Invocation::Outcome;
  while (true) {
    const absl::Duration left = sent_at_ + options_.timeout - SteadyNow();
    const bool served = Serve(std::min(left, kStopPollPeriod));
    if (init_error_.has_value()) return absl::UnavailableError(*init_error_);
    if (result_.has_value()) break;
    if (stops && stops()) return absl::CancelledError("the call was cancelled");
    if (!served && child_->HasEnded()) {
      const ProcessEnd end = child_->Kill();
      result_ = Finish(Outcome::kFunctionError,
                       "the handler's process ended with " + end.ToString());
      result_->has_crashed = true;
      // Shells and the JVM exit with 128 plus the number of the signal.
      const int signal = end.signal != 0 ? end.signal : end.exit_code - 128;
      result_->was_terminated = signal == SIGTERM || signal == SIGINT;
      break;
    }
    if (left <= absl::ZeroDuration()) {
      result_ = Finish(Outcome::kTimedOut,
                       "the handler timed out after " +
                           absl::FormatDuration(options_.timeout));
      break;
    }
  }
  Invocation invocation = std::move(*result_);
  result_.reset();
  invocation.duration = SteadyNow() - sent_at_;
  return invocation;
}

Invocation FunctionProcess::Finish(Invocation::Outcome outcome,
                                   std::string error) {
  return {
      .outcome = outcome, .request_id = request_id_, .error = std::move(error)};
}

bool FunctionProcess::Serve(absl::Duration timeout) {
  using Kind = RuntimeRoute::Kind;
  std::optional<PolledServer::Call> call = server_->Poll(timeout);
  if (!call.has_value()) return false;
  const HttpRequest& request = call->request;
  const RuntimeRoute route = RouteOf(request.method, request.target);
  const bool is_current =
      !request_id_.empty() && route.request_id == request_id_;
  if (IsFromWebPage(request)) {
    Reject(call->connection, 403, "Forbidden",
           "the runtime API does not serve web pages; send the request to "
           "127.0.0.1, without an Origin header");
  } else if (is_current) {
    OnResult(*std::move(call), route.kind == Kind::kError);
  } else if (call->rejection != 0) {
    Reject(call->connection, call->rejection, "InvalidRequest",
           "the request is malformed or too large");
  } else if (route.kind == Kind::kUnknown) {
    Reject(call->connection, 404, "NotFound",
           "the runtime API has no such operation");
  } else if (route.kind == Kind::kResponse || route.kind == Kind::kError) {
    Reject(call->connection, 400, "InvalidRequestID",
           "no invocation with this request ID is in flight");
  } else if (route.kind == Kind::kInitError && !was_invoked_) {
    init_error_ = ParseReportedError(request.body).text;
    Acknowledge(call->connection);
  } else if (route.kind == Kind::kNext && request_id_.empty()) {
    waiting_ = call->connection;
  } else {
    Reject(call->connection, 403, "InvalidStateTransition",
           "the runtime may not make this request in its current state");
  }
  return true;
}

void FunctionProcess::OnResult(PolledServer::Call call, bool is_error) {
  using Outcome = Invocation::Outcome;
  HttpRequest& request = call.request;
  if (call.rejection != 0) {
    const bool too_large = call.rejection == 413;
    const std::string error =
        too_large ? absl::StrCat("the handler's response exceeds the limit of ",
                                 kFunctionPayloadBytesMax, " bytes")
                  : "the handler's response is not valid HTTP";
    Reject(call.connection, call.rejection,
           too_large ? "RequestEntityTooLarge" : "InvalidRequest", error);
    // The request ID stays, so the process is not used again.
    result_ = Finish(too_large && !is_error ? Outcome::kResponseTooLarge
                                            : Outcome::kFunctionError,
                     error);
    return;
  }
  Acknowledge(call.connection);
  if (is_error) {
    ReportedError error = ParseReportedError(request.body);
    if (error.is_load_failure) init_error_ = error.text;
    result_ = Finish(Outcome::kFunctionError, std::move(error.text));
  } else {
    result_ = Finish(Outcome::kSucceeded, "");
    result_->response = std::move(request.body);
  }
  request_id_.clear();
}

void FunctionProcess::Acknowledge(uint64_t connection) {
  server_->Respond(connection, 202, kJsonContentType, R"({"status":"OK"})");
}

void FunctionProcess::Reject(uint64_t connection, int status,
                             absl::string_view type,
                             absl::string_view message) {
  server_->Respond(connection, status, kJsonContentType,
                   absl::StrCat(R"({"errorMessage":")", message,
                                R"(","errorType":")", type, R"("})"));
}

void FunctionProcess::AskToEnd() { child_->Signal(SIGTERM); }

void FunctionProcess::AwaitEnd(absl::Duration deadline) {
  while (!child_->HasEnded() && SteadyNow() < deadline) {
    Serve(absl::Milliseconds(5));
  }
}

}  // namespace trireme
