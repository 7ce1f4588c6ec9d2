// ParquetFile writes one Parquet file through DuckDB.
//
// One thread. Calls block on DuckDB and on the object. No error is a record's
// fault.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_PARQUET_FILE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_PARQUET_FILE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/channels/batch_memory.h"
#include "server/delivery/channels/delivery_tools.h"
#include "server/delivery/parquet/duckdb_command.h"
#include "server/delivery/parquet/row_encoding.h"
#include "storage/objects/object_store.h"

namespace trireme {

// What a batch reserves for its writer, of a MemoryBudget of `capacity` bytes.
uint64_t ParquetWriterBytes(size_t columns, uint64_t capacity);
// Smaller files may avoid this error.
bool IsWriterOutOfMemory(const absl::Status& status);

class ParquetFile {
 public:
  // `tools.memory` must outlive it.
  ParquetFile(size_t columns, uint64_t row_memory_max, DeliveryTools tools);

  // Finds the memory for the lines of a RowEncoder, which Write must get next.
  // Returns false if they must go to another file. The first always fit, unless
  // the batch must wait for memory.
  absl::StatusOr<bool> Fit(absl::string_view rows, RowCounts counts);
  // `command` is a DuckdbCommand. Call it once, before Write.
  absl::Status Begin(const std::vector<std::string>& command,
                     std::unique_ptr<ObjectWriter> object);
  absl::Status Write(absl::string_view rows) {
    return Explain(duckdb_->Write(rows));
  }
  absl::Status Finish() { return Explain(duckdb_->Finish()); }

 private:
  absl::Status Explain(absl::Status status);

  // Set at construction.
  const size_t columns_;
  const uint64_t row_memory_max_;
  DeliveryTools tools_;

  DuckdbMemory memory_;
  uint64_t reserved_ = 0;
  BatchMemory::Charge beyond_reserved_;
  // Another thread writes it for as long as `duckdb_` exists.
  std::string first_error_line_;
  std::unique_ptr<ObjectWriter> duckdb_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_PARQUET_FILE_H_
