// Reads the usual PutRecords request in JSON without building a tree of its
// records, which would take longer than storing them.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_PUT_RECORDS_SCANNER_H_
#define TRIREME_SERVER_AWS_PROTOCOL_PUT_RECORDS_SCANNER_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"
#include "server/base/api/api.h"

namespace trireme {

struct ScannedRecords {
  std::unique_ptr<char[]> bytes;
  std::vector<PutEntry> entries;  // Their views are of `bytes`.
};

// Returns the request's message, in which one empty record stands for all those
// in `records`. They meet the constraints of the operation's Shape.
//
// Returns nothing for anything unusual, such as an escape, an unknown field or
// an invalid record. ReadMessage then reads the body, and finds any error.
std::optional<nlohmann::json> ScanPutRecords(absl::string_view body,
                                             ScannedRecords* records);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_PUT_RECORDS_SCANNER_H_
