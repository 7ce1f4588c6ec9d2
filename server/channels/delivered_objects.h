// DeliveredObjects are what one delivery of a channel writes: an object of
// records, and one of those that the channel does not take. Each is begun with
// its first record, and is there once all is finished.
//
// One thread; calls block on the store, and on the channel's programs.
#ifndef TRIREME_SERVER_CHANNELS_DELIVERED_OBJECTS_H_
#define TRIREME_SERVER_CHANNELS_DELIVERED_OBJECTS_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/user_record.h"
#include "server/api/channel_api.h"
#include "server/api/channel_places.h"
#include "storage/objects/object_store.h"

namespace trireme {

// `place`: a folder, of which each bucket is one; or "s3". `makes`: a bucket
// that is not there is made, in a folder.
OpenBucket BucketsAt(const std::string& place, bool makes,
                     std::function<bool()> stops);

struct DeliveryTools {
  OpenBucket open;
  std::string transformers;     // Their folder; empty: there are none.
  std::function<bool()> stops;  // The node does.
};

class DeliveredObjects {
 public:
  // `suffix`: that no other object has. All must outlive it.
  DeliveredObjects(const Channel& channel, std::string suffix,
                   const DeliveryTools& tools);
  ~DeliveredObjects();

  // One that is not of the channel's format goes to the others.
  absl::Status Add(const client::UserRecord& record);
  absl::Status Refuse(const client::UserRecord& record,
                      absl::string_view problem);
  // Errors, as of all calls: also those that IsProgramFailure. Then there is no
  // object.
  absl::Status Finish();

  uint64_t refused() const { return refused_; }

 private:
  using Begun = absl::StatusOr<std::unique_ptr<ObjectWriter>>;

  Begun BeginRecords();
  Begun BeginObject();
  Begun BeginErrors();
  std::string NameOf(absl::string_view key_template,
                     absl::string_view extension) const;

  // Set at construction.
  const Channel& channel_;
  const v1::ChannelDestination& destination_;
  const std::string suffix_;
  const DeliveryTools& tools_;

  absl::Time first_ = absl::InfiniteFuture();  // Of its records.
  uint64_t refused_ = 0;
  std::string error_name_;
  // These outlive what is written to them.
  std::unique_ptr<ObjectStore> record_store_;
  std::unique_ptr<ObjectStore> error_store_;
  std::unique_ptr<ObjectWriter> records_;
  std::unique_ptr<ObjectWriter> errors_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_DELIVERED_OBJECTS_H_
