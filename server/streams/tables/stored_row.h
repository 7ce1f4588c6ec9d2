// Parses the rows that the server keeps in its own tables.
#ifndef TRIREME_SERVER_STREAMS_TABLES_STORED_ROW_H_
#define TRIREME_SERVER_STREAMS_TABLES_STORED_ROW_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {

// Logs a failure too, because a listing continues with the part that was read.
template <typename Row>
absl::Status ParseStoredRow(const std::string& bytes, Row* row) {
  if (row->ParseFromString(bytes)) return absl::OkStatus();
  const std::string text =
      absl::StrCat("a stored ", row->GetTypeName(), " is corrupt");
  LogError(text);
  return absl::DataLossError(text);
}

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_STORED_ROW_H_
