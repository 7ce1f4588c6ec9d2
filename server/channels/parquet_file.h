// Writes one Parquet file through DuckDB. Calls block on it and on the object.
#ifndef TRIREME_SERVER_CHANNELS_PARQUET_FILE_H_
#define TRIREME_SERVER_CHANNELS_PARQUET_FILE_H_

#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/channels/delivery_tools.h"
#include "server/parquet/column.h"
#include "server/parquet/duckdb_command.h"
#include "storage/objects/object_store.h"

namespace trireme {

// The result takes the lines of AppendRow, and writes the file to `object`.
// `tools` must outlive it. No error is a record's fault.
absl::StatusOr<std::unique_ptr<ObjectWriter>> BeginParquetFile(
    const Column& columns, absl::string_view codec, const ParquetLayout& layout,
    std::unique_ptr<ObjectWriter> object, const DeliveryTools& tools);

// What a batch reserves for its writer, of a MemoryBudget of `capacity` bytes.
uint64_t ParquetWriterBytes(size_t columns, uint64_t capacity);

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_PARQUET_FILE_H_
