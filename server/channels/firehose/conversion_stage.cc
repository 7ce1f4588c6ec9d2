#include "server/channels/firehose/conversion_stage.h"

#include <utility>

#include "server/channels/parquet_file.h"
#include "server/schemas/data_catalog.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

ParquetLayout LayoutOf(const v1::FirehoseConversion& conversion) {
  return {conversion.dictionaries(),
          static_cast<int>(conversion.parquet_version())};
}

}  // namespace

absl::StatusOr<HiveRows> RowsOfTable(const v1::FirehoseConversion& conversion,
                                     TableOperations* tables) {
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
  ASSIGN_OR_RETURN(HiveRows rows,
                   HiveRows::Create(columns, std::move(options)));
  RETURN_IF_ERROR(CheckParquetLayout(rows.columns(), LayoutOf(conversion)));
  return rows;
}

absl::Status ConversionStage::Add(const ChannelRecord& record) {
  if (!converter_) {
    ASSIGN_OR_RETURN(HiveRows rows, RowsOfTable(conversion_, tools_.tables));
    converter_.emplace(std::move(rows));
  }
  rows_.clear();
  if (const absl::Status converted = converter_->Append(record.data, &rows_);
      !converted.ok()) {
    return failed_->Add(
        record,
        {RecordFailure::Stage::kConversion,
         absl::IsDataLoss(converted) ? "DataFormatConversion.ParseError"
                                     : "DataFormatConversion.MalformedData",
         /*summary=*/"", std::string(converted.message())});
  }
  if (rows_.empty()) return absl::OkStatus();
  if (file_ == nullptr) {
    ASSIGN_OR_RETURN(
        file_,
        BeginParquetFile(converter_->columns(), conversion_.codec(),
                         LayoutOf(conversion_), objects_->Create(""), tools_));
  }
  return file_->Write(rows_);
}

absl::Status ConversionStage::Finish() {
  if (file_ == nullptr) return absl::OkStatus();
  return std::exchange(file_, nullptr)->Finish();
}

}  // namespace trireme
