// Appends records and their parts to a buffer. These functions run for each
// record, so they build no JSON tree. Thread-safe.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_RECORD_TEXT_H_
#define TRIREME_CLIENT_CLI_OUTPUT_RECORD_TEXT_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/user_record.h"

namespace trireme::cli {

// With its quotes, exactly as Dump writes it.
void AppendJsonString(absl::string_view text, std::string* out);
// As TimeText writes it. It is fast if the time is that of the previous call.
void AppendTimeText(absl::Time time, std::string* out);
// The sequence number, and for a member of an aggregate also ":3".
void AppendPositionText(const client::UserRecord& record, std::string* out);

// NAME=VALUE,NAME=VALUE for people, each part as DataText writes it.
void AppendHeadersText(const std::vector<client::Header>& headers,
                       std::string* out);
// [{"Name":"…","Value":"BASE64"}]
void AppendHeadersJson(const std::vector<client::Header>& headers,
                       std::string* out);

// A line of --output json and of `trireme consume`. It has the field names of
// AWS's command line, and the data in base64.
void AppendRecordLine(absl::string_view shard_id,
                      const client::UserRecord& record, std::string* out);
// A line of --format json, which shows text as text. `shard_id` may be empty.
// The object starts with `first_fields`, each of which ends with a comma.
void AppendReadableRecordLine(absl::string_view shard_id,
                              const client::UserRecord& record,
                              absl::string_view first_fields, std::string* out);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_RECORD_TEXT_H_
