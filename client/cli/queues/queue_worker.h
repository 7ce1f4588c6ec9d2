// `trireme queue work`: runs a program for each job of a queue
// (docs/guides/queues.md#run-a-program-for-each-job).
#ifndef TRIREME_CLIENT_CLI_QUEUES_QUEUE_WORKER_H_
#define TRIREME_CLIENT_CLI_QUEUES_QUEUE_WORKER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "client/cli/session/session.h"

namespace trireme::cli {

struct QueueWorkOptions {
  std::string queue;
  uint32_t concurrency = 1;
  std::optional<uint32_t> visibility_timeout_s;  // By default the queue's.
  std::optional<uint32_t> retry_delay_s;  // By default the visibility timeout.
  absl::Duration job_timeout = absl::InfiniteDuration();
  absl::Duration idle_exit = absl::InfiniteDuration();
  bool raw = false;  // A record is one job, as it is stored.
  bool decompress_all = false;
};

// Runs `session.program` until Ctrl-C, and returns the exit code.
int RunQueueWorker(Session& session, const QueueWorkOptions& options);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_QUEUES_QUEUE_WORKER_H_
