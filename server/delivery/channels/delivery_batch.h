// DeliveryBatch passes the records that one worker delivers together through a
// chain of stages. All of them belong in the same time directory.
//
//                    decoding    processing       destination
//   channel          lines       transformer      object or Parquet files
//   delivery stream  gunzip      Lambda handler   the same, or an HTTP endpoint
//
// A record that fails on the way goes to an error object.
//
// One thread. Calls block. After an error, nothing of the batch counts as
// delivered, and no further call is allowed.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_BATCH_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_BATCH_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "server/base/api/record_encoding.h"
#include "server/delivery/channels/record_stage.h"
#include "server/delivery/channels/staged_objects.h"

namespace trireme {

class DeliveryBatch {
 public:
  using Stage = RecordFailure::Stage;

  explicit DeliveryBatch(BatchParts parts);

  const Channel& channel() const { return parts_.channel; }
  // Whether a record with this arrival time may be added. An empty batch takes
  // any.
  bool Takes(int64_t arrival_ms) const;
  void OnNewRead();  // As in RecordStage.
  // A redelivered record begins at the stage that has rejected it.
  absl::Status Add(const ChannelRecord& record, Stage from = Stage::kDecoding);
  // Adds the user records that a record of the stream contains.
  absl::Status AddStored(const EncodedRecord& stored);
  // The same for one that was rejected because it failed to unpack.
  absl::Status AddPacked(const ChannelRecord& stored);
  absl::Status Finish();
  BatchTotals totals() const;  // After Finish.

 private:
  absl::Status Admit(const ChannelRecord& record);
  absl::Status AddDestination();
  void AddEarlierStages();
  // Puts a stage in front of the others.
  template <typename NewStage>
  void Prepend();

  BatchParts parts_;
  StagedObjects objects_;
  // The arrival times of the directory.
  int64_t start_ms_ = 0;
  int64_t end_ms_ = 0;
  // From last to first. There are none before the first record.
  std::vector<std::unique_ptr<RecordStage>> stages_;
  RecordStage* processing_ = nullptr;  // The first stage after the decoding.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_BATCH_H_
