#include "server/channels/staged_objects.h"

#include <algorithm>

#include "server/channels/packed_object.h"
#include "storage/base/status_macros.h"

namespace trireme {

class StagedObjects::Writer : public ObjectWriter {
 public:
  Writer(StagedObjects* objects, std::string tag)
      : objects_(objects), tag_(std::move(tag)) {}

  absl::Status Write(absl::string_view bytes) override {
    if (object_ == nullptr) {
      ASSIGN_OR_RETURN(object_, objects_->StartRecords(tag_));
    }
    objects_->Buffer(bytes.size(), &buffered_);
    return object_->Write(bytes);
  }
  absl::Status Finish() override { return absl::OkStatus(); }

 private:
  StagedObjects* const objects_;
  const std::string tag_;
  ObjectWriter* object_ = nullptr;
  size_t buffered_ = 0;
};

std::unique_ptr<ObjectWriter> StagedObjects::Create(std::string tag) {
  return std::make_unique<Writer>(this, std::move(tag));
}

absl::StatusOr<ObjectWriter*> StagedObjects::StartRecords(
    absl::string_view tag) {
  if (record_store_ == nullptr) {
    ASSIGN_OR_RETURN(record_store_, tools_.OpenBucket(names_.bucket_arn));
  }
  ASSIGN_OR_RETURN(const std::string key, names_.record_key(tag));
  ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                   record_store_->Create(key));
  return records_.emplace_back(std::move(object)).get();
}

absl::Status StagedObjects::WriteError(absl::string_view kind,
                                       absl::string_view line) {
  if (error_store_ == nullptr) {
    ASSIGN_OR_RETURN(error_store_, tools_.OpenBucket(names_.error_bucket_arn));
  }
  ErrorObject& errors = errors_[std::string(kind)];
  if (errors.writer == nullptr) {
    ASSIGN_OR_RETURN(errors.key, names_.error_key(kind));
    ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                     error_store_->Create(errors.key));
    errors.writer = PackedObject(names_.error_packing, std::move(object));
  }
  Buffer(line.size(), &errors.buffered);
  return errors.writer->Write(line);
}

void StagedObjects::Buffer(size_t bytes, size_t* buffered) {
  const size_t added = std::min(bytes, kUploadPartBytes - *buffered);
  *buffered += added;
  buffered_ += added;
  buffers_.Set(buffered_);
}

// The errors come first. If their bucket is unavailable, the retries then do
// not duplicate the records.
absl::Status StagedObjects::Commit() {
  tools_.memory->Trim();
  for (const auto& [kind, errors] : errors_)
    RETURN_IF_ERROR(errors.writer->Finish());
  for (const std::unique_ptr<ObjectWriter>& object : records_) {
    absl::Status finished = object->Finish();
    if (finished.ok()) continue;
    for (const auto& [kind, errors] : errors_)
      error_store_->Remove(errors.key).IgnoreError();
    return finished;
  }
  return absl::OkStatus();
}

}  // namespace trireme
