// The messages of Lambda's runtime API, version 2018-06-01, and the environment
// that a runtime expects (docs/guides/lambda.md).
#ifndef TRIREME_PROTO_COMMON_PROCESSES_RUNTIME_API_H_
#define TRIREME_PROTO_COMMON_PROCESSES_RUNTIME_API_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/common/processes/function_pool.h"

namespace trireme {

struct RuntimeRoute {
  enum class Kind { kUnknown, kNext, kResponse, kError, kInitError };

  Kind kind = Kind::kUnknown;
  absl::string_view request_id;  // Of kResponse and kError; part of the target.
};

RuntimeRoute RouteOf(absl::string_view method, absl::string_view target);

// What a runtime reports when a handler fails.
struct ReportedError {
  std::string text;  // One line of UTF-8, of bounded length.
  // The handler could not be loaded. Some runtimes report this only when they
  // get an event.
  bool is_load_failure = false;
};

ReportedError ParseReportedError(absl::string_view body);

// Formats 128 bits as a version 4 UUID.
std::string UuidText(uint64_t high, uint64_t low);

// The header lines that accompany an event.
std::string EventHeaders(absl::string_view request_id,
                         absl::string_view function_arn, absl::Time deadline);

// The variables to add to ours, as KEY=VALUE.
std::vector<std::string> RuntimeEnvironment(const FunctionOptions& options,
                                            uint16_t port,
                                            absl::string_view process_id);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROCESSES_RUNTIME_API_H_
