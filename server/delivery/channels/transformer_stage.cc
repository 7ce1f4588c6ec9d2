#include "server/delivery/channels/transformer_stage.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "server/delivery/channels/failure_isolation.h"
#include "server/delivery/channels/object_programs.h"
#include "server/delivery/channels/piped_object.h"
#include "server/delivery/parquet/duckdb_command.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr uint64_t kIsolatedBytesMax = 4U << 20;
constexpr size_t kIsolatedLinesMax = 20'000;

}  // namespace

class TransformerStage::Output : public ObjectWriter {
 public:
  explicit Output(TransformerStage* stage) : stage_(stage) {}

  absl::Status Write(absl::string_view bytes) override {
    stage_->CountUnreturned(-static_cast<int64_t>(bytes.size()));
    return stage_->PassOn(bytes);
  }
  absl::Status Finish() override { return absl::OkStatus(); }

 private:
  TransformerStage* const stage_;
};

bool TransformerStage::Takes(int64_t /*arrival_ms*/) const {
  return isolated_lines_.empty() ||
         (batch_.bytes + isolated_header_bytes_ < kIsolatedBytesMax &&
          isolated_lines_.size() < kIsolatedLinesMax);
}

absl::Status TransformerStage::Add(const ChannelRecord& record) {
  if (batch_.precautions.isolates) return Hold(record);
  if (program_ == nullptr) {
    ASSIGN_OR_RETURN(const ProgramCommand command,
                     FindTransformer(batch_.tools.places.transformers,
                                     batch_.channel.row.transformer()));
    ASSIGN_OR_RETURN(program_,
                     PipedObject::Begin(command, std::make_unique<Output>(this),
                                        batch_.tools));
    batch_.totals.witness = std::string(record.data);
  }
  CountUnreturned(static_cast<int64_t>(record.data.size()));
  return program_->Write(record.data);
}

absl::Status TransformerStage::Hold(const ChannelRecord& record) {
  isolated_lines_.push_back(
      std::move(isolated_records_.emplace_back(record).data));
  isolated_header_bytes_ += record.headers.size();
  // The lines, their records, the program's input and its output.
  input_memory_.Set(5 * (batch_.bytes - released_bytes_) +
                    isolated_header_bytes_ +
                    sizeof(HeldRecord) * isolated_records_.size());
  // A batch cannot end within a record, all of whose lines have its headers.
  if (isolated_header_bytes_ < 2 * kIsolatedBytesMax) return absl::OkStatus();
  RETURN_IF_ERROR(Isolate());
  isolated_lines_.clear();
  isolated_records_.clear();
  isolated_header_bytes_ = 0;
  released_bytes_ = batch_.bytes;
  return absl::OkStatus();
}

absl::Status TransformerStage::Finish() {
  if (!isolated_lines_.empty()) RETURN_IF_ERROR(Isolate());
  if (program_ != nullptr) RETURN_IF_ERROR(program_->Finish());
  // The last line may have no line break.
  return batch_.channel.row.parquet() ? PassOn("\n") : absl::OkStatus();
}

// A transformer may print nothing before the end of its input. The Parquet
// writer then gets all of it, when the batch can no longer end early.
void TransformerStage::CountUnreturned(int64_t bytes) {
  if (!batch_.channel.row.parquet()) return;
  unreturned_bytes_ = std::max<int64_t>(unreturned_bytes_ + bytes, 0);
  DuckdbMemory writer(/*columns=*/0);
  writer.Add(/*rows=*/0, static_cast<uint64_t>(unreturned_bytes_),
             /*nested_values=*/0);
  input_memory_.Set(writer.row_bytes());
}

absl::Status TransformerStage::PassOn(absl::string_view printed) {
  const auto add = [this](absl::string_view data) {
    return next_.Add(
        {.arrival_ms = batch_.first_ms, .data = data, .is_transformed = true});
  };
  return batch_.channel.row.parquet() ? printed_lines_.Add(printed, add)
                                      : add(printed);
}

absl::Status TransformerStage::Isolate() {
  const Channel& channel = batch_.channel;
  ASSIGN_OR_RETURN(const ProgramCommand command,
                   FindTransformer(batch_.tools.places.transformers,
                                   channel.row.transformer()));
  const bool has_lines = channel.format() != RecordFormat::kByteArray ||
                         channel.row.with_metadata();
  FailureIsolation isolation(
      isolated_lines_,
      batch_.totals.witness.empty() ? batch_.precautions.witness
                                    : batch_.totals.witness,
      {.run =
           [&](absl::string_view input) {
             return RunProgram(command, input, batch_.tools);
           },
       .deliver =
           [&](absl::string_view printed) {
             if (printed.empty()) return absl::OkStatus();
             RETURN_IF_ERROR(PassOn(printed));
             // The output of the next run must start on a new line.
             const bool is_open = has_lines && printed.back() != '\n';
             return is_open ? PassOn("\n") : absl::OkStatus();
           },
       .reject =
           [&](size_t line, absl::string_view reason) {
             batch_.totals.blamed = true;
             return batch_.Reject(
                 isolated_records_[line].view(),
                 {RecordFailure::Stage::kProcessing, /*code=*/"",
                  std::string(reason), /*detail=*/""});
           }});
  RETURN_IF_ERROR(isolation.Run());
  batch_.totals.witness = isolation.witness();
  return absl::OkStatus();
}

}  // namespace trireme
