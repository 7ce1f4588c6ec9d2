// LambdaFunction is the batch function that invokes a Lambda handler in a
// FunctionPool (docs/guides/lambda.md). Each lane of a shard has one.
#ifndef TRIREME_CLIENT_CLI_LAMBDA_LAMBDA_FUNCTION_H_
#define TRIREME_CLIENT_CLI_LAMBDA_LAMBDA_FUNCTION_H_

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/batch_function.h"
#include "client/cancellation.h"
#include "client/cli/lambda/function_stats.h"
#include "client/cli/lambda/lambda_event.h"
#include "proto/common/processes/function_pool.h"

namespace trireme::cli {

// What the functions of a worker share. It outlives them.
struct LambdaContext {
  FunctionPool& pool;
  FunctionStats& stats;
  const EventWriter& events;
  std::string function_arn;
  bool reports_failures = false;
  bool has_destination = false;
  // Writes a line for the user. Any thread.
  std::function<void(absl::string_view shard, const std::string& message)> log;
  client::Cancellation* stop = nullptr;  // Of the worker.
  // Ends the invocations that are still in flight some time after the stop.
  const client::Cancellation* abandon = nullptr;
  std::shared_ptr<std::atomic<bool>> warned_of_ignored_failures =
      std::make_shared<std::atomic<bool>>(false);
};

class LambdaFunction : public client::BatchFunction {
 public:
  explicit LambdaFunction(const LambdaContext& context) : context_(context) {}
  ~LambdaFunction() override { context_.stats.OnFinished(this, 0); }

  client::BatchResult Handle(const client::Batch& batch) override;
  void OnDiscard(const client::DiscardedBatch& batch,
                 const absl::Status& sent) override;

 private:
  // Sets `finished` to the number of records that succeeded.
  client::BatchResult Invoke(const client::Batch& batch, size_t* finished);
  // Waits for as long as the handler cannot start. Errors: Cancelled.
  absl::StatusOr<Invocation> Send(const client::Batch& batch);
  bool IsStopping(const Invocation& invocation) const;
  void WarnOfIgnoredFailures(absl::string_view shard,
                             absl::string_view response) const;
  void NoteFailure(absl::string_view shard, const std::string& message);

  // Set at construction.
  const LambdaContext& context_;

  // Owned by the lane's thread.
  std::string event_;
  std::string last_failure_;
  absl::Time log_again_at_ = absl::InfinitePast();
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_LAMBDA_LAMBDA_FUNCTION_H_
