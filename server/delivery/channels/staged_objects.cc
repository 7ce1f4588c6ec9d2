#include "server/delivery/channels/staged_objects.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/cord.h"
#include "server/delivery/channels/packed_object.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Each may have a descriptor.
constexpr size_t kOpenObjectsMax = 128;

}  // namespace

class StagedObjects::Object {
 public:
  Object(StagedObjects* objects, bool is_error, std::string tag,
         int64_t arrival_ms)
      : objects_(*objects),
        bucket_(is_error ? objects->names_.error_bucket_arn
                         : objects->names_.bucket_arn),
        owner_(is_error ? objects->names_.error_bucket_owner
                        : objects->names_.bucket_owner),
        new_key_(is_error ? objects->names_.error_key
                          : objects->names_.record_key),
        tag_(std::move(tag)),
        time_(absl::FromUnixMillis(arrival_ms)),
        memory_(objects->tools_.memory) {}

  absl::Status Write(absl::string_view bytes) {
    bytes_ += bytes.size();
    if (objects_.holds_objects_) held_.Append(bytes);
    memory_.Set(held_.size() + std::min(bytes_, kUploadPartBytes));
    if (objects_.holds_objects_) return absl::OkStatus();
    if (writer_ == nullptr) RETURN_IF_ERROR(Begin());
    return writer_->Write(bytes);
  }

  absl::Status Commit() {
    if (bytes_ == 0) return absl::OkStatus();
    if (!objects_.holds_objects_) return writer_->Finish();
    return RetryOutage(objects_.channel_, objects_.tools_, [this] {
      absl::Status written = WriteHeld();
      writer_.reset();
      // Otherwise the key stays, so that S3 replaces the result of an attempt
      // that only seemed to fail.
      if (absl::IsAlreadyExists(written)) key_.clear();
      return written;
    });
  }

  void Remove() { Store()->Remove(key_).IgnoreError(); }

 private:
  std::unique_ptr<ObjectStore>& Store() {
    return objects_.stores_[bucket_ + "/" + owner_];
  }

  absl::Status Begin() {
    // Only opening the store notices that its directory is not mounted.
    std::unique_ptr<ObjectStore>& store = Store();
    if (store == nullptr || objects_.holds_objects_) {
      ASSIGN_OR_RETURN(store, objects_.tools_.OpenBucket(
                                  bucket_, owner_, objects_.names_.kms_key));
    }
    if (key_.empty()) {
      ASSIGN_OR_RETURN(key_, new_key_(tag_, time_));
    }
    ASSIGN_OR_RETURN(writer_, store->Create(key_));
    return absl::OkStatus();
  }

  absl::Status WriteHeld() {
    RETURN_IF_ERROR(Begin());
    for (const absl::string_view chunk : held_.Chunks())
      RETURN_IF_ERROR(writer_->Write(chunk));
    return writer_->Finish();
  }

  // Set at construction.
  StagedObjects& objects_;
  const std::string& bucket_;
  const std::string& owner_;
  const ObjectNames::NewKey& new_key_;
  const std::string tag_;
  const absl::Time time_;

  std::string key_;
  size_t bytes_ = 0;
  absl::Cord held_;
  BatchMemory::Charge memory_;
  std::unique_ptr<ObjectWriter> writer_;
};

// The stages own their writers, but the objects must last until the commit.
class StagedObjects::Handle : public ObjectWriter {
 public:
  explicit Handle(Object* object) : object_(object) {}

  absl::Status Write(absl::string_view bytes) override {
    return bytes.empty() ? absl::OkStatus() : object_->Write(bytes);
  }
  absl::Status Finish() override { return absl::OkStatus(); }

 private:
  Object* const object_;
};

StagedObjects::StagedObjects(const Channel& channel, std::string stream_name,
                             const DeliveryTools& tools)
    : channel_(channel),
      tools_(tools),
      names_(ObjectNamesOf(channel, std::move(stream_name))),
      holds_objects_(channel.firehose() != nullptr &&
                     (channel.firehose()->has_function() ||
                      channel.firehose()->has_endpoint())) {}

StagedObjects::~StagedObjects() = default;

absl::StatusOr<std::unique_ptr<ObjectWriter>> StagedObjects::Create(
    std::string tag, int64_t arrival_ms) {
  if (records_.size() == kOpenObjectsMax) RETURN_IF_ERROR(CommitRecords());
  records_.push_back(std::make_unique<Object>(this, /*is_error=*/false,
                                              std::move(tag), arrival_ms));
  return std::make_unique<Handle>(records_.back().get());
}

absl::Status StagedObjects::WriteError(absl::string_view type,
                                       int64_t arrival_ms,
                                       absl::string_view line) {
  std::unique_ptr<ObjectWriter>& writer = error_writers_[std::string(type)];
  if (writer == nullptr) {
    errors_.push_back(std::make_unique<Object>(this, /*is_error=*/true,
                                               std::string(type), arrival_ms));
    writer = PackedObject(names_.error_packing,
                          std::make_unique<Handle>(errors_.back().get()));
  }
  return writer->Write(line);
}

absl::Status StagedObjects::CommitRecords() {
  for (std::unique_ptr<Object>& object : std::exchange(records_, {})) {
    RETURN_IF_ERROR(object->Commit());
    object.reset();
  }
  return absl::OkStatus();
}

// The errors come first. If their bucket is unavailable, the retries then do
// not duplicate the records.
absl::Status StagedObjects::Commit() {
  for (const auto& [type, writer] : error_writers_)
    RETURN_IF_ERROR(writer->Finish());
  tools_.memory->Trim();
  tools_.memory->SetCommitting(true);
  const absl::Cleanup end = [this] { tools_.memory->SetCommitting(false); };
  for (const std::unique_ptr<Object>& object : errors_)
    RETURN_IF_ERROR(object->Commit());
  absl::Status committed = CommitRecords();
  if (committed.ok()) return committed;
  for (const std::unique_ptr<Object>& object : errors_) object->Remove();
  return committed;
}

}  // namespace trireme
