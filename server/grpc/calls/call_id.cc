#include "server/grpc/calls/call_id.h"

#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

RequestId AnswerWithId(grpc::ServerContextBase& context) {
  absl::string_view chosen;
  const auto found = context.client_metadata().find(kRequestIdKey);
  if (found != context.client_metadata().end()) {
    chosen = {found->second.data(), found->second.size()};
  }
  const RequestId id = RequestId::OfCaller(chosen);
  context.AddInitialMetadata(kRequestIdKey, std::string(id.text()));
  return id;
}

}  // namespace trireme
