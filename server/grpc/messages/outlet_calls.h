// What the calls about queues and about channels share.
#ifndef TRIREME_SERVER_GRPC_MESSAGES_OUTLET_CALLS_H_
#define TRIREME_SERVER_GRPC_MESSAGES_OUTLET_CALLS_H_

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/outlets.h"

namespace trireme {

// Goes on with the ARN of the queue, or the channel, that the call names.
// `run` takes the call, the ARN and the time there is.
// `is_frequent`: see OutletOperations::FindKnownArn.
template <typename Operations, typename Call, typename Run>
void WithOutletArn(Operations& operations, const std::string& name, Call call,
                   absl::Duration timeout, Run run, bool is_frequent = false) {
  auto found = [call = std::move(call), timeout,
                run](const absl::StatusOr<std::string>& arn) mutable {
    if (!arn.ok()) return call->Reply(arn.status());
    run(std::move(call), *arn, timeout);
  };
  if (is_frequent)
    return operations.FindKnownArn(name, timeout, std::move(found));
  operations.FindArn(name, timeout, std::move(found));
}

// Ends a call whose response has nothing.
template <typename Response, typename Call>
auto ReplyWithNothing(Call call) {
  return [call = std::move(call)](const absl::Status& done) mutable {
    if (!done.ok()) return call->Reply(done);
    call->Reply(Response());
  };
}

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
