// DirectPutStreams creates and deletes the streams that hold the records of
// direct-put delivery streams. Each call takes one step and may be repeated, so
// a new leader of the meta group continues where the last one stopped.
//
// Owned by the Broker; thread-safe. Calls block.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_DIRECT_PUT_STREAMS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_DIRECT_PUT_STREAMS_H_

#include "absl/status/statusor.h"
#include "server/base/api/channel_api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/limits/limits_profile.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/admin/stream_operations.h"
#include "server/streams/tables/outlet_table.h"
#include "storage/base/clock.h"

namespace trireme {

class DirectPutStreams {
 public:
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    StreamOperations* streams = nullptr;
    SettingsOperations* settings = nullptr;
    const QueueTable* queues = nullptr;
    const ChannelTable* channels = nullptr;
    Clock* clock = nullptr;
    LimitsOptions limits;
  };

  explicit DirectPutStreams(const Parts& parts) : parts_(parts) {}

  // Returns no ID until the stream is ready for puts.
  absl::StatusOr<StreamId> Create(const Channel& channel) const;
  // Returns whether the stream is gone.
  absl::StatusOr<bool> Delete(const Channel& channel) const;

 private:
  // Each step has the whole timeout.
  RequestContext NewContext() const;
  absl::Status CheckHasNoOtherReader(const Stream& stream,
                                     const Channel& channel) const;

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_DIRECT_PUT_STREAMS_H_
