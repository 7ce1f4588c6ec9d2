// Redelivery sends the records of a channel's error objects through the channel
// again (docs/guides/channels.md#rejected-records). An error object is removed
// only when all of its records are in other objects.
//
// One thread. Run blocks.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_REDELIVERY_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_REDELIVERY_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/base/api/channel_api.h"
#include "server/delivery/channels/channel_memory.h"
#include "server/delivery/channels/delivery_batch.h"
#include "server/delivery/channels/firehose/endpoint_outage.h"

namespace trireme {

class Redelivery {
 public:
  // Stores the progress. After an error, such as the loss of the leadership,
  // the redelivery ends without another call.
  using Publish = std::function<absl::Status(const v1::RedeliveryRow&)>;

  // The pointers must outlive the redelivery.
  struct Parts {
    Channel channel;
    std::string stream_name;
    absl::Duration retention;
    DeliveryTools tools;
    Precautions precautions;
    HandlerProcesses* handlers;
    ChannelMemory* memory;
  };

  explicit Redelivery(Parts parts) : parts_(std::move(parts)) {
    parts_.precautions.isolates = true;
  }

  void Run(const Publish& publish);

 private:
  struct ErrorObject {
    std::string key;
    RecordFailure::Stage stage;  // Its records begin there.
  };

  absl::Status RunAll(const Publish& publish);
  absl::Status ListAll();
  absl::Status List(const std::string& directory, size_t depth,
                    RecordFailure::Stage stage);
  absl::Status RedeliverObject(const ErrorObject& object);
  absl::Status ReadObject(const ErrorObject& object,
                          const DeliveryTools& tools);
  absl::Status AddLine(absl::string_view line, RecordFailure::Stage stage,
                       const DeliveryTools& tools);
  absl::Status FinishBatch();

  Parts parts_;
  EndpointOutage outage_;
  v1::RedeliveryRow progress_;
  std::unique_ptr<ObjectStore> errors_;
  std::vector<ErrorObject> objects_;
  std::unique_ptr<DeliveryBatch> batch_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_REDELIVERY_H_
