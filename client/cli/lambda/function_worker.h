// `trireme consume --function`: a worker of a consumer group that invokes a
// Lambda handler (docs/guides/lambda.md).
#ifndef TRIREME_CLIENT_CLI_LAMBDA_FUNCTION_WORKER_H_
#define TRIREME_CLIENT_CLI_LAMBDA_FUNCTION_WORKER_H_

#include <optional>

#include "absl/functional/function_ref.h"
#include "client/cli/lambda/event_source_mapping.h"
#include "client/cli/session/session.h"
#include "client/consumer.h"
#include "proto/common/http/polled_server.h"
#include "proto/common/processes/function_pool.h"

namespace trireme::cli {

struct FunctionWorkerOptions {
  client::ConsumerOptions consumer;
  EventSourceMapping mapping;
  FunctionOptions function = {.concurrency = 16};
  std::optional<PolledServer::Options> metrics;
  int restarts_max = -1;  // After consecutive failed starts; -1: unlimited.
  bool deaggregate = false;
  bool raw = false;
};

// Runs until Ctrl-C or a failure, and returns the exit code. `before_joining`
// is called once the settings have been checked against the cluster.
int RunFunctionWorker(Session& session, FunctionWorkerOptions options,
                      absl::FunctionRef<void(client::Client&)> before_joining);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_LAMBDA_FUNCTION_WORKER_H_
