// StagedObjects starts the objects of one batch, and makes them visible only
// when the whole batch has been written.
//
// One thread. Calls block on the buckets.
#ifndef TRIREME_SERVER_CHANNELS_STAGED_OBJECTS_H_
#define TRIREME_SERVER_CHANNELS_STAGED_OBJECTS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/channels/batch_memory.h"
#include "server/channels/delivery_tools.h"
#include "server/channels/object_names.h"
#include "storage/objects/object_store.h"

namespace trireme {

class StagedObjects {
 public:
  // `tools` must outlive it.
  StagedObjects(ObjectNames names, const DeliveryTools& tools)
      : names_(std::move(names)), tools_(tools), buffers_(tools.memory) {}

  // Starts an object for records when its first bytes are written. Its Finish
  // does nothing. `tag` begins the unique part of its key.
  std::unique_ptr<ObjectWriter> Create(std::string tag);
  // Each kind of error has its own object.
  absl::Status WriteError(absl::string_view kind, absl::string_view line);
  size_t count() const { return records_.size(); }

  // The last call.
  absl::Status Commit();

 private:
  class Writer;
  struct ErrorObject {
    std::string key;
    std::unique_ptr<ObjectWriter> writer;
    size_t buffered = 0;
  };

  absl::StatusOr<ObjectWriter*> StartRecords(absl::string_view tag);
  // Charges `bytes` more for an object that holds `*buffered` already.
  void Buffer(size_t bytes, size_t* buffered);

  // Set at construction.
  const ObjectNames names_;
  const DeliveryTools& tools_;

  size_t buffered_ = 0;
  BatchMemory::Charge buffers_;
  // The stores outlive their writers.
  std::unique_ptr<ObjectStore> record_store_;
  std::unique_ptr<ObjectStore> error_store_;
  std::vector<std::unique_ptr<ObjectWriter>> records_;
  std::map<std::string, ErrorObject> errors_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_STAGED_OBJECTS_H_
