#include "server/delivery/channels/parquet_file.h"

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/delivery/channels/characters.h"
#include "server/delivery/channels/piped_object.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kOutOfMemoryMark = "trireme/writer-out-of-memory";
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

// DuckDB begins with the type of an error, such as "IO Error". The rest may
// quote records.
absl::string_view TypeOfDuckdbError(absl::string_view line) {
  const absl::string_view type = line.substr(0, line.find(':'));
  return absl::EndsWith(type, " Error") && IsOf(type, " ") ? type : "";
}

}  // namespace

// With room for rows, so that busy nodes write few files and not many tiny
// ones.
uint64_t ParquetWriterBytes(size_t columns, uint64_t capacity) {
  return DuckdbMemory(columns).program_bytes() +
         std::clamp(capacity / 8, kRowMemoryMin, kRowMemoryMax);
}

bool IsWriterOutOfMemory(const absl::Status& status) {
  return status.GetPayload(kOutOfMemoryMark).has_value();
}

ParquetFile::ParquetFile(size_t columns, uint64_t row_memory_max,
                         DeliveryTools tools)
    : columns_(columns),
      row_memory_max_(row_memory_max),
      tools_(std::move(tools)),
      memory_(columns),
      beyond_reserved_(tools_.memory) {
  tools_.log_output = [this, log = tools_.log_output](absl::string_view source,
                                                      absl::string_view line) {
    if (first_error_line_.empty()) first_error_line_ = std::string(line);
    log(source, line);
  };
}

absl::StatusOr<bool> ParquetFile::Fit(absl::string_view rows,
                                      RowCounts counts) {
  memory_.Add(counts.rows, rows.size(), counts.nested_values);
  const uint64_t bytes = memory_.program_bytes() + memory_.row_bytes();
  if (reserved_ > 0) {
    return memory_.row_bytes() <= row_memory_max_ &&
           beyond_reserved_.TrySet(bytes - std::min(bytes, reserved_));
  }
  reserved_ =
      std::max(bytes, ParquetWriterBytes(columns_, tools_.memory->capacity()));
  RETURN_IF_ERROR(tools_.memory->FitWriter(reserved_));
  return true;
}

absl::Status ParquetFile::Begin(const std::vector<std::string>& command,
                                std::unique_ptr<ObjectWriter> object) {
  ASSIGN_OR_RETURN(
      duckdb_,
      PipedObject::Begin(
          command, std::make_unique<CheckedParquetFile>(std::move(object)),
          tools_));
  return absl::OkStatus();
}

// The rows have been checked, so the writer's failures are never their fault.
absl::Status ParquetFile::Explain(absl::Status status) {
  if (!IsProgramFailure(status)) return status;
  duckdb_.reset();
  const absl::string_view type = TypeOfDuckdbError(first_error_line_);
  // The kernel ends a process in this way when memory runs out.
  const bool is_killed = absl::StrContains(
      status.message(), ProcessEnd{.signal = SIGKILL}.ToString());
  const bool lacks_memory = is_killed || type == "Out of Memory Error";
  absl::Status outage = absl::UnavailableError(absl::StrCat(
      status.message(), type.empty() ? "" : ": ", type,
      lacks_memory ? "; the next attempt writes smaller files, which need less "
                     "memory"
                   : ""));
  if (lacks_memory) outage.SetPayload(kOutOfMemoryMark, absl::Cord());
  return outage;
}

}  // namespace trireme
