#include "server/channels/parquet_file.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/channels/batch_memory.h"
#include "server/channels/object_programs.h"
#include "server/channels/piped_object.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kParquetMagic = "PAR1";
constexpr uint64_t kRowMemoryMin = 24U << 20;
constexpr uint64_t kRowMemoryMax = 128U << 20;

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

class ParquetRows : public ObjectWriter {
 public:
  ParquetRows(std::unique_ptr<ObjectWriter> duckdb, size_t columns,
              BatchMemory* memory)
      : duckdb_(std::move(duckdb)),
        columns_(columns),
        reserved_(ParquetWriterBytes(columns, memory->capacity())),
        beyond_reserved_(memory) {}

  absl::Status Write(absl::string_view rows) override {
    bytes_ += rows.size();
    rows_ += static_cast<size_t>(std::ranges::count(rows, '\n'));
    const uint64_t memory = DuckdbMemory(columns_, rows_, bytes_);
    beyond_reserved_.Set(memory - std::min(memory, reserved_));
    return AsWriterOutage(duckdb_->Write(rows));
  }
  absl::Status Finish() override { return AsWriterOutage(duckdb_->Finish()); }

 private:
  const std::unique_ptr<ObjectWriter> duckdb_;
  const size_t columns_;
  const uint64_t reserved_;

  uint64_t rows_ = 0;
  uint64_t bytes_ = 0;
  BatchMemory::Charge beyond_reserved_;
};

}  // namespace

// With room for rows, so that busy nodes write few files and not many tiny
// ones.
uint64_t ParquetWriterBytes(size_t columns, uint64_t capacity) {
  return DuckdbMemory(columns, 0, 0) +
         std::clamp(capacity / 8, kRowMemoryMin, kRowMemoryMax);
}

absl::StatusOr<std::unique_ptr<ObjectWriter>> BeginParquetFile(
    const Column& columns, absl::string_view codec, const ParquetLayout& layout,
    std::unique_ptr<ObjectWriter> object, const DeliveryTools& tools) {
  const size_t count = columns.size().columns;
  RETURN_IF_ERROR(tools.memory->FitWriter(
      ParquetWriterBytes(count, tools.memory->capacity())));
  const absl::StatusOr<std::string> writer = FindParquetWriter(tools);
  if (!writer.ok()) return AsWriterOutage(writer.status());
  ASSIGN_OR_RETURN(
      std::unique_ptr<ObjectWriter> duckdb,
      PipedObject::Begin(
          DuckdbCommand(*writer, columns, codec, layout),
          std::make_unique<CheckedParquetFile>(std::move(object)), tools));
  return std::make_unique<ParquetRows>(std::move(duckdb), count, tools.memory);
}

}  // namespace trireme
