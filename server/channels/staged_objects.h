// StagedObjects names and starts the objects of one batch, and makes them
// visible only when the whole batch has been written.
//
// One thread. Calls block on the buckets.
#ifndef TRIREME_SERVER_CHANNELS_STAGED_OBJECTS_H_
#define TRIREME_SERVER_CHANNELS_STAGED_OBJECTS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/api/channel_api.h"
#include "server/channels/delivery_tools.h"
#include "storage/objects/object_store.h"

namespace trireme {

class StagedObjects {
 public:
  // `time` is the arrival of the batch's first record. `channel` and `tools`
  // must outlive it.
  StagedObjects(const Channel& channel, std::string stream_name,
                absl::Time time, const DeliveryTools& tools)
      : channel_(channel),
        stream_name_(std::move(stream_name)),
        time_(time),
        tools_(tools) {}

  // Starts an object for records when its first bytes are written. Its Finish
  // does nothing. `tag` begins the unique part of its key.
  std::unique_ptr<ObjectWriter> Create(std::string tag);
  absl::Status WriteError(absl::string_view line);
  size_t count() const { return records_.size(); }

  // The last call.
  absl::Status Commit();

 private:
  class Writer;

  absl::StatusOr<ObjectWriter*> StartRecords(absl::string_view tag);
  absl::StatusOr<std::string> NewKey(absl::string_view key_template,
                                     absl::string_view tag,
                                     absl::string_view extension) const;

  // Set at construction.
  const Channel& channel_;
  const std::string stream_name_;
  const absl::Time time_;
  const DeliveryTools& tools_;

  std::string error_key_;
  // The stores outlive their writers.
  std::unique_ptr<ObjectStore> record_store_;
  std::unique_ptr<ObjectStore> error_store_;
  std::vector<std::unique_ptr<ObjectWriter>> records_;
  std::unique_ptr<ObjectWriter> errors_;
};

const std::string& ErrorBucketOf(const Channel& channel);
// The directory that has all error objects of the channel. It ends with a
// slash.
std::string ErrorDirectoryOf(const Channel& channel);

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_STAGED_OBJECTS_H_
