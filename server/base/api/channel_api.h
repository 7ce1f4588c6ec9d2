// The API of channels in C++ terms; see api.h.
#ifndef TRIREME_SERVER_BASE_API_CHANNEL_API_H_
#define TRIREME_SERVER_BASE_API_CHANNEL_API_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/outlets.h"
#include "server/base/api/resource_names.h"
#include "storage/catalog/catalog.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

// Written to disk; never renumber.
enum class RecordFormat : uint32_t {
  kJson = 0,       // A line each; what is no JSON is an error.
  kString = 1,     // A line each.
  kByteArray = 2,  // One behind the other.
};
enum class Packing : uint32_t { kNone = 0, kGzip = 1, kZstd = 2 };

struct Channel {
  static constexpr const OutletKind& kKind = kChannelKind;

  std::string id;  // Of its ARN.
  v1::ChannelRow row;
  // It stands for the source backup of a delivery stream, which has its own
  // settings and positions.
  bool is_source_backup = false;

  OutletStatus status() const {
    return static_cast<OutletStatus>(row.status());
  }
  RecordFormat format() const {
    return static_cast<RecordFormat>(row.format());
  }
  Packing decompression() const {
    return static_cast<Packing>(row.decompression());
  }
  Packing packing() const {
    return static_cast<Packing>(row.destination().packing());
  }

  // Null unless it is a Firehose delivery stream.
  const v1::FirehoseDelivery* firehose() const {
    if (!row.has_firehose()) return nullptr;
    return is_source_backup ? &row.firehose().source_backup()
                            : &row.firehose().delivery();
  }
  bool is_direct_put() const { return row.firehose().has_direct_put(); }
  bool has_source_backup() const { return row.firehose().has_source_backup(); }
  bool awaits_source_backup() const {
    return has_source_backup() && !row.firehose().is_backup_started();
  }
  Channel SourceBackup() const { return {id, row, true}; }
  absl::Duration freshness() const {
    return absl::Seconds(row.has_firehose() ? firehose()->interval_s()
                                            : row.freshness_s());
  }
};
using FoundChannel = FoundOutlet<Channel>;

struct CreateChannelRequest {
  absl::string_view name;
  StreamAddress stream;
  v1::ChannelRow settings;  // Its format, destination, freshness and role.
  Tags tags;
  // Nothing: the channel delivers the records that are put after the call.
  std::optional<absl::Time> start;
  // Of its Parquet files. Nothing: the columns are inferred.
  std::optional<std::string> schema;
};

// It gets a channel and its stream's name. An error prevents the operation.
using AuthorizeChannel =
    std::function<absl::Status(const Channel&, const std::string&)>;

// What is not set stays as it is.
struct UpdateChannelRequest {
  std::optional<uint32_t> freshness_s;
  std::optional<v1::ChannelLogs> logs;
  // Its new columns are added, and its types replace the old ones.
  std::optional<std::string> schema;
  std::optional<std::string> key_template;
  // With a key template, it gets the changed channel.
  AuthorizeChannel authorize;
};

struct ChannelProgress {
  // Why records wait, or that some have expired. Empty: all is well.
  std::string problem;
  uint64_t delivered = 0;
  uint64_t rejected = 0;
  uint64_t expired = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_CHANNEL_API_H_
