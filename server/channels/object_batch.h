// ObjectBatch writes the records of any shards to one object, and the rejected
// ones to another. All of its records belong in the same time directory.
//
//   record -> lines -> transformer -> compression or Parquet -> object
//
// One thread. Calls block on the buckets and on programs. After an error,
// nothing of the batch counts as delivered, and no further call is allowed.
#ifndef TRIREME_SERVER_CHANNELS_OBJECT_BATCH_H_
#define TRIREME_SERVER_CHANNELS_OBJECT_BATCH_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/channels/batch_memory.h"
#include "server/channels/channel_record.h"
#include "server/channels/delivery_batch.h"
#include "server/channels/delivery_tools.h"
#include "server/channels/glue_schemas.h"
#include "server/channels/line_splitter.h"
#include "server/channels/parquet_objects.h"
#include "server/channels/record_line.h"
#include "server/channels/staged_objects.h"

namespace trireme {

inline constexpr uint64_t kBatchBytesMax = 128U << 20;

struct TransformerUse {
  // The batch is small, and it rejects the records that the transformer fails
  // on.
  bool isolates = false;
  std::string witness;  // As in FailureIsolation.
};

class ObjectBatch : public DeliveryBatch {
 public:
  // `tools` must outlive it.
  ObjectBatch(Channel channel, std::string stream_name,
              const DeliveryTools& tools, TransformerUse transformer);
  ~ObjectBatch() override;

  const Channel& channel() const override { return channel_; }
  bool Takes(int64_t arrival_ms) const override;
  void OnNewRead() override { schemas_.MarkStale(); }
  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Reject(const ChannelRecord& record,
                      absl::string_view reason) override;
  // Adds a Parquet row that has been through the transformer before.
  absl::Status AddTransformed(const ChannelRecord& record);
  absl::Status Finish() override;
  // Each event of a record counts.
  BatchTotals totals() const override {
    return {.delivered = events_ - std::min(events_, rejected_),
            .rejected = rejected_,
            .blamed = blamed_ > 0,
            .witness = transformer_.witness};
  }

 private:
  class TransformedOutput;

  absl::Status Admit(const ChannelRecord& record);
  absl::Status AddLine(const RecordLine& line, const ChannelRecord& record);
  void CountUnreturned(int64_t bytes);
  absl::Status WriteRejected(absl::string_view error_fields,
                             absl::string_view reason);
  absl::Status WritePlain(absl::string_view bytes);
  absl::Status WriteTransformed(absl::string_view bytes);
  absl::Status AddTransformedRow(absl::string_view line);
  absl::Status Isolate();

  // Set at construction.
  const Channel channel_;
  const std::string stream_name_;
  const DeliveryTools& tools_;
  const int64_t period_ms_;  // Of a time directory.

  TransformerUse transformer_;
  GlueSchemas schemas_;
  RecordLines lines_;
  int64_t first_ms_ = 0;
  uint64_t bytes_ = 0;
  uint64_t events_ = 0;
  uint64_t rejected_ = 0;
  uint64_t blamed_ = 0;
  // The lines that wait for isolation, and their error fields.
  std::vector<std::string> isolated_lines_;
  std::vector<std::string> isolated_fields_;
  int64_t unreturned_bytes_ = 0;  // Of the transformer's input.
  BatchMemory::Charge transformer_input_;

  // The stages from last to first. Each is null until it is needed.
  std::unique_ptr<StagedObjects> objects_;
  std::unique_ptr<ObjectWriter> plain_;
  std::unique_ptr<ParquetObjects> parquet_;
  LineSplitter transformed_lines_;
  std::unique_ptr<ObjectWriter> program_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_OBJECT_BATCH_H_
