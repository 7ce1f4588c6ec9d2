// The destinations of a channel or a delivery stream, as policies name them
// (docs/reference/policies.md#destinations).
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_DESTINATIONS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_DESTINATIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/access/authorizer.h"
#include "server/base/api/channel_api.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

struct Destination {
  absl::string_view action;
  std::string arn;
};

// A bucket appears as the objects that the channel would write at `now`.
// Errors: InvalidArgument for an invalid key template or prefix.
absl::StatusOr<std::vector<Destination>> DestinationsOf(
    const Channel& channel, absl::string_view stream_name,
    const Account& account, absl::Time now);

// Call it before a row with new destinations is stored, and before a
// redelivery. Errors: those above and those of Authorizer::Check.
absl::Status AuthorizeDestinations(Authorizer& authorizer, const Caller& caller,
                                   const Channel& channel,
                                   absl::string_view stream_name);
// The same for a row that may be a delivery stream's, whose files show the
// columns of a Glue table. The caller must be allowed to read that too.
absl::Status AuthorizeDelivery(Authorizer& authorizer, TableOperations* tables,
                               const Caller& caller, const Channel& channel,
                               absl::string_view stream_name);
// Whoever gives a channel another key template chooses where the stream's
// records go, and so needs the permissions to create such a channel.
absl::Status AuthorizeRedirection(Authorizer& authorizer, const Caller& caller,
                                  const Channel& channel,
                                  const std::string& stream_name);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_DESTINATIONS_H_
