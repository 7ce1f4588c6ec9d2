// An empty receive does not prove that a queue is empty, because the queue may
// be unable to read its stream. Only the backlog does.
#ifndef TRIREME_CLIENT_CLI_QUEUES_DRAINED_BACKLOG_H_
#define TRIREME_CLIENT_CLI_QUEUES_DRAINED_BACKLOG_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "client/cli/output/format.h"
#include "client/client_class.h"
#include "client/status_macros.h"

namespace trireme::cli {

// Fails with Unavailable unless it is certain that no record is waiting.
inline absl::StatusOr<v1::QueueBacklog> DrainedBacklog(
    client::Client& client, const std::string& queue) {
  CLIENT_ASSIGN_OR_RETURN(const v1::DescribeQueueResponse described,
                          client.DescribeQueueWithBacklog(queue));
  const v1::QueueBacklog& backlog = described.backlog();
  std::string problem;
  if (!described.has_backlog()) {
    problem = "its backlog is unknown: " + described.backlog_error();
  } else if (backlog.waiting_records() > 0) {
    problem = absl::StrCat("its backlog has at least ",
                           Counted(backlog.waiting_records(), "record"));
  } else if (backlog.waiting_is_lower_bound()) {
    problem = "it cannot read all shards of its stream";
  } else {
    return backlog;
  }
  return absl::UnavailableError(
      absl::StrCat("queue '", queue, "' delivers no records, but ", problem,
                   "; run `trireme cluster status`"));
}

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_QUEUES_DRAINED_BACKLOG_H_
