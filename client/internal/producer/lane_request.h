// LaneRequest is the records of one request, from when a lane takes them out of
// its strands until they are answered. It then has containers or packs, not
// both.
//
// Owned by a lane, whose lock guards the strands.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_LANE_REQUEST_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_LANE_REQUEST_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/time/time.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/pack.h"
#include "client/internal/producer/producer_shared.h"
#include "client/internal/producer/request_records.h"
#include "client/internal/producer/strand.h"
#include "trireme/v1/records.pb.h"

namespace trireme::client {

using Strands = std::map<uint32_t, Strand>;  // By replication group.

struct LaneRequest {
  // Takes as much as fits, beginning with the strand that has waited longest.
  // Where much waits, a request is thus of few groups, which is less work for
  // the cluster, and the other shards gather large batches.
  static LaneRequest Gather(Strands& from, const ProducerShared& shared);

  // These two need no lock: to compress takes a while.
  void Fill(const ProducerShared& shared, BatchForm form,
            v1::PutRecordsRequest& request);
  // Notes the time, counts it, and calls ProducerOptions::on_send.
  void OnSending(ProducerShared& shared);

  void NamePredecessors(Strands& all, v1::PutRecordsRequest& request) const;
  // Makes its packs containers that were sent so often.
  void Unpack(int attempts);
  // Tells the strands, after what failed has gone back to them.
  void OnAnswered() const;

  std::vector<Container> containers;
  std::vector<Strand*> strands;  // Whose each of them is.
  std::vector<Pack> packs;
  std::vector<Strand*> pack_strands;
  size_t count = 0;         // Of containers, and of records in packs.
  uint64_t bytes = 0;       // About, without compression.
  uint64_t wire_bytes = 0;  // As it is sent.
  bool has_headers = false;
  RequestRecords records;
  absl::Time sent_at;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_LANE_REQUEST_H_
