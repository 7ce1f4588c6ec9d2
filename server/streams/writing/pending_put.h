// PendingPut tracks the records of one put: which are still to be written, the
// batches that they form, and their results
// (docs/internals/write-path.md#3-validate-route-and-encode).
//
// Owned by the put's coroutine. NoteOutcome may run concurrently for different
// groups, because each has its own records.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PENDING_PUT_H_
#define TRIREME_SERVER_STREAMS_WRITING_PENDING_PUT_H_

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/proposal.h"
#include "server/base/api/api.h"
#include "server/base/metrics/traffic_metrics.h"

namespace trireme {

// The part of a put that is proposed to one replication group. It has a batch
// for each shard.
struct GroupPut {
  using Batch = absl::InlinedVector<uint32_t, 4>;  // Indexes of records.

  GroupId group;
  std::shared_ptr<ProposalBody> body;
  std::vector<const Shard*> shards;
  std::vector<Batch> batches;
};

class PendingPut {
 public:
  // `request` must outlive it.
  explicit PendingPut(const PutRecordsRequest* request);

  // Sorts the unplaced records into batches, which are not encoded yet.
  // `auto_turn` chooses the first shard of an AUTO stream. `archives_idle` is
  // as in ProducerStamp.
  absl::StatusOr<std::vector<GroupPut>> Route(const Stream& stream,
                                              uint32_t auto_turn,
                                              bool archives_idle);
  // Sets the results of the group's records, and counts them in `traffic`.
  void NoteOutcome(const Stream& stream, const GroupPut& part,
                   ProposalOutcome outcome, const Account& account,
                   TrafficMetrics* traffic);
  // Follows the outcomes of all groups. Only the records that have met a
  // reshard stay unplaced, and it returns whether there are any.
  bool KeepRecordsToReroute(const Stream& stream);
  bool is_partly_placed() const { return unplaced_.size() < results_.size(); }

  // Gives this error to each unplaced record.
  void FailUnplaced(const absl::Status& error);
  // Fails the put as a whole, or only its unplaced records if it has others.
  void FailRequest(const absl::Status& error);

  std::span<PutResult> results() { return results_; }
  absl::StatusOr<PutRecordsResponse> TakeResponse(const Stream& stream);

 private:
  const PutRecordsRequest& request_;
  std::vector<PutResult> results_;  // One for each record.
  std::vector<uint32_t> unplaced_;  // Indexes of records, ascending.
  absl::Status error_;              // Of the whole put.
};

// Fills the batches of a put to a stream that is not encrypted. With
// `passes_frames`, those that their producer has compressed stay so.
void EncodeBatches(const PutRecordsRequest& request,
                   std::span<const GroupPut> parts, bool passes_frames);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PENDING_PUT_H_
