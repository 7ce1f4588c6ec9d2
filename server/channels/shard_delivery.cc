#include "server/channels/shard_delivery.h"

#include <algorithm>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_format.h"
#include "client/internal/format/aggregation.h"
#include "client/unpack.h"
#include "storage/base/check.h"
#include "storage/base/machine.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "trireme/v1/records.pb.h"

namespace trireme {
namespace {

constexpr uint64_t kObjectBytes = 128u << 20;
constexpr RunLimits kReadAtOnce{10'000, 4u << 20};

// What producers have put together is several records. Those of an aggregate
// are delivered whatever shard they belong to: if their producer puts them
// again, they are delivered twice.
absl::Status Add(const v1::Record& record, absl::string_view problem,
                 DeliveredObjects* objects, uint64_t* count) {
  std::vector<client::UserRecord> records;
  const absl::Status unpacked =
      client::Unpack(record, /*range=*/nullptr, &records);
  if (!unpacked.ok()) {
    ++*count;
    return objects->Refuse(client::AsItIs(record), unpacked.message());
  }
  *count += records.size();
  for (const client::UserRecord& one : records) {
    RETURN_IF_ERROR(problem.empty() ? objects->Add(one)
                                    : objects->Refuse(one, problem));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Delivered> DeliverShard(const ShardReader& reader,
                                       const Channel& channel,
                                       const Stream& stream, const Shard& shard,
                                       const DeliveredRange& range,
                                       const DeliveryTools& tools,
                                       absl::string_view problem) {
  // What is written twice after a crash has names of its own.
  DeliveredObjects objects(
      channel,
      absl::StrFormat("%s-%d-%08x", ShardIdToString(shard.index), range.from,
                      static_cast<uint32_t>(Machine::Current().RandomBits())),
      tools);
  Delivered delivered{range.from};
  uint64_t bytes = 0;
  uint64_t taken = 0;
  const auto is_enough = [&] {
    return delivered.next >= range.to || taken >= range.records_max;
  };
  while (!is_enough() && bytes < kObjectBytes) {
    if (tools.stops()) return absl::CancelledError("the node stops");
    ASSIGN_OR_RETURN(
        const ShardRead read,
        reader.ReadLog(stream, shard, delivered.next, kReadAtOnce));
    if (read.outcome == ReadOutcome::kNotHereYet) {
      // What has been read is delivered first.
      if (taken > 0) break;
      return NotHereYet(stream, shard);
    }
    const Counter before = delivered.next;
    for (const EncodedSpan& span : read.run.spans) {
      v1::GetRecordsResponse batch;  // Its records are encoded so.
      CHECK(batch.ParseFromArray(span.bytes.data(),
                                 static_cast<int>(span.bytes.size())));
      for (const v1::Record& record : batch.records()) {
        ASSIGN_OR_RETURN(const SequenceNumber number,
                         SequenceNumber::Parse(record.sequence_number()));
        if (number.counter >= range.to) delivered.next = range.to;
        if (is_enough()) break;
        RETURN_IF_ERROR(Add(record, problem, &objects, &delivered.records));
        delivered.next = number.counter + 1;
        ++taken;
      }
      bytes += span.bytes.size();
    }
    if (!is_enough()) delivered.next = std::min(read.run.next, range.to);
    if (read.at_tip || delivered.next == before) break;
  }
  RETURN_IF_ERROR(objects.Finish());
  delivered.refused = objects.refused();
  return delivered;
}

}  // namespace trireme
