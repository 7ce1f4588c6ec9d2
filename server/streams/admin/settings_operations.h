// SettingsOperations is the part of the control plane that changes what is
// noted of a stream: its tags and its settings
// (docs/reference/grpc-api.md#streams-service). What they change
// holds as soon as they are answered; a stream whose encryption changes is
// UPDATING for a moment.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_SETTINGS_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_SETTINGS_OPERATIONS_H_

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/base/api/task.h"
#include "server/streams/admin/stream_changes.h"
#include "server/streams/tables/data_key_operations.h"

namespace trireme {

class SettingsOperations {
 public:
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    StreamChanges* changes = nullptr;
    const RateLimits* rates = nullptr;
    DataKeyOperations* keys = nullptr;
    const CallMeter* meter = nullptr;
    bool encrypts_new_streams = false;  // See BrokerOptions.
  };

  explicit SettingsOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::Status> UpdateMaxRecordSize(UpdateMaxRecordSizeRequest request,
                                         RequestContext context);
  Task<absl::StatusOr<DescribeLimitsResponse>> DescribeLimits(
      RequestContext context);
  Task<absl::Status> AddTags(AddTagsRequest request, RequestContext context);
  Task<absl::Status> RemoveTags(RemoveTagsRequest request,
                                RequestContext context);
  Task<absl::StatusOr<ListTagsResponse>> ListTags(ListTagsRequest request,
                                                  RequestContext context);
  Task<absl::StatusOr<MonitoringResponse>> ChangeEnhancedMonitoring(
      MonitoringRequest request, RequestContext context);
  Task<absl::Status> StartStreamEncryption(EncryptionRequest request,
                                           RequestContext context);
  Task<absl::Status> StopStreamEncryption(EncryptionRequest request,
                                          RequestContext context);

 private:
  // Empty: none.
  Task<absl::Status> SetKey(StreamAddress stream, absl::string_view key_id,
                            std::optional<bool> compresses,
                            RequestContext context);

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_SETTINGS_OPERATIONS_H_
