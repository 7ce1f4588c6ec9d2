// Outlets give the records of a stream out: queues and channels. The cluster
// keeps each under an id of its own, with which its ARN ends.
#ifndef TRIREME_SERVER_BASE_API_OUTLETS_H_
#define TRIREME_SERVER_BASE_API_OUTLETS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/resource_names.h"
#include "storage/tables/system_tables.h"

namespace trireme {

struct OutletKind {
  absl::string_view table;     // Of the meta group.
  absl::string_view resource;  // Of ARNs, and of the keys in the table.
  absl::string_view title;     // In messages.
  absl::string_view member;    // Of requests, as messages name it.
  const char* pattern;         // Of ARNs.
};
inline constexpr OutletKind kQueueKind{
    kQueueTable, kQueueRowPrefix, "Queue", "queueARN",
    R"(arn:aws.*:kinesis:.*:\d{12}:queue/\S+)"};
inline constexpr OutletKind kChannelKind{
    kChannelTable, kChannelRowPrefix, "Channel", "channelARN",
    R"(arn:aws.*:kinesis:.*:\d{12}:channel/\S+)"};
// A delivery stream is stored as a channel, but has its own ARN and actions.
inline constexpr OutletKind kDeliveryStreamKind{
    kChannelTable, "deliverystream/", "DeliveryStream", "deliveryStreamARN",
    R"(arn:.*:firehose:.*:\d{12}:deliverystream/\S+)"};

// Written to disk; never renumber.
enum class OutletStatus : uint32_t {
  kCreating = 0,
  kActive = 1,
  kUpdating = 2,
  kDeleting = 3,
};
absl::string_view OutletStatusName(OutletStatus status);  // "CREATING"

// Sixteen of [0-9a-f].
std::string NewOutletId();
std::string OutletArn(const OutletKind& kind, const Account& account,
                      absl::string_view id);
std::string DeliveryStreamArn(const Account& account, absl::string_view name);
bool IsOutletArn(const OutletKind& kind, absl::string_view arn);
// The id, a view into `arn`. ValidationException for what is no such ARN,
// ResourceNotFoundException for another account's.
absl::StatusOr<absl::string_view> ResolveOutlet(const OutletKind& kind,
                                                absl::string_view arn,
                                                const Account& account);
// `name`: an ARN, or a name.
absl::Status OutletNotFound(const OutletKind& kind, absl::string_view name);

template <typename Outlet>
struct FoundOutlet {
  Outlet outlet;
  std::string stream_name;  // Empty: it is gone.
  absl::Time stream_created;
};

struct OutletStream {
  StreamAddress stream;
  std::optional<absl::Time> created;  // Not one that was made anew.
};
struct ListOutletsRequest {
  std::vector<OutletStream> streams;  // Empty: those of all.
  absl::string_view next_token;
  int32_t max_results = 0;  // 0: a full page.
};
template <typename Outlet>
struct ListOutletsResponse {
  std::vector<FoundOutlet<Outlet>> outlets;  // By id.
  std::string next_token;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_OUTLETS_H_
