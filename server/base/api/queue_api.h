// The API of queues in C++ terms; see api.h.
#ifndef TRIREME_SERVER_BASE_API_QUEUE_API_H_
#define TRIREME_SERVER_BASE_API_QUEUE_API_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/outlets.h"
#include "server/base/api/resource_names.h"
#include "storage/catalog/catalog.h"
#include "trireme/internal/queue_calls.pb.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {

// Written to disk; never renumber.
enum class QueueStartKind : uint32_t {
  kLatest = 0,
  kTrimHorizon = 1,
  kAtTimestamp = 2,
};

struct Queue {
  static constexpr const OutletKind& kKind = kQueueKind;

  std::string id;  // Of its ARN.
  v1::QueueRow row;

  OutletStatus status() const {
    return static_cast<OutletStatus>(row.status());
  }
};
using FoundQueue = FoundOutlet<Queue>;

// A stream's queues and registered consumers share one limit.
inline uint32_t CountQueues(const std::vector<Queue>& all,
                            const Stream& stream) {
  return static_cast<uint32_t>(
      std::ranges::count(all, stream.id.value(),
                         [](const Queue& one) { return one.row.stream_id(); }));
}

struct CreateQueueRequest {
  absl::string_view name;
  StreamAddress stream;
  QueueStartKind start = QueueStartKind::kLatest;
  std::optional<absl::Time> timestamp;  // Of kAtTimestamp only.
  v1::QueueSettings settings;
  Tags tags;
};
struct UpdateQueueRequest {
  absl::string_view arn;
  std::optional<uint32_t> visibility_timeout_s;
  std::optional<uint32_t> receives_max;  // 0: no dead letters.
};
struct ReceiveRequest {
  absl::string_view arn;
  bool dead = false;  // Dead letters.
  int32_t limit = 0;  // 0: ten.
  absl::Duration wait;
  std::optional<uint32_t> visibility_timeout_s;  // Else the queue's.
};
struct QueueRecord {
  std::string receipt_handle;
  v1::ReceivedRecord record;
};

struct DeliveryEntry {
  absl::string_view receipt_handle;
  uint32_t visibility_timeout_s = 0;  // To be set.
};
struct DeliveriesRequest {
  absl::string_view arn;
  v1::DeliveriesCall::Kind kind = v1::DeliveriesCall::KIND_ACKNOWLEDGE;
  bool dead = false;
  std::vector<DeliveryEntry> entries;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_QUEUE_API_H_
