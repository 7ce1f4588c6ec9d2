#include "server/channels/parquet_objects.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/channels/object_programs.h"
#include "server/channels/piped_object.h"
#include "server/channels/record_line.h"
#include "server/parquet/column_inference.h"
#include "server/parquet/column_list.h"
#include "server/parquet/duckdb_command.h"
#include "server/parquet/row_encoding.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kHeldBytesMax = 8U << 20;
constexpr absl::string_view kParquetMagic = "PAR1";

absl::string_view CodecOf(Packing packing) {
  if (packing == Packing::kGzip) return "gzip";
  return packing == Packing::kZstd ? "zstd" : "uncompressed";
}

// A writer that exits with 0 has not necessarily printed a whole file.
class CheckedParquetFile : public ObjectWriter {
 public:
  explicit CheckedParquetFile(std::unique_ptr<ObjectWriter> object)
      : object_(std::move(object)) {}

  absl::Status Write(absl::string_view bytes) override {
    const size_t magic = kParquetMagic.size();
    absl::StrAppend(&start_, bytes.substr(0, magic - start_.size()));
    absl::StrAppend(&end_,
                    bytes.substr(bytes.size() - std::min(bytes.size(), magic)));
    end_.erase(0, end_.size() - std::min(end_.size(), magic));
    bytes_ += bytes.size();
    return object_->Write(bytes);
  }
  absl::Status Finish() override {
    if (start_ != kParquetMagic || end_ != kParquetMagic ||
        bytes_ <= 2 * kParquetMagic.size())
      return absl::InternalError("duckdb wrote an incomplete Parquet file");
    return object_->Finish();
  }

 private:
  const std::unique_ptr<ObjectWriter> object_;
  std::string start_;
  std::string end_;
  size_t bytes_ = 0;
};

// The rows have been checked, so the writer's failures are never their fault.
absl::Status AsWriterOutage(absl::Status status) {
  if (!IsProgramFailure(status)) return status;
  return absl::UnavailableError(status.message());
}

}  // namespace

absl::StatusOr<std::unique_ptr<ParquetObjects>> ParquetObjects::Open(
    const Channel& channel, const DeliveryTools& tools, Outputs outputs) {
  std::unique_ptr<ParquetObjects> objects(
      new ParquetObjects(channel, tools, std::move(outputs)));
  RETURN_IF_ERROR(objects->UseColumns(channel.row.columns()));
  return objects;
}

absl::Status ParquetObjects::Add(
    absl::string_view line, const Column* schema,
    absl::FunctionRef<std::string()> error_fields) {
  if (held_.empty()) {
    const absl::Status encoded = Encode(line);
    if (encoded.ok()) return WriteRow();
    const bool lacks_columns =
        absl::IsNotFound(encoded) || column_list_.empty();
    if (!lacks_columns || channel_.row.has_fixed_columns())
      return outputs_.reject(error_fields(), encoded.message());
  }
  held_.push_back({std::string(line), error_fields()});
  held_bytes_ += line.size() + held_.back().error_fields.size();
  if (schema != nullptr && !absl::c_linear_search(held_schemas_, schema))
    held_schemas_.push_back(schema);
  return held_bytes_ < kHeldBytesMax ? absl::OkStatus() : WriteHeld();
}

absl::Status ParquetObjects::Finish() {
  if (!held_.empty()) RETURN_IF_ERROR(WriteHeld());
  return FinishFile();
}

absl::Status ParquetObjects::UseColumns(const std::string& list) {
  if (list == column_list_) return absl::OkStatus();
  RETURN_IF_ERROR(FinishFile());
  ASSIGN_OR_RETURN(columns_, ParseColumnList(list));
  column_list_ = list;
  return absl::OkStatus();
}

absl::Status ParquetObjects::Encode(absl::string_view line) {
  row_.clear();
  RETURN_IF_ERROR(tree_.Parse(line));
  return AppendRow(tree_.root(), columns_, &row_);
}

absl::Status ParquetObjects::WriteRow() {
  if (file_ == nullptr) {
    const absl::StatusOr<std::string> writer = FindParquetWriter(tools_);
    if (!writer.ok()) return AsWriterOutage(writer.status());
    ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                     outputs_.create(columns_.size().columns));
    ASSIGN_OR_RETURN(
        file_,
        PipedObject::Begin(
            DuckdbCommand(*writer, columns_, CodecOf(channel_.packing())),
            std::make_unique<CheckedParquetFile>(std::move(object)), tools_));
  }
  return AsWriterOutage(file_->Write(row_));
}

absl::Status ParquetObjects::WriteHeld() {
  // Another node may add columns at the same time, and then its types apply.
  for (std::string grown = ToColumnList(InferColumns()); grown != column_list_;
       grown = ToColumnList(InferColumns())) {
    ASSIGN_OR_RETURN(const std::string stored,
                     tools_.swap_columns(column_list_, grown));
    RETURN_IF_ERROR(UseColumns(stored));
    if (stored == grown) break;
  }
  for (const HeldLine& line : std::exchange(held_, {})) {
    const absl::Status encoded = Encode(line.text);
    const absl::string_view hint =
        absl::IsNotFound(encoded)
            ? "; either the channel has reached its column limit, or the field "
              "names look like IDs"
            : "";
    RETURN_IF_ERROR(
        encoded.ok() ? WriteRow()
                     : outputs_.reject(line.error_fields,
                                       absl::StrCat(encoded.message(), hint)));
  }
  held_schemas_.clear();
  held_bytes_ = 0;
  return absl::OkStatus();
}

Column ParquetObjects::InferColumns() {
  Column known = columns_;
  const bool has_metadata =
      channel_.row.with_metadata() && channel_.row.transformer().empty();
  // Where a schema disagrees with a column, the column stays as it is.
  const auto add = [&known](const Column& more) {
    AddColumns(more, &known).IgnoreError();
  };
  if (has_metadata) add(ColumnsWithMetadata(nullptr));
  for (const Column* schema : held_schemas_)
    add(has_metadata ? ColumnsWithMetadata(schema) : *schema);
  ColumnInference inference(std::move(known));
  for (const HeldLine& line : held_) {
    if (tree_.Parse(line.text).ok()) inference.Observe(tree_.root());
  }
  return inference.Result();
}

absl::Status ParquetObjects::FinishFile() {
  if (file_ == nullptr) return absl::OkStatus();
  return AsWriterOutage(std::exchange(file_, nullptr)->Finish());
}

}  // namespace trireme
