// Redelivery sends the records of a channel's error objects through the channel
// again (docs/guides/channels.md#rejected-records). An error object is removed
// only when all of its records are in other objects.
//
// One thread. Run blocks.
#ifndef TRIREME_SERVER_CHANNELS_REDELIVERY_H_
#define TRIREME_SERVER_CHANNELS_REDELIVERY_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/channels/channel_memory.h"
#include "server/channels/delivery_tools.h"
#include "server/channels/object_batch.h"

namespace trireme {

class Redelivery {
 public:
  // Stores the progress. After an error, such as the loss of the leadership,
  // the redelivery ends without another call.
  using Publish = std::function<absl::Status(const v1::RedeliveryRow&)>;

  // `memory` must outlive it. `witness` is as in FailureIsolation.
  Redelivery(Channel channel, std::string stream_name, DeliveryTools tools,
             ChannelMemory* memory, std::string witness)
      : channel_(std::move(channel)),
        stream_name_(std::move(stream_name)),
        tools_(std::move(tools)),
        memory_(memory),
        witness_(std::move(witness)) {}

  void Run(const Publish& publish);

 private:
  absl::Status RunAll(const Publish& publish);
  absl::Status ListObjects(const std::string& directory, int depth,
                           std::vector<std::string>* keys);
  absl::Status RedeliverObject(const std::string& key);
  absl::Status ReadObject(const std::string& key, const DeliveryTools& tools);
  absl::Status AddLine(absl::string_view line, const DeliveryTools& tools);
  absl::Status FinishBatch();

  // Set at construction.
  const Channel channel_;
  const std::string stream_name_;
  const DeliveryTools tools_;
  ChannelMemory* const memory_;

  std::string witness_;
  v1::RedeliveryRow progress_;
  std::unique_ptr<ObjectStore> errors_;
  std::unique_ptr<ObjectBatch> batch_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_REDELIVERY_H_
