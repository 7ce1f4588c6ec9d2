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

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/streams/admin/stream_changes.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/clock.h"

namespace trireme {

class SettingsOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive this.
  SettingsOperations(Router* router, StreamChanges* changes,
                     const RateLimits* rates, DataKeyOperations* keys,
                     Clock* clock, const CallMeter* meter,
                     bool encrypts_new_streams)
      : router_(router),
        rates_(rates),
        keys_(keys),
        clock_(clock),
        changes_(changes),
        meter_(meter),
        encrypts_new_streams_(encrypts_new_streams) {}

  void UpdateMaxRecordSize(const UpdateMaxRecordSizeRequest& request,
                           absl::Duration timeout, StatusDone done);
  void DescribeLimits(absl::Duration timeout,
                      Done<DescribeLimitsResponse> done);
  void AddTags(const AddTagsRequest& request, absl::Duration timeout,
               StatusDone done);
  void RemoveTags(const RemoveTagsRequest& request, absl::Duration timeout,
                  StatusDone done);
  void ListTags(const ListTagsRequest& request, absl::Duration timeout,
                Done<ListTagsResponse> done);
  void ChangeEnhancedMonitoring(const MonitoringRequest& request,
                                absl::Duration timeout,
                                Done<MonitoringResponse> done);
  void StartStreamEncryption(const EncryptionRequest& request,
                             absl::Duration timeout, StatusDone done);
  void StopStreamEncryption(const EncryptionRequest& request,
                            absl::Duration timeout, StatusDone done);

 private:
  // These follow the checks of the public method of the same name.
  void DescribeLimitsNow(absl::Duration timeout,
                         Done<DescribeLimitsResponse> done);
  void AddTagsNow(const AddTagsRequest& request, absl::Duration timeout,
                  StatusDone done);
  void RemoveTagsNow(const RemoveTagsRequest& request, absl::Duration timeout,
                     StatusDone done);
  void ListTagsNow(const ListTagsRequest& request, absl::Duration timeout,
                   Done<ListTagsResponse> done);
  void ChangeEnhancedMonitoringNow(const MonitoringRequest& request,
                                   absl::Duration timeout,
                                   Done<MonitoringResponse> done);

  // Empty: none.
  void SetKey(const StreamAddress& stream, absl::string_view key_id,
              std::optional<bool> compresses, absl::Duration timeout,
              StatusDone done);

  // Set at construction.
  Router* const router_;
  const RateLimits* const rates_;
  DataKeyOperations* const keys_;
  Clock* const clock_;
  StreamChanges* const changes_;
  const CallMeter* const meter_;
  const bool encrypts_new_streams_;  // See BrokerOptions.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_SETTINGS_OPERATIONS_H_
