#include "server/cluster/inspection/kcl_applications.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/str_split.h"
#include "storage/base/hash_key.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

struct ParsedKclLease {
  const KclLease* stored = nullptr;
  ShardIndex shard;
  LeasePosition checkpoint;
  std::optional<uint64_t> shard_created_s;  // From a sequence number.
};
using ParsedKclLeases = std::vector<ParsedKclLease>;

std::optional<ParsedKclLease> ParseKclLease(const KclLease& lease,
                                            absl::string_view shard_id) {
  const absl::StatusOr<ShardIndex> shard = ParseShardId(shard_id);
  if (!shard.ok()) return std::nullopt;
  ParsedKclLease parsed{&lease, *shard, {}, std::nullopt};
  LeasePosition& position = parsed.checkpoint;
  if (lease.checkpoint == "LATEST") {
    position.kind = LeasePositionKind::kLatest;
  } else if (lease.checkpoint == "SHARD_END") {
    position.kind = LeasePositionKind::kShardEnd;
  } else if (lease.checkpoint == "AT_TIMESTAMP") {
    position.kind = LeasePositionKind::kAtTimestamp;
    position.timestamp_ms = lease.sub_sequence_number;
  } else if (lease.checkpoint != "TRIM_HORIZON") {
    const auto number = SequenceNumber::Parse(lease.checkpoint);
    if (!number.ok()) return std::nullopt;
    position.kind = LeasePositionKind::kSequenceNumber;
    position.counter = number->counter;
    position.record_s = number->record_s;
    parsed.shard_created_s = number->shard_created_s;
  }
  return parsed;
}

bool FitsShard(const ParsedKclLease& lease, const Shard& shard) {
  const KclLease& stored = *lease.stored;
  return lease.shard_created_s.value_or(shard.created_s) == shard.created_s &&
         (stored.starting_hash_key.empty() ||
          (stored.starting_hash_key == HashKeyToString(shard.range.start) &&
           stored.ending_hash_key == HashKeyToString(shard.range.end)));
}

// The stream may have lost shards to its retention, but cannot lack newer ones.
bool FitsStream(const ParsedKclLeases& leases, const Stream& stream) {
  bool has_any = false;
  for (const ParsedKclLease& lease : leases) {
    const Shard* const shard = stream.FindShard(lease.shard);
    if (shard != nullptr && !FitsShard(lease, *shard)) return false;
    if (stream.shards.empty() || lease.shard > stream.shards.back().index)
      return false;
    has_any = has_any || shard != nullptr;
  }
  return has_any;
}

// Whether the stream has a record at one of the checkpoints. Streams that were
// created in the same second differ in that.
bool HasCheckpointedRecord(const ParsedKclLeases& leases, const Stream& stream,
                           const ShardReader& reader) {
  return std::any_of(leases.begin(), leases.end(), [&](const auto& lease) {
    const Shard* const shard = stream.FindShard(lease.shard);
    if (shard == nullptr || !lease.shard_created_s.has_value()) return false;
    const Counter counter = lease.checkpoint.counter;
    const auto read = reader.ReadLog(stream, *shard, counter, {1, 1});
    return read.ok() && read->run.record_count == 1 &&
           read->run.next == counter + 1;
  });
}

// Keeps the streams for which `is_likelier` is true, if there are any.
template <typename Predicate>
void PreferStreams(std::vector<StreamPtr>* streams, Predicate is_likelier) {
  if (streams->size() < 2) return;
  const auto end =
      std::stable_partition(streams->begin(), streams->end(), is_likelier);
  if (end != streams->begin()) streams->erase(end, streams->end());
}

std::vector<StreamPtr> GuessStreams(const KclTable& table,
                                    const ParsedKclLeases& leases,
                                    const Catalog& catalog,
                                    const ShardReader& reader) {
  std::vector<StreamPtr> streams =
      catalog.List("", std::numeric_limits<size_t>::max());
  std::erase_if(streams, [&](const StreamPtr& stream) {
    return !FitsStream(leases, *stream);
  });
  // With enhanced fan-out, the KCL registers a consumer under its own name.
  PreferStreams(&streams, [&](const StreamPtr& stream) {
    return stream->consumers.by_name.contains(table.name);
  });
  PreferStreams(&streams, [&](const StreamPtr& stream) {
    return HasCheckpointedRecord(leases, *stream, reader);
  });
  return streams;
}

}  // namespace

std::vector<ReaderLeases> FindKclStreams(const KclTable& table,
                                         const Catalog& catalog,
                                         const ShardReader& reader) {
  // A key is SHARD or ACCOUNT:STREAM:CREATION:SHARD.
  std::map<absl::string_view, ParsedKclLeases> by_stream;
  for (const KclLease& lease : table.leases) {
    const std::vector<absl::string_view> parts = absl::StrSplit(lease.key, ':');
    if (const auto parsed = ParseKclLease(lease, parts.back()))
      by_stream[parts.size() == 4 ? parts[1] : ""].push_back(*parsed);
  }
  std::vector<ReaderLeases> found;
  for (const auto& [name, leases] : by_stream) {
    const std::vector<StreamPtr> streams =
        name.empty() ? GuessStreams(table, leases, catalog, reader)
                     : std::vector<StreamPtr>{catalog.Find(name)};
    for (const StreamPtr& stream : streams) {
      if (stream == nullptr || !FitsStream(leases, *stream)) continue;
      ReaderLeases& application = found.emplace_back();
      application.reader = {stream->id, History::Kind::kKclBehind, table.name};
      application.stream = stream;
      application.stream_is_uncertain = streams.size() > 1;
      for (const ParsedKclLease& lease : leases) {
        application.leases[lease.shard] = {lease.stored->owner,
                                           lease.checkpoint};
      }
    }
  }
  return found;
}

}  // namespace trireme
