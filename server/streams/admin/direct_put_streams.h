// DirectPutStreams creates and deletes the streams that hold the records of
// direct-put delivery streams. Each call takes one step and may be repeated, so
// a new leader of the meta group continues where the last one stopped.
//
// Owned by the Broker; thread-safe. Calls block.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_DIRECT_PUT_STREAMS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_DIRECT_PUT_STREAMS_H_

#include <utility>

#include "absl/status/statusor.h"
#include "server/base/api/channel_api.h"
#include "server/base/api/router.h"
#include "server/base/limits/limits_profile.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/admin/stream_operations.h"
#include "server/streams/tables/outlet_table.h"

namespace trireme {

class DirectPutStreams {
 public:
  // All pointers must outlive it.
  DirectPutStreams(Router* router, StreamOperations* streams,
                   SettingsOperations* settings, const QueueTable* queues,
                   const ChannelTable* channels, LimitsOptions limits)
      : router_(router),
        streams_(streams),
        settings_(settings),
        queues_(queues),
        channels_(channels),
        limits_(std::move(limits)) {}

  // Returns no ID until the stream is ready for puts.
  absl::StatusOr<StreamId> Create(const Channel& channel) const;
  // Returns whether the stream is gone.
  absl::StatusOr<bool> Delete(const Channel& channel) const;

 private:
  absl::Status Refresh() const;
  absl::Status CheckHasNoOtherReader(const Stream& stream,
                                     const Channel& channel) const;

  // Set at construction.
  Router* const router_;
  StreamOperations* const streams_;
  SettingsOperations* const settings_;
  const QueueTable* const queues_;
  const ChannelTable* const channels_;
  const LimitsOptions limits_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_DIRECT_PUT_STREAMS_H_
