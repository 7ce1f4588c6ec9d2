// TransformerStage passes a channel's lines through its transformer
// (docs/guides/channels.md#transformers).
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_TRANSFORMER_STAGE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_TRANSFORMER_STAGE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/delivery/channels/held_record.h"
#include "server/delivery/channels/line_splitter.h"
#include "server/delivery/channels/record_stage.h"
#include "storage/objects/object_store.h"

namespace trireme {

class TransformerStage : public RecordStage {
 public:
  TransformerStage(BatchParts* batch, RecordStage* next)
      : batch_(*batch), next_(*next), input_memory_(batch->tools.memory) {}

  bool Takes(int64_t arrival_ms) const override;
  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Finish() override;

 private:
  class Output;

  void CountUnreturned(int64_t bytes);
  absl::Status PassOn(absl::string_view printed);
  absl::Status Hold(const ChannelRecord& record);
  absl::Status Isolate();

  BatchParts& batch_;
  RecordStage& next_;
  // The lines that wait for isolation, and their records without them.
  std::vector<std::string> isolated_lines_;
  std::vector<HeldRecord> isolated_records_;
  uint64_t isolated_header_bytes_ = 0;
  uint64_t released_bytes_ = 0;  // Of the batch's bytes, by earlier isolations.
  int64_t unreturned_bytes_ = 0;
  BatchMemory::Charge input_memory_;
  LineSplitter printed_lines_;
  std::unique_ptr<ObjectWriter> program_;  // Null before the first line.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_TRANSFORMER_STAGE_H_
