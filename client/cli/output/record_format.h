// How --format prints a record: as JSON, as its data alone, or by a template
// (docs/guides/consuming.md#output-formats). A value; thread-safe.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_RECORD_FORMAT_H_
#define TRIREME_CLIENT_CLI_OUTPUT_RECORD_FORMAT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "client/user_record.h"

namespace trireme::cli {

class RecordFormat {
 public:
  // "json", "raw" or a template. Errors: InvalidArgument.
  static absl::StatusOr<RecordFormat> Parse(absl::string_view text);

  // `shard_id` may be empty. The JSON format starts with `first_fields`, each
  // of which ends with a comma. The other formats ignore them.
  void Append(absl::string_view shard_id, const client::UserRecord& record,
              std::string* out, absl::string_view first_fields = "") const;

 private:
  // Literal text, followed by one value of the record.
  struct Part {
    std::string text;
    char verb = 0;  // 0: no value follows.
  };

  std::vector<Part> parts_;  // Empty: JSON.
};

// A paragraph for the footer of a command that has --format.
inline constexpr char kRecordFormatHelp[] = R"(
--format json prints one object per line. JSON data is embedded in Data as it
was written, other text becomes a string in Data, and binary data goes into
DataBase64. --format raw prints the data and a line break. A template may use:
  %s  data              %k  partition key     %S  size of the data in bytes
  %p  shard ID          %o  sequence number   %T  arrival time in Unix ms
  %h  headers as NAME=VALUE,NAME=VALUE, with base64:VALUE if not printable
  %%  percent sign      \n \r \t \0 \\
)";

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_RECORD_FORMAT_H_
