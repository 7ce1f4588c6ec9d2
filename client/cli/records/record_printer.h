// Prints records as they come: aligned lines under one heading, or a JSON
// object on each line, or as --format says. It writes in large pieces, so call
// Flush at the end. The caller serialises.
#ifndef TRIREME_CLIENT_CLI_RECORDS_RECORD_PRINTER_H_
#define TRIREME_CLIENT_CLI_RECORDS_RECORD_PRINTER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <ostream>
#include <span>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "client/cli/output/record_format.h"
#include "client/cli/records/user_records.h"
#include "client/cli/session/session.h"
#include "client/record_views.h"
#include "client/user_record.h"

namespace trireme::cli {

class RecordPrinter {
 public:
  // `user_records` deaggregates the records, and must outlive this. If it is
  // null, they are printed as stored. A `limit` of 0 means none.
  RecordPrinter(Session& session, std::optional<RecordFormat> format,
                UserRecords* user_records, uint64_t limit)
      : out_(session.console().out),
        json_(session.json()),
        format_(std::move(format)),
        user_records_(user_records),
        limit_(limit == 0 ? UINT64_MAX : limit) {}

  // Leaves out the records beyond the limit.
  void Print(const std::string& shard_id, const client::RecordViews& records);
  void Print(const std::string& shard_id,
             std::span<const client::UserRecord> records);
  absl::Status Flush();

  uint64_t printed() const { return printed_; }
  uint64_t left() const { return limit_ - printed_; }

 private:
  void PrintOne(const std::string& shard_id, const client::UserRecord& record);
  void AppendHeading();
  void AppendRow(const std::string& shard_id, const client::UserRecord& record);
  void WriteBuffer();

  // Set at construction.
  std::ostream& out_;
  const bool json_;
  const std::optional<RecordFormat> format_;
  UserRecords* const user_records_;
  const uint64_t limit_;

  uint64_t printed_ = 0;
  size_t key_width_ = 12;
  client::UserRecord current_;  // Reused, so that a record allocates nothing.
  std::string buffer_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_RECORDS_RECORD_PRINTER_H_
