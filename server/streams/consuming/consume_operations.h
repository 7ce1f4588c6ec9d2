// ConsumeOperations makes and counts the Consume calls of a node, and ends them
// when the node stops.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_OPERATIONS_H_

#include <cstddef>
#include <memory>

#include "absl/status/statusor.h"
#include "server/access/caller.h"
#include "server/streams/consuming/consume_parts.h"
#include "server/streams/reading/open_calls.h"

namespace trireme {

class ConsumeSession;
class ConsumeSink;

class ConsumeOperations {
 public:
  ConsumeOperations(const ConsumeParts& parts, size_t count_max)
      : parts_(parts), sessions_("Consume calls", count_max) {}

  // Call the result's Begin. Overloaded when there are too many, and
  // Unavailable once stopping.
  absl::StatusOr<std::shared_ptr<ConsumeSession>> Add(Caller caller,
                                                      ConsumeSink* sink);
  void Stop();

 private:
  const ConsumeParts parts_;  // Set at construction.
  OpenCalls<ConsumeSession> sessions_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_OPERATIONS_H_
