#include <utility>

#include "absl/strings/cord.h"
#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/reading/read_operations.h"

namespace trireme {
namespace {

// Room for what comes with each record: names, number, time, punctuation.
constexpr size_t kMembersBytes = 200;

// An answer's bytes, and its place among the reads of the node until they are
// sent.
struct HeldAnswer {
  std::string bytes;
  Ticket ticket;
};

absl::Cord HoldUntilSent(std::string bytes, Ticket ticket) {
  auto held = std::make_unique<HeldAnswer>();
  held->bytes = std::move(bytes);
  held->ticket = std::move(ticket);
  const absl::string_view view = held->bytes;
  return absl::MakeCordFromExternal(view, [held = std::move(held)] {});
}

absl::Cord EncodeGetRecords(KinesisCall& call, GetRecordsResponse found) {
  const size_t data = found.records.bytes;
  MessageWriter writer(
      call.aws().format(),
      (call.aws().format() == MessageFormat::kJson ? data / 3 * 4 : data) +
          (found.records.record_count + 1) * kMembersBytes);
  writer.BeginMap();
  WriteRecords(found.records, found.encrypted, &writer);
  if (!found.next_shard_iterator.empty()) {
    writer.Key("NextShardIterator").String(found.next_shard_iterator);
  }
  writer.Key("MillisBehindLatest").Integer(found.millis_behind_latest);
  WriteChildShards(found.child_shards, &writer);
  writer.EndMap();
  return HoldUntilSent(writer.Take(), std::move(found.ticket));
}

Task<absl::Status> RunGetRecords(KinesisCall& call) {
  const MessageView in = call.input();
  const GetRecordsRequest request{
      call.target().shard_iterator, in.Integer("Limit").value_or(0),
      in.String("StreamARN"), in.String("StreamId"), in.Boolean("DryRun")};
  absl::StatusOr<GetRecordsResponse> found =
      co_await call.broker().reads().GetRecords(request, call.context());
  if (!found.ok()) co_return found.status();
  // A reading thread encodes it: there are several, and the answer may have
  // megabytes.
  call.set_response(EncodeGetRecords(call, *std::move(found)));
  co_return absl::OkStatus();
}

}  // namespace

KinesisOperation GetRecordsOperation() {
  return {"GetRecords",
          Structure({{"Limit", Integer().Range(1, kIntegerMax)},
                     {"ShardIterator", String().Required().Length(
                                           1, kShardIteratorCharactersMax)},
                     {"StreamARN", ArnShape()},
                     {"StreamId", StreamIdShape()},
                     {"DryRun", Boolean()}}),
          RunGetRecords};
}

}  // namespace trireme
