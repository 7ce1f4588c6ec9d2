#include "server/cluster/inspection/rejected_records.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "google/protobuf/util/time_util.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/channels/error_line.h"
#include "server/delivery/channels/line_splitter.h"
#include "server/delivery/channels/object_names.h"
#include "storage/base/error_context.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr uint32_t kRejectedPageDefault = 50;
constexpr uint32_t kRejectedPageMax = 100;
constexpr size_t kRejectedPreviewBytes = 4U << 10;

// A cursor is the number of lines to skip, a colon, and the key of an object.
// The key is only compared with those in the channel's own directory.
class ErrorObjectPage {
 public:
  ErrorObjectPage(ObjectStore* store, uint32_t limit, std::string first_key,
                  uint64_t lines_done)
      : store_(store),
        limit_(limit),
        first_key_(std::move(first_key)),
        lines_done_(lines_done) {}

  absl::StatusOr<v1::ReadRejectedRecordsResponse> Read(std::string directory) {
    // Keys sort by time, so the newest name is always at the back.
    std::vector<std::string> names = {std::move(directory)};
    while (!names.empty() && response_.cursor().empty()) {
      const std::string name = std::move(names.back());
      names.pop_back();
      if (!first_key_.empty() && name > first_key_) continue;
      if (absl::EndsWith(name, "/")) {
        ASSIGN_OR_RETURN(std::vector<std::string> below, store_->List(name));
        std::sort(below.begin(), below.end());
        names.insert(names.end(), below.begin(), below.end());
      } else if (absl::EndsWith(name, ".json")) {
        RETURN_IF_ERROR(ReadObject(name));
      }
    }
    return std::move(response_);
  }

 private:
  absl::Status ReadObject(const std::string& key) {
    uint64_t line_number = 0;
    const auto take = [&](absl::string_view line) {
      if (key == first_key_ && line_number < lines_done_) {
        ++line_number;
        return absl::OkStatus();
      }
      if (std::cmp_less(response_.records_size(), limit_)) {
        ++line_number;
        return Add(key, line);
      }
      response_.set_cursor(absl::StrCat(line_number, ":", ToUtf8(key)));
      return absl::AbortedError("the page is full");
    };
    LineSplitter lines;
    absl::Status read = store_->Read(
        key, [&](absl::string_view bytes) { return lines.Add(bytes, take); });
    if (read.ok()) read = lines.Finish(take);
    // A redelivery may have removed the object since it was listed.
    if (read.ok() || !response_.cursor().empty() || absl::IsNotFound(read))
      return absl::OkStatus();
    return WithContext(key, read);
  }

  absl::Status Add(const std::string& key, absl::string_view line) {
    ASSIGN_OR_RETURN(const RejectedRecord record, ParseErrorLine(line));
    v1::RejectedRecordPreview& preview = *response_.add_records();
    preview.set_reason(ToUtf8(record.reason));
    preview.set_partition_key(ToUtf8(record.partition_key));
    preview.set_sequence_number(ToUtf8(record.sequence_number));
    if (record.sub_sequence_number.has_value()) {
      preview.set_sub_sequence_number(
          static_cast<uint32_t>(*record.sub_sequence_number));
    }
    *preview.mutable_approximate_arrival_timestamp() =
        google::protobuf::util::TimeUtil::MillisecondsToTimestamp(
            record.arrival_ms);
    preview.set_data(record.data.substr(0, kRejectedPreviewBytes));
    preview.set_data_bytes(static_cast<uint32_t>(record.data.size()));
    preview.set_object_key(ToUtf8(key));
    return absl::OkStatus();
  }

  ObjectStore* const store_;
  const uint32_t limit_;
  const std::string first_key_;
  const uint64_t lines_done_;
  v1::ReadRejectedRecordsResponse response_;
};

}  // namespace

absl::StatusOr<v1::ReadRejectedRecordsResponse> ReadErrorObjects(
    const Channel& channel, const DeliveryTools& tools,
    const v1::ReadRejectedRecordsRequest& request) {
  Violations violations;
  violations.CheckRange("limit", request.limit(), 0, kRejectedPageMax);
  RETURN_IF_ERROR(violations.ToStatus());
  if (channel.firehose() != nullptr) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("channel '", channel.row.name(),
                     "' is a Firehose delivery stream; its failed records are "
                     "below the ErrorOutputPrefix of its bucket"));
  }
  const std::string directory = ErrorDirectoryOf(channel);
  const std::pair<std::string, std::string> cursor =
      absl::StrSplit(request.cursor(), absl::MaxSplits(':', 1));
  uint64_t lines_done = 0;
  if (!request.cursor().empty() &&
      (!absl::SimpleAtoi(cursor.first, &lines_done) ||
       !absl::StartsWith(cursor.second, directory))) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        "the cursor does not belong to this channel; start without a cursor");
  }
  const auto read = [&]() -> absl::StatusOr<v1::ReadRejectedRecordsResponse> {
    ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store,
                     tools.OpenErrorBucket(channel));
    const uint32_t limit =
        request.limit() == 0 ? kRejectedPageDefault : request.limit();
    return ErrorObjectPage(store.get(), limit, cursor.second, lines_done)
        .Read(directory);
  };
  auto page = read();
  if (page.ok()) return page;
  return absl::UnavailableError(
      absl::StrCat("cannot read the rejected records of channel '",
                   channel.row.name(), "': ", page.status().message()));
}

}  // namespace trireme
