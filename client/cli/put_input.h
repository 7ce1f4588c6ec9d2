// Turns the input of `trireme put` into records with partition keys
// (docs/guides/producing.md). Both classes belong to the main thread.
#ifndef TRIREME_CLIENT_CLI_PUT_INPUT_H_
#define TRIREME_CLIENT_CLI_PUT_INPUT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/cli/put_options.h"
#include "client/cli/put_tally.h"
#include "client/producer_record.h"
#include "storage/text/csv_reader.h"
#include "storage/text/line_reader.h"

namespace trireme::cli {

struct InputRecord {
  uint64_t line = 0;  // Where it starts; the first line is 1.
  // An error if this part of the input cannot become a record.
  absl::StatusOr<client::ProducerRecord> record;
};

// 16 hexadecimal digits.
std::string RandomKey();

// Each line is a record.
class LineInput {
 public:
  // `options` and `tally` must outlive it. Notes and warnings go to `tally`.
  LineInput(LineReader::Source source, const PutOptions& options,
            PutTally& tally)
      : options_(options), tally_(tally), lines_(std::move(source)) {}

  // Empty at the end. Unreadable input yields one last entry with the error.
  std::optional<InputRecord> Next();

 private:
  absl::StatusOr<std::string> KeyOf(absl::string_view line);
  void MaybeWarnOfJson(absl::string_view line);

  const PutOptions& options_;
  PutTally& tally_;
  LineReader lines_;
  bool ended_ = false;
  bool warned_of_json_ = false;
};

// Each row after the header is a record.
class CsvInput {
 public:
  // `options` must outlive it.
  CsvInput(LineReader::Source source, const PutOptions& options);

  // Call it first. Errors: InvalidArgument if there is no valid header, or if
  // the header does not fit the options.
  absl::Status ReadHeader();
  // As LineInput::Next.
  std::optional<InputRecord> Next();

 private:
  absl::Status FindKeyColumn(const std::string& name);
  absl::Status CheckJsonColumns() const;
  absl::StatusOr<client::ProducerRecord> RecordOfRow() const;
  std::string RowAsJson() const;

  const PutOptions& options_;
  CsvReader rows_;
  CsvRow row_;
  std::vector<std::string> columns_;
  std::optional<size_t> key_column_;
  bool ended_ = false;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_PUT_INPUT_H_
