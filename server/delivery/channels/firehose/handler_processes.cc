#include "server/delivery/channels/firehose/handler_processes.h"

#include <algorithm>
#include <functional>
#include <system_error>
#include <utility>

#include "proto/common/processes/function_pool.h"
#include "server/delivery/channels/object_programs.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Longer than the longest buffer interval.
constexpr absl::Duration kHandlerIdleMax = absl::Minutes(20);
// For all processes but one.
constexpr absl::Duration kSpareHandlerIdleMax = absl::Minutes(1);

}  // namespace

absl::StatusOr<Invocation> HandlerProcesses::Invoke(const Channel& channel,
                                                    const DeliveryTools& tools,
                                                    const std::string& event) {
  if (tools.places.invoke != nullptr) return tools.places.invoke(event);
  ASSIGN_OR_RETURN(const std::shared_ptr<FunctionPool> pool,
                   Get(channel, tools));
  pool->SetConcurrency(concurrency_);
  ASSIGN_OR_RETURN(
      Invocation invocation,
      pool->Invoke(event, channel.firehose()->function().arn(), tools.stops));
  response_bytes_ =
      std::max(invocation.response.size(), response_bytes_ / 8 * 7);
  return invocation;
}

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

void HandlerProcesses::Adjust(size_t shards, absl::Duration now) {
  concurrency_ = std::clamp(shards * kCallsPerShard, kCallsPerShard, kCallsMax);
  std::shared_ptr<FunctionPool> pool;  // Processes end outside the lock.
  {
    const absl::MutexLock lock(&mu_);
    pool = pool_;
    if (now - used_ > kHandlerIdleMax) pool_.reset();
  }
  if (pool != nullptr) pool->EndSpare(kSpareHandlerIdleMax);
}

}  // namespace trireme
