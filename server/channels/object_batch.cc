#include "server/channels/object_batch.h"

#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_format.h"
#include "absl/types/span.h"
#include "server/channels/error_line.h"
#include "server/channels/failure_isolation.h"
#include "server/channels/object_key.h"
#include "server/channels/object_names.h"
#include "server/channels/object_programs.h"
#include "server/channels/packed_object.h"
#include "server/channels/piped_object.h"
#include "server/parquet/duckdb_command.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// These bound the memory of a batch.
constexpr uint64_t kIsolatedBytesMax = 4U << 20;
constexpr size_t kIsolatedLinesMax = 20'000;
constexpr size_t kBatchObjectsMax = 4;
constexpr size_t kBatchSchemasMax = 100;

}  // namespace

class ObjectBatch::TransformedOutput : public ObjectWriter {
 public:
  explicit TransformedOutput(ObjectBatch* batch) : batch_(batch) {}

  absl::Status Write(absl::string_view bytes) override {
    return batch_->WriteTransformed(bytes);
  }
  absl::Status Finish() override { return absl::OkStatus(); }

 private:
  ObjectBatch* const batch_;
};

ObjectBatch::ObjectBatch(Channel channel, std::string stream_name,
                         const DeliveryTools& tools, TransformerUse transformer)
    : channel_(std::move(channel)),
      stream_name_(std::move(stream_name)),
      tools_(tools),
      period_ms_(absl::ToInt64Milliseconds(
          DirectoryPeriodOf(channel_.row.destination().key_template()))),
      transformer_(std::move(transformer)),
      schemas_(tools.tables),
      lines_(&channel_, &schemas_, tools.memory),
      transformer_input_(tools.memory) {}

ObjectBatch::~ObjectBatch() = default;

bool ObjectBatch::Takes(int64_t arrival_ms) const {
  if (objects_ == nullptr) return true;
  const bool is_full =
      bytes_ >=
          (isolated_lines_.empty() ? kBatchBytesMax : kIsolatedBytesMax) ||
      isolated_lines_.size() >= kIsolatedLinesMax ||
      objects_->count() >= kBatchObjectsMax ||
      schemas_.count() >= kBatchSchemasMax || tools_.memory->is_full();
  return !is_full && arrival_ms / period_ms_ == first_ms_ / period_ms_;
}

absl::Status ObjectBatch::Admit(const ChannelRecord& record) {
  if (objects_ != nullptr) return absl::OkStatus();
  first_ms_ = record.arrival_ms;
  objects_ = std::make_unique<StagedObjects>(
      ObjectNamesOf(channel_, stream_name_, absl::FromUnixMillis(first_ms_)),
      tools_);
  if (!channel_.row.parquet()) return absl::OkStatus();
  // Readers take a table's columns from its first file, and fail if a later
  // file lacks one. So files with more columns sort later.
  const auto create = [this](size_t columns) {
    return objects_->Create(absl::StrFormat("%04d-", columns));
  };
  const auto reject = [this](absl::string_view fields,
                             absl::string_view reason) {
    return WriteRejected(fields, reason);
  };
  ASSIGN_OR_RETURN(parquet_,
                   ParquetObjects::Open(channel_, tools_, {create, reject}));
  return absl::OkStatus();
}

absl::Status ObjectBatch::Add(const ChannelRecord& record) {
  const absl::StatusOr<absl::Span<const RecordLine>> lines = lines_.Of(record);
  if (absl::IsInvalidArgument(lines.status()))
    return Reject(record, lines.status().message());
  RETURN_IF_ERROR(lines.status());
  RETURN_IF_ERROR(Admit(record));
  for (const RecordLine& line : *lines) RETURN_IF_ERROR(AddLine(line, record));
  return absl::OkStatus();
}

absl::Status ObjectBatch::Reject(const ChannelRecord& record,
                                 absl::string_view reason) {
  RETURN_IF_ERROR(Admit(record));
  ++events_;
  const std::string fields = ErrorFieldsOf(record);
  bytes_ += fields.size();
  return WriteRejected(fields, reason);
}

absl::Status ObjectBatch::AddTransformed(const ChannelRecord& record) {
  RETURN_IF_ERROR(Admit(record));
  if (parquet_ == nullptr)
    return absl::DataLossError(
        "it contains transformed rows, which only a Parquet channel can "
        "redeliver");
  ++events_;
  bytes_ += record.data.size();
  return AddTransformedRow(record.data);
}

absl::Status ObjectBatch::AddLine(const RecordLine& line,
                                  const ChannelRecord& record) {
  ++events_;
  bytes_ += line.text.size();
  // The other events of the record must not come again with a redelivery.
  const auto error_fields = [&] {
    ChannelRecord event = record;
    if (!line.event.empty()) event.data = line.event;
    return ErrorFieldsOf(event);
  };
  if (channel_.row.transformer().empty()) {
    if (parquet_ == nullptr) return WritePlain(line.text);
    return parquet_->Add(line.text, lines_.schema_columns(), error_fields);
  }
  if (transformer_.isolates) {
    isolated_lines_.push_back(line.text);
    isolated_fields_.push_back(error_fields());
    // The lines, their error fields, the program's input and its output.
    transformer_input_.Set(5 * bytes_);
    return absl::OkStatus();
  }
  if (program_ == nullptr) {
    ASSIGN_OR_RETURN(const ProgramCommand command,
                     FindTransformer(tools_.places.transformers,
                                     channel_.row.transformer()));
    ASSIGN_OR_RETURN(
        program_,
        PipedObject::Begin(command, std::make_unique<TransformedOutput>(this),
                           tools_));
    transformer_.witness = line.text;
  }
  CountUnreturned(static_cast<int64_t>(line.text.size()));
  return program_->Write(line.text);
}

// A transformer may print nothing before the end of its input. The Parquet
// writer then gets all of it, when the batch can no longer end early.
void ObjectBatch::CountUnreturned(int64_t bytes) {
  if (parquet_ == nullptr) return;
  unreturned_bytes_ = std::max<int64_t>(unreturned_bytes_ + bytes, 0);
  const auto unreturned = static_cast<uint64_t>(unreturned_bytes_);
  transformer_input_.Set(DuckdbMemory(0, 0, unreturned) -
                         DuckdbMemory(0, 0, 0));
}

absl::Status ObjectBatch::WriteRejected(absl::string_view error_fields,
                                        absl::string_view reason) {
  ++rejected_;
  return objects_->WriteError(/*kind=*/"", ErrorLineOf(error_fields, reason));
}

absl::Status ObjectBatch::WritePlain(absl::string_view bytes) {
  if (plain_ == nullptr)
    plain_ = PackedObject(channel_.packing(), objects_->Create(""));
  return plain_->Write(bytes);
}

absl::Status ObjectBatch::WriteTransformed(absl::string_view bytes) {
  if (parquet_ == nullptr) return WritePlain(bytes);
  if (program_ != nullptr) CountUnreturned(-static_cast<int64_t>(bytes.size()));
  return transformed_lines_.Add(bytes, [this](absl::string_view line) {
    return AddTransformedRow(line);
  });
}

absl::Status ObjectBatch::AddTransformedRow(absl::string_view line) {
  return parquet_->Add(
      line, nullptr, [&] { return ErrorFieldsOfTransformed(line, first_ms_); });
}

absl::Status ObjectBatch::Isolate() {
  ASSIGN_OR_RETURN(
      const ProgramCommand command,
      FindTransformer(tools_.places.transformers, channel_.row.transformer()));
  const bool has_lines = channel_.format() != RecordFormat::kByteArray ||
                         channel_.row.with_metadata();
  FailureIsolation isolation(
      isolated_lines_, transformer_.witness,
      {.run =
           [&](absl::string_view input) {
             return RunProgram(command, input, tools_);
           },
       .deliver =
           [&](absl::string_view printed) {
             if (printed.empty()) return absl::OkStatus();
             RETURN_IF_ERROR(WriteTransformed(printed));
             // The output of the next run must start on a new line.
             const bool is_open = has_lines && printed.back() != '\n';
             return is_open ? WriteTransformed("\n") : absl::OkStatus();
           },
       .reject =
           [&](size_t line, absl::string_view reason) {
             ++blamed_;
             return WriteRejected(isolated_fields_[line], reason);
           }});
  RETURN_IF_ERROR(isolation.Run());
  transformer_.witness = isolation.witness();
  return absl::OkStatus();
}

absl::Status ObjectBatch::Finish() {
  if (objects_ == nullptr) return absl::OkStatus();
  if (!isolated_lines_.empty()) RETURN_IF_ERROR(Isolate());
  if (program_ != nullptr) RETURN_IF_ERROR(program_->Finish());
  if (parquet_ != nullptr) {
    RETURN_IF_ERROR(transformed_lines_.Finish(
        [this](absl::string_view line) { return AddTransformedRow(line); }));
    RETURN_IF_ERROR(parquet_->Finish());
  }
  if (plain_ != nullptr) RETURN_IF_ERROR(plain_->Finish());
  return objects_->Commit();
}

}  // namespace trireme
