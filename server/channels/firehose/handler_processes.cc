#include "server/channels/firehose/handler_processes.h"

#include <functional>
#include <system_error>
#include <utility>

#include "server/channels/object_programs.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/processes/function_pool.h"

namespace trireme {
namespace {

// Longer than the longest buffer interval.
constexpr absl::Duration kHandlerIdleMax = absl::Minutes(20);

}  // namespace

absl::StatusOr<std::shared_ptr<FunctionPool>> HandlerProcesses::Get(
    const Channel& channel, const DeliveryTools& tools) {
  const std::string& program = channel.firehose()->function().program();
  ASSIGN_OR_RETURN(ProgramCommand command,
                   FindTransformer(tools.places.transformers, program));
  std::error_code ignored;
  const auto modified = std::filesystem::last_write_time(command[0], ignored);
  std::shared_ptr<FunctionPool> replaced;  // It ends outside the lock.
  const absl::MutexLock lock(&mu_);
  used_ = tools.tables->clock()->MonotonicNow();
  if (pool_ != nullptr && version_ == channel.row.firehose().version() &&
      modified_ == modified)
    return pool_;
  version_ = channel.row.firehose().version();
  modified_ = modified;
  FunctionOptions options;
  options.command = std::move(command);
  options.name = program;
  options.region = tools.tables->account().region;
  options.timeout = tools.places.function_timeout;
  options.concurrency = count_max_;
  // These are the node's credentials, or the ways to get them.
  options.hidden_variables = {"TRIREME_",
                              "AWS_ACCESS_KEY_ID",
                              "AWS_SECRET_",
                              "AWS_SESSION_TOKEN",
                              "AWS_CONTAINER_",
                              "AWS_ROLE_",
                              "AWS_WEB_IDENTITY_",
                              "AWS_PROFILE",
                              "AWS_DEFAULT_PROFILE",
                              "AWS_CONFIG_FILE",
                              "AWS_SHARED_CREDENTIALS_FILE"};
  options.on_output = std::bind_front(tools.log_output, "function " + program);
  options.on_warning = [](const std::string& text) { LogWarning(text); };
  replaced =
      std::exchange(pool_, std::make_shared<FunctionPool>(std::move(options)));
  return pool_;
}

void HandlerProcesses::EndIfIdle(absl::Duration now) {
  std::shared_ptr<FunctionPool> idle;  // It ends outside the lock.
  const absl::MutexLock lock(&mu_);
  if (now - used_ > kHandlerIdleMax) idle.swap(pool_);
}

}  // namespace trireme
