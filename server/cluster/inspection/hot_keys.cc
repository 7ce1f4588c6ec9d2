#include "server/cluster/inspection/hot_keys.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "proto/common/text/utf8.h"
#include "server/cluster/inspection/record_decoder.h"
#include "server/cluster/inspection/record_merge.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kSampleAgeMax = absl::Minutes(5);

struct SampleSize {
  uint64_t records = 0;
  size_t keys = 0;  // That are reported.
};
constexpr SampleSize kStreamSample{5'000, 10};
constexpr SampleSize kShardSample{200, 1};

class KeyTally {
 public:
  uint64_t records() const { return total_.records; }

  void Add(const MergedRecord& record, uint64_t records_max) {
    const ShardIndex shard = record.shard->index;
    const auto aggregate = UnpackAggregate(record.stored);
    if (!aggregate.has_value())
      return Add(shard, record.stored.partition_key, record.stored.data);
    for (const AggregateMember& member : aggregate->members) {
      if (total_.records >= records_max) break;
      Add(shard, member.partition_key, member.data);
    }
  }

  void Report(size_t keys_max, v1::SampleHotKeysResponse* response) const {
    std::vector<std::pair<Key, Count>> keys(keys_.begin(), keys_.end());
    std::sort(keys.begin(), keys.end(), [](const auto& a, const auto& b) {
      return std::tie(b.second.bytes, a.first) <
             std::tie(a.second.bytes, b.first);
    });
    keys.resize(std::min(keys.size(), keys_max));
    for (const auto& [key, count] : keys) {
      v1::HotKey& hot = *response->add_keys();
      hot.set_shard_id(ShardIdToString(key.first));
      hot.set_partition_key(ToUtf8(key.second));
      hot.set_records(count.records);
      hot.set_bytes(count.bytes);
      hot.set_shard_bytes(shard_bytes_.at(key.first));
    }
    response->set_sampled_records(response->sampled_records() + total_.records);
    response->set_sampled_bytes(response->sampled_bytes() + total_.bytes);
  }

 private:
  using Key = std::pair<ShardIndex, std::string>;
  struct Count {
    uint64_t records = 0;
    uint64_t bytes = 0;
  };

  void Add(ShardIndex shard, absl::string_view key, absl::string_view data) {
    // The keys within an aggregated record have no limit of their own.
    constexpr size_t kKeyBytesMax = 1'024;
    const uint64_t bytes = key.size() + data.size();
    for (Count* const count :
         {&total_, &keys_[{shard, std::string(key.substr(0, kKeyBytesMax))}]}) {
      ++count->records;
      count->bytes += bytes;
    }
    shard_bytes_[shard] += bytes;
  }

  absl::flat_hash_map<Key, Count> keys_;
  absl::flat_hash_map<ShardIndex, uint64_t> shard_bytes_;
  Count total_;
};

}  // namespace

absl::StatusOr<v1::SampleHotKeysResponse> CountHotKeys(
    const ShardReader& reader, const Stream& stream,
    const std::vector<const Shard*>& shards, absl::Time now,
    absl::FunctionRef<bool()> is_late) {
  const int64_t oldest_ms = absl::ToUnixMillis(now - kSampleAgeMax);
  v1::SearchCursor start;
  start.set_newest_first(true);
  start.set_start_ms(absl::ToUnixMillis(now + kSampleAgeMax));
  v1::SampleHotKeysResponse response;
  const auto sample = [&](const std::vector<const Shard*>& sampled,
                          SampleSize size) -> absl::Status {
    RecordMerge merge(&reader, &stream, sampled, start);
    KeyTally tally;
    while (!merge.done() && tally.records() < size.records) {
      if (is_late()) {
        response.set_timed_out(true);
        break;
      }
      ASSIGN_OR_RETURN(const std::optional<MergedRecord> record, merge.Step());
      if (!record.has_value()) continue;
      if (record->stored.arrival_ms < oldest_ms) break;
      tally.Add(*record, size.records);
      merge.Pop();
    }
    tally.Report(size.keys, &response);
    return absl::OkStatus();
  };
  if (shards.empty()) {
    std::vector<const Shard*> all;
    all.reserve(stream.shards.size());
    for (const Shard& shard : stream.shards) {
      if (!shard.end.has_value()) all.push_back(&shard);
    }
    RETURN_IF_ERROR(sample(all, kStreamSample));
  }
  for (const Shard* const shard : shards)
    RETURN_IF_ERROR(sample({shard}, kShardSample));
  std::stable_sort(
      response.mutable_keys()->begin(), response.mutable_keys()->end(),
      [](const auto& a, const auto& b) { return a.bytes() > b.bytes(); });
  return response;
}

}  // namespace trireme
