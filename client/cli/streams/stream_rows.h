// What a table says of one stream, in whichever command.
#ifndef TRIREME_CLIENT_CLI_STREAMS_STREAM_ROWS_H_
#define TRIREME_CLIENT_CLI_STREAMS_STREAM_ROWS_H_

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "trireme/v1/streams.pb.h"

namespace trireme::cli {

// The action stays set while there is no limit.
inline bool HasSizeSettings(const v1::StreamRetention& retention) {
  return retention.size_limit_bytes() != 0 ||
         retention.when_full() == v1::REJECT_PUTS;
}

inline void AddRetentionJson(const v1::StreamRetention& retention, Json& json) {
  json["RetentionPeriodSeconds"] = retention.period_seconds();
  if (HasSizeSettings(retention)) {
    json["SizeLimitBytes"] = retention.size_limit_bytes();
    json["WhenFull"] = v1::SizeLimitAction_Name(retention.when_full());
  }
  if (retention.has_trimmed_before())
    json["TrimmedBefore"] = FormatTime(retention.trimmed_before());
}

// `Message`: StreamDescription or StreamDescriptionSummary.
template <typename Message>
void AddStreamRows(Table& table, const Message& stream) {
  table.AddRow({"name", stream.stream_name()});
  table.AddRow({"arn", stream.stream_arn()});
  table.AddRow({"status", v1::StreamStatus_Name(stream.stream_status())});
  table.AddRow({"mode", v1::StreamMode_Name(
                            stream.stream_mode_details().stream_mode())});
  table.AddRow({"created", FormatTime(stream.stream_creation_timestamp())});
  const int hours = stream.retention_period_hours();
  const v1::StreamRetention& retention = stream.retention();
  const uint32_t seconds = retention.period_seconds();
  table.AddRow(
      {"retention", hours > 1 && seconds % 3600 == 0
                        ? absl::StrCat(hours, " hours")
                        : absl::FormatDuration(absl::Seconds(seconds))});
  if (HasSizeSettings(retention)) {
    const uint64_t limit = retention.size_limit_bytes();
    table.AddRow({"size limit", limit == 0 ? "none" : FormatBytes(limit)});
    table.AddRow({"when full", retention.when_full() == v1::REJECT_PUTS
                                   ? "reject"
                                   : "drop-oldest"});
  }
  if (retention.has_trimmed_before())
    table.AddRow({"trimmed before", FormatTime(retention.trimmed_before())});
  if (stream.encryption_type() == v1::KMS) {
    table.AddRow({"encryption key", stream.key_id()});
    table.AddRow({"compression",
                  stream.compresses_before_encryption() ? "zstd" : "none"});
  }
  for (const v1::EnhancedMetrics& metrics : stream.enhanced_monitoring()) {
    if (metrics.shard_level_metrics().empty()) continue;
    table.AddRow({"shard-level metrics",
                  absl::StrJoin(metrics.shard_level_metrics(), ", ")});
  }
}

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_STREAMS_STREAM_ROWS_H_
