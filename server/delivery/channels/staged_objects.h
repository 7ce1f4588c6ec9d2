// StagedObjects is the last stage of a batch. It starts the batch's objects,
// and makes them visible only when the whole batch has been written.
//
// Objects are streamed, and a failure of the bucket ends the batch. But a
// handler or an endpoint should not get a record again for that reason. The
// objects of such a batch stay in memory, and Commit retries them.
//
// One thread. Calls block on the buckets.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_STAGED_OBJECTS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_STAGED_OBJECTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/channels/batch_memory.h"
#include "server/delivery/channels/delivery_tools.h"
#include "server/delivery/channels/object_names.h"
#include "storage/objects/object_store.h"

namespace trireme {

class StagedObjects {
 public:
  // `channel` and `tools` must outlive it.
  StagedObjects(const Channel& channel, std::string stream_name,
                const DeliveryTools& tools);
  ~StagedObjects();

  // Starts an object for records when its first bytes are written. Its Finish
  // does nothing, but must come before the next Create. `tag` begins the unique
  // part of its key.
  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(std::string tag,
                                                       int64_t arrival_ms);
  // Each type of error has its own object.
  absl::Status WriteError(absl::string_view type, int64_t arrival_ms,
                          absl::string_view line);

  // The last call.
  absl::Status Commit();

 private:
  class Object;
  class Handle;

  absl::Status CommitRecords();

  // Set at construction.
  const Channel& channel_;
  const DeliveryTools& tools_;
  const ObjectNames names_;
  const bool holds_objects_;

  // By ARN and expected owner.
  std::map<std::string, std::unique_ptr<ObjectStore>> stores_;
  std::vector<std::unique_ptr<Object>> records_;
  std::vector<std::unique_ptr<Object>> errors_;
  std::map<std::string, std::unique_ptr<ObjectWriter>> error_writers_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_STAGED_OBJECTS_H_
