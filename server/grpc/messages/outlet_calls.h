// What the calls about queues and about channels share.
#ifndef TRIREME_SERVER_GRPC_MESSAGES_OUTLET_CALLS_H_
#define TRIREME_SERVER_GRPC_MESSAGES_OUTLET_CALLS_H_

#include <optional>

#include "server/base/api/outlets.h"

namespace trireme {

// Its views are of `request`.
template <typename Request>
ListOutletsRequest ListRequestOf(const Request& request) {
  ListOutletsRequest list;
  if (!request.stream_name().empty())
    list.streams.push_back({{request.stream_name(), ""}, std::nullopt});
  list.next_token = request.next_token();
  return list;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_MESSAGES_OUTLET_CALLS_H_
