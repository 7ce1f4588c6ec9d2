#include "server/delivery/channels/parquet_stage.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/delivery/channels/object_programs.h"
#include "server/delivery/channels/record_line.h"
#include "server/delivery/parquet/column_inference.h"
#include "server/delivery/parquet/column_list.h"
#include "server/schemas/data_catalog.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kHeldBytesMax = 8U << 20;
constexpr size_t kBatchFilesMax = 4;
constexpr uint64_t kRecordValuesMax = 8U << 20;

absl::string_view CodecOf(Packing packing) {
  if (packing == Packing::kGzip) return "gzip";
  return packing == Packing::kZstd ? "zstd" : "uncompressed";
}

ParquetLayout LayoutOf(const v1::FirehoseConversion& conversion) {
  return {conversion.dictionaries(),
          static_cast<int>(conversion.parquet_version())};
}

}  // namespace

absl::StatusOr<RowEncoder> EncoderOfTable(
    const v1::FirehoseConversion& conversion, TableOperations* tables) {
  ASSIGN_OR_RETURN(
      const auto columns,
      FindTableColumns(tables, conversion.database(), conversion.table(),
                       conversion.table_version()));
  HiveOptions options;
  options.case_insensitive = conversion.case_insensitive();
  options.lowercase_map_keys = conversion.lowercase_map_keys();
  options.dots_to_underscores = conversion.dots_to_underscores();
  options.json_key_by_column.insert(conversion.json_key_by_column().begin(),
                                    conversion.json_key_by_column().end());
  ASSIGN_OR_RETURN(RowEncoder encoder,
                   RowEncoder::ForGlueTable(columns, std::move(options)));
  RETURN_IF_ERROR(CheckParquetLayout(encoder.columns(), LayoutOf(conversion)));
  return encoder;
}

absl::StatusOr<std::unique_ptr<RecordStage>> ParquetStage::Open(
    BatchParts* batch) {
  std::unique_ptr<ParquetStage> stage(new ParquetStage(batch));
  const Channel& channel = batch->channel;
  if (channel.firehose() == nullptr) {
    RETURN_IF_ERROR(stage->UseColumns(channel.row.columns()));
    stage->codec_ = std::string(CodecOf(channel.packing()));
    stage->infers_columns_ = !channel.row.has_fixed_columns();
  } else {
    const v1::FirehoseConversion& conversion = channel.firehose()->conversion();
    ASSIGN_OR_RETURN(stage->encoder_,
                     EncoderOfTable(conversion, batch->tools.tables));
    stage->codec_ = conversion.codec();
    stage->layout_ = LayoutOf(conversion);
  }
  BatchMemory& memory = *batch->tools.memory;
  RETURN_IF_ERROR(memory.FitWriter(ParquetWriterBytes(
      stage->encoder_.columns().size().columns, memory.capacity())));
  ASSIGN_OR_RETURN(stage->duckdb_, FindParquetWriter(batch->tools));
  return stage;
}

bool ParquetStage::Takes(int64_t /*arrival_ms*/) const {
  return files_ < kBatchFilesMax;
}

absl::Status ParquetStage::Add(const ChannelRecord& record) {
  if (held_.empty()) {
    const absl::Status encoded = Encode(record);
    if (encoded.ok()) return WriteRows(record.arrival_ms);
    const bool lacks_columns =
        absl::IsNotFound(encoded) || column_list_.empty();
    const bool may_grow = infers_columns_ || LacksHeadersColumn(record);
    if (!lacks_columns || !may_grow) return Reject(record, encoded);
  }
  held_bytes_ += held_.emplace_back(record).memory_bytes();
  held_memory_.Set(held_bytes_);
  return held_bytes_ < kHeldBytesMax ? absl::OkStatus() : WriteHeld();
}

absl::Status ParquetStage::Finish() {
  if (!held_.empty()) RETURN_IF_ERROR(WriteHeld());
  return FinishFile();
}

absl::Status ParquetStage::UseColumns(const std::string& list) {
  if (list == column_list_) return absl::OkStatus();
  RETURN_IF_ERROR(FinishFile());
  ASSIGN_OR_RETURN(Column columns, ParseColumnList(list));
  encoder_ = RowEncoder(std::move(columns));
  column_list_ = list;
  return absl::OkStatus();
}

absl::Status ParquetStage::Encode(const ChannelRecord& record) {
  rows_.clear();
  RETURN_IF_ERROR(encoder_.Append(record.data, &rows_));
  // The rest of the budget is for the program and for the batch itself.
  const uint64_t limit =
      std::min(kRecordValuesMax, batch_.tools.memory->capacity() / 2 /
                                     DuckdbMemory::kNestedValueBytes);
  if (encoder_.counts().nested_values <= limit) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "the record's arrays and maps have ", encoder_.counts().nested_values,
      " values, including the nulls of missing fields; the limit is ", limit,
      limit < kRecordValuesMax ? "; raise `memory` in the nodes' configuration"
                               : ""));
}

absl::Status ParquetStage::Reject(const ChannelRecord& record,
                                  const absl::Status& reason) {
  const Column* const misfit = encoder_.misfit();
  RecordFailure failure{RecordFailure::Stage::kConversion,
                        absl::IsDataLoss(reason)
                            ? "DataFormatConversion.ParseError"
                            : "DataFormatConversion.MalformedData",
                        /*summary=*/"", std::string(reason.message())};
  const std::string& name = batch_.channel.row.name();
  if (batch_.channel.firehose() != nullptr) {
    if (misfit != nullptr) failure.column = misfit->name();
  } else if (misfit != nullptr) {
    const bool is_plain =
        misfit->fields().empty() && misfit->name() == misfit->field();
    absl::StrAppend(&failure.detail,
                    "; to change the type, run `trireme channel update ", name,
                    " --schema '", is_plain ? misfit->name() : "COLUMN",
                    " NEW_TYPE' --key-template "
                    "'NEW_DIRECTORY/!{yyyy}/!{MM}/!{dd}/!{extension}'`, and "
                    "then `trireme channel redeliver ",
                    name, "`");
  } else if (infers_columns_ && absl::IsNotFound(reason)) {
    failure.detail +=
        "; either the channel has reached its column limit, or the field names "
        "look like IDs";
  }
  return batch_.Reject(record, failure);
}

absl::Status ParquetStage::WriteRows(int64_t arrival_ms) {
  if (file_ != nullptr) {
    ASSIGN_OR_RETURN(const bool fits, file_->Fit(rows_, encoder_.counts()));
    if (fits) return file_->Write(rows_);
    RETURN_IF_ERROR(FinishFile());
  }
  const size_t columns = encoder_.columns().size().columns;
  file_ = std::make_unique<ParquetFile>(
      columns, batch_.precautions.file_row_memory_max, batch_.tools);
  RETURN_IF_ERROR(file_->Fit(rows_, encoder_.counts()).status());
  // Readers take a table's columns from its first file, and fail if a later
  // file lacks one. So files with more columns sort later.
  ASSIGN_OR_RETURN(
      std::unique_ptr<ObjectWriter> object,
      batch_.objects->Create(absl::StrFormat("%04d-", columns), arrival_ms));
  RETURN_IF_ERROR(
      file_->Begin(DuckdbCommand(duckdb_, encoder_.columns(), codec_, layout_),
                   std::move(object)));
  return file_->Write(rows_);
}

absl::Status ParquetStage::WriteHeld() {
  // Another node may add columns at the same time, and then its types apply.
  for (std::string grown = ToColumnList(InferColumns()); grown != column_list_;
       grown = ToColumnList(InferColumns())) {
    ASSIGN_OR_RETURN(const std::string stored,
                     batch_.tools.swap_columns(column_list_, grown));
    RETURN_IF_ERROR(UseColumns(stored));
    if (stored == grown) break;
  }
  for (const HeldRecord& line : std::exchange(held_, {})) {
    const absl::Status encoded = Encode(line.view());
    RETURN_IF_ERROR(encoded.ok() ? WriteRows(line.arrival_ms)
                                 : Reject(line.view(), encoded));
  }
  held_bytes_ = 0;
  held_memory_.Set(0);
  return absl::OkStatus();
}

bool ParquetStage::HasMetadata() const {
  const v1::ChannelRow& row = batch_.channel.row;
  return row.with_metadata() && row.transformer().empty();
}

// Even a channel with a schema adds this column only when it needs it, so that
// the files of a stream without headers do not have it.
bool ParquetStage::LacksHeadersColumn(const ChannelRecord& record) const {
  return !record.headers.empty() && HasMetadata() &&
         encoder_.columns().Find("headers") == nullptr;
}

Column ParquetStage::InferColumns() const {
  Column known = encoder_.columns();
  const bool has_metadata = HasMetadata();
  // Where a schema disagrees with a column, the column stays as it is.
  const auto add = [&known](const Column& more) {
    AddColumns(more, &known).IgnoreError();
  };
  if (has_metadata) add(ColumnsWithMetadata(nullptr));
  if (absl::c_any_of(held_, [this](const HeldRecord& line) {
        return LacksHeadersColumn(line.view());
      }))
    add(ColumnsOfHeaders());
  if (!infers_columns_) return known;
  absl::flat_hash_set<const Column*> schemas = {nullptr};
  for (const HeldRecord& line : held_) {
    if (schemas.insert(line.schema).second)
      add(has_metadata ? ColumnsWithMetadata(line.schema) : *line.schema);
  }
  ColumnInference inference(std::move(known));
  JsonTree tree;
  for (const HeldRecord& line : held_) {
    if (tree.Parse(line.data).ok()) inference.Observe(tree.root());
  }
  return inference.Result();
}

absl::Status ParquetStage::FinishFile() {
  if (file_ == nullptr) return absl::OkStatus();
  ++files_;
  return std::exchange(file_, nullptr)->Finish();
}

}  // namespace trireme
