#include "server/channels/staged_objects.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/channels/object_key.h"
#include "server/channels/packed_object.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::string_view ErrorPrefixOf(const Channel& channel) {
  const absl::string_view prefix = channel.row.destination().error_prefix();
  return prefix.empty() ? "kinesis-channel-errors/" : prefix;
}

std::string RecordExtensionOf(const Channel& channel) {
  if (channel.row.parquet()) return ".parquet";
  absl::string_view format = ".json";
  if (!channel.row.with_metadata() && channel.format() != RecordFormat::kJson)
    format = channel.format() == RecordFormat::kString ? ".txt" : ".bin";
  return absl::StrCat(format, ExtensionOf(channel.packing()));
}

}  // namespace

class StagedObjects::Writer : public ObjectWriter {
 public:
  Writer(StagedObjects* objects, std::string tag)
      : objects_(objects), tag_(std::move(tag)) {}

  absl::Status Write(absl::string_view bytes) override {
    if (object_ == nullptr) {
      ASSIGN_OR_RETURN(object_, objects_->StartRecords(tag_));
    }
    return object_->Write(bytes);
  }
  absl::Status Finish() override { return absl::OkStatus(); }

 private:
  StagedObjects* const objects_;
  const std::string tag_;
  ObjectWriter* object_ = nullptr;
};

std::unique_ptr<ObjectWriter> StagedObjects::Create(std::string tag) {
  return std::make_unique<Writer>(this, std::move(tag));
}

absl::StatusOr<ObjectWriter*> StagedObjects::StartRecords(
    absl::string_view tag) {
  const v1::ChannelDestination& destination = channel_.row.destination();
  if (record_store_ == nullptr) {
    ASSIGN_OR_RETURN(record_store_,
                     tools_.OpenBucket(destination.bucket_arn()));
  }
  ASSIGN_OR_RETURN(
      const std::string key,
      NewKey(destination.key_template(), tag, RecordExtensionOf(channel_)));
  ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                   record_store_->Create(key));
  return records_.emplace_back(std::move(object)).get();
}

absl::Status StagedObjects::WriteError(absl::string_view line) {
  if (errors_ == nullptr) {
    ASSIGN_OR_RETURN(error_store_, tools_.OpenBucket(ErrorBucketOf(channel_)));
    ASSIGN_OR_RETURN(const std::string key,
                     NewKey(kObjectKeyTemplate, "", ".json"));
    error_key_ = absl::StrCat(ErrorPrefixOf(channel_), key);
    ASSIGN_OR_RETURN(errors_, error_store_->Create(error_key_));
  }
  return errors_->Write(line);
}

// The errors come first. If their bucket is unavailable, the retries then do
// not duplicate the records.
absl::Status StagedObjects::Commit() {
  if (errors_ != nullptr) RETURN_IF_ERROR(errors_->Finish());
  for (const std::unique_ptr<ObjectWriter>& object : records_) {
    absl::Status finished = object->Finish();
    if (finished.ok()) continue;
    if (errors_ != nullptr) error_store_->Remove(error_key_).IgnoreError();
    return finished;
  }
  return absl::OkStatus();
}

// Keys sort by time. A batch that is written again gets other keys.
absl::StatusOr<std::string> StagedObjects::NewKey(
    absl::string_view key_template, absl::string_view tag,
    absl::string_view extension) const {
  const std::string suffix =
      absl::StrFormat("%s%013d-%016x", tag, absl::ToUnixMillis(time_),
                      Machine::Current().RandomBits());
  return ExpandKeyTemplate(key_template, {.channel_name = channel_.row.name(),
                                          .channel_id = channel_.id,
                                          .stream_name = stream_name_,
                                          .time = time_,
                                          .extension = extension,
                                          .suffix = suffix});
}

const std::string& ErrorBucketOf(const Channel& channel) {
  const v1::ChannelDestination& destination = channel.row.destination();
  return destination.error_bucket_arn().empty()
             ? destination.bucket_arn()
             : destination.error_bucket_arn();
}

std::string ErrorDirectoryOf(const Channel& channel) {
  return absl::StrCat(ErrorPrefixOf(channel), "kinesis-channel/",
                      channel.row.name(), "/", channel.id, "/");
}

}  // namespace trireme
