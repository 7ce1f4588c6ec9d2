// The API of channels in C++ terms; see api.h.
#ifndef TRIREME_SERVER_API_CHANNEL_API_H_
#define TRIREME_SERVER_API_CHANNEL_API_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "server/api/outlets.h"
#include "server/api/resource_names.h"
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

  OutletStatus status() const {
    return static_cast<OutletStatus>(row.status());
  }
  RecordFormat format() const {
    return static_cast<RecordFormat>(row.format());
  }
  Packing packing() const {
    return static_cast<Packing>(row.destination().packing());
  }
};
using FoundChannel = FoundOutlet<Channel>;

struct CreateChannelRequest {
  absl::string_view name;
  StreamAddress stream;
  v1::ChannelRow settings;  // Its format, destination, freshness and role.
  Tags tags;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_API_CHANNEL_API_H_
