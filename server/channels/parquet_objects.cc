#include "server/channels/parquet_objects.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/channels/parquet_file.h"
#include "server/channels/record_line.h"
#include "server/parquet/column_inference.h"
#include "server/parquet/column_list.h"
#include "server/parquet/row_encoding.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kHeldBytesMax = 8U << 20;

absl::string_view CodecOf(Packing packing) {
  if (packing == Packing::kGzip) return "gzip";
  return packing == Packing::kZstd ? "zstd" : "uncompressed";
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
  held_memory_.Set(held_bytes_);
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
    ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                     outputs_.create(columns_.size().columns));
    ASSIGN_OR_RETURN(file_,
                     BeginParquetFile(columns_, CodecOf(channel_.packing()), {},
                                      std::move(object), tools_));
  }
  return file_->Write(row_);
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
  held_memory_.Set(0);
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
  return std::exchange(file_, nullptr)->Finish();
}

}  // namespace trireme
