#include "client/cli/records/record_printer.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "client/cli/output/format.h"
#include "client/cli/output/record_text.h"
#include "client/cli/output/standard_output.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

// It needs few system calls, and still fits the processor's cache.
constexpr size_t kPrintBufferBytes = 128 << 10;

}  // namespace

void RecordPrinter::Print(const std::string& shard_id,
                          const client::RecordViews& records) {
  for (const client::RecordView& record : records) {
    if (left() == 0) return;
    if (user_records_ == nullptr || !UserRecords::MayBePacked(record)) {
      record.CopyTo(&current_);
      PrintOne(shard_id, current_);
      continue;
    }
    Print(shard_id, user_records_->In(shard_id, record));
  }
}

void RecordPrinter::Print(const std::string& shard_id,
                          std::span<const client::UserRecord> records) {
  for (const client::UserRecord& record : records) {
    if (left() > 0) PrintOne(shard_id, record);
  }
}

absl::Status RecordPrinter::Flush() {
  WriteBuffer();
  return FlushOutput(out_);
}

void RecordPrinter::PrintOne(const std::string& shard_id,
                             const client::UserRecord& record) {
  if (format_.has_value()) {
    format_->Append(shard_id, record, &buffer_);
  } else if (json_) {
    AppendRecordLine(shard_id, record, &buffer_);
  } else {
    if (printed_ == 0) AppendHeading();
    AppendRow(shard_id, record);
  }
  ++printed_;
  if (buffer_.size() >= kPrintBufferBytes) WriteBuffer();
}

void RecordPrinter::AppendHeading() {
  const auto column = [&](const std::string& title, size_t width) {
    buffer_.append(title).append(width - title.size() + 2, ' ');
  };
  column("ARRIVED", 24);
  column("SHARD", 20);
  column("SEQUENCE NUMBER", 56);
  column("KEY", key_width_);
  buffer_.append("DATA\n");
}

void RecordPrinter::AppendRow(const std::string& shard_id,
                              const client::UserRecord& record) {
  AppendTimeText(record.approximate_arrival_timestamp, &buffer_);
  absl::StrAppend(&buffer_, "  ", shard_id, "  ");
  AppendPositionText(record, &buffer_);
  buffer_.append("  ");
  AppendDataText(record.partition_key, &buffer_);
  // The width of keys is not known beforehand; it only grows.
  const size_t width = Utf8Characters(record.partition_key);
  key_width_ = std::max(key_width_, width);
  buffer_.append(key_width_ - width + 2, ' ');
  AppendDataText(record.data, &buffer_);
  if (!record.headers.empty()) {
    buffer_.append("  [");
    AppendHeadersText(record.headers, &buffer_);
    buffer_.push_back(']');
  }
  buffer_.push_back('\n');
}

void RecordPrinter::WriteBuffer() {
  out_ << buffer_;
  buffer_.clear();
}

}  // namespace trireme::cli
