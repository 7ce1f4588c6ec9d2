// The stages that handle each record immediately, and retry nothing.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_SIMPLE_STAGES_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_SIMPLE_STAGES_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/delivery/channels/glue_schemas.h"
#include "server/delivery/channels/record_line.h"
#include "server/delivery/channels/record_stage.h"
#include "storage/objects/object_store.h"

namespace trireme {

inline constexpr absl::string_view kDecompressionFailed =
    "Decompression.Failed";

// Turns a channel's record into lines (RecordLines).
class LineStage : public RecordStage {
 public:
  LineStage(BatchParts* batch, RecordStage* next)
      : batch_(*batch),
        next_(*next),
        schemas_(batch->tools.tables),
        lines_(&batch->channel, &schemas_, batch->tools.memory) {}

  bool Takes(int64_t arrival_ms) const override;
  void OnNewRead() override { schemas_.MarkStale(); }
  absl::Status Add(const ChannelRecord& record) override;

 private:
  BatchParts& batch_;
  RecordStage& next_;
  GlueSchemas schemas_;
  RecordLines lines_;
};

class GunzipStage : public RecordStage {
 public:
  GunzipStage(BatchParts* batch, RecordStage* next)
      : batch_(*batch), next_(*next) {}

  absl::Status Add(const ChannelRecord& record) override;

 private:
  BatchParts& batch_;
  RecordStage& next_;
};

class NewlineStage : public RecordStage {
 public:
  NewlineStage(BatchParts* /*batch*/, RecordStage* next) : next_(*next) {}

  absl::Status Add(const ChannelRecord& record) override;

 private:
  RecordStage& next_;
  std::string line_;
};

// Writes the records' data to an object, one after the other.
class ObjectStage : public RecordStage {
 public:
  explicit ObjectStage(BatchParts* batch) : batch_(*batch) {}

  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Finish() override;

 private:
  BatchParts& batch_;
  std::unique_ptr<ObjectWriter> object_;  // Null before its first bytes.
  uint64_t object_bytes_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_SIMPLE_STAGES_H_
