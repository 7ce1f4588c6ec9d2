// ParquetStage writes JSON records as the rows of Parquet files. Another file
// begins when the writer's memory is used up, and when a new field makes a
// channel's columns grow.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_PARQUET_STAGE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_PARQUET_STAGE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/channels/held_record.h"
#include "server/delivery/channels/parquet_file.h"
#include "server/delivery/channels/record_stage.h"
#include "server/delivery/parquet/row_encoding.h"

namespace trireme {

// With the columns that the Glue table has on this node. Errors:
// ResourceNotFound, and InvalidArgument for a column that cannot be written.
absl::StatusOr<RowEncoder> EncoderOfTable(
    const v1::FirehoseConversion& conversion, TableOperations* tables);

class ParquetStage : public RecordStage {
 public:
  // It fails before any earlier stage has run if the table, the writer or its
  // memory is missing.
  static absl::StatusOr<std::unique_ptr<RecordStage>> Open(BatchParts* batch);

  bool Takes(int64_t arrival_ms) const override;
  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Finish() override;

 private:
  explicit ParquetStage(BatchParts* batch)
      : batch_(*batch), held_memory_(batch->tools.memory) {}

  absl::Status UseColumns(const std::string& list);
  absl::Status Encode(const ChannelRecord& record);
  absl::Status Reject(const ChannelRecord& record, const absl::Status& reason);
  absl::Status WriteRows(int64_t arrival_ms);
  absl::Status WriteHeld();
  bool HasMetadata() const;
  bool LacksHeadersColumn(const ChannelRecord& record) const;
  Column InferColumns() const;
  absl::Status FinishFile();

  // Set by Open.
  BatchParts& batch_;
  std::string duckdb_;  // Its path.
  std::string codec_;
  ParquetLayout layout_;
  bool infers_columns_ = false;

  std::string column_list_;  // As a channel stores the encoder's columns.
  RowEncoder encoder_;
  std::string rows_;  // Of the last record.
  size_t files_ = 0;
  std::unique_ptr<ParquetFile> file_;  // Null before its first row.
  // The lines from the first one with a new field on. They decide its type.
  std::vector<HeldRecord> held_;
  uint64_t held_bytes_ = 0;
  BatchMemory::Charge held_memory_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_PARQUET_STAGE_H_
