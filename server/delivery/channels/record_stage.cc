#include "server/delivery/channels/record_stage.h"

#include <cstddef>

#include "absl/strings/str_cat.h"

namespace trireme {

absl::Status BatchParts::Reject(const ChannelRecord& record,
                                const RecordFailure& failure) {
  const bool is_first = totals.rejected++ == 0;
  if (channel.firehose() == nullptr) {
    return objects->WriteError(/*type=*/"", first_ms,
                               ErrorLineOf(record, failure.Message()));
  }
  if (is_first) {
    totals.rejection = absl::StrCat(
        failure.code, failure.column.empty() ? "" : " in column ",
        failure.column, failure.summary.empty() ? "" : ": ", failure.summary);
    if (!failure.detail.empty())
      tools.log_output(failure.code, failure.Message());
  }
  return objects->WriteError(
      kErrorOutputTypes.at(static_cast<size_t>(failure.stage)), first_ms,
      FirehoseErrorLineOf(record, failure, *channel.firehose(),
                          tools.tables->account(),
                          tools.tables->clock()->WallNow()));
}

}  // namespace trireme
