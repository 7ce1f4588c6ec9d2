#include "server/streams/consuming/consume_operations.h"

#include <utility>

#include "server/streams/consuming/consume_session.h"

namespace trireme {

absl::StatusOr<std::shared_ptr<ConsumeSession>> ConsumeOperations::Add(
    Caller caller, ConsumeSink* sink) {
  return sessions_.Add(ConsumeSession::For(parts_, std::move(caller), sink));
}

void ConsumeOperations::Stop() { sessions_.Stop(); }

}  // namespace trireme
