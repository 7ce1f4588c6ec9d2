// A replica with open shards, and stamped entries for it.
#ifndef TRIREME_TESTS_UNIT_STORAGE_SHARDS_PRODUCERS_FIXTURE_H_
#define TRIREME_TESTS_UNIT_STORAGE_SHARDS_PRODUCERS_FIXTURE_H_

#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "storage/shards/producers.h"
#include "tests/unit/storage/state/state_fixture.h"
#include "tests/unit/storage/state/test_time.h"

namespace trireme::producer_tests {

inline const ShardKey kShard = ShardOf(7, 0);

inline ProducerStamp Stamp(std::vector<uint64_t> numbers, uint64_t oldest = 1,
                           uint64_t epoch = 1, std::string producer = "p") {
  return {std::move(producer), epoch, oldest, std::move(numbers)};
}

// Records of one shard whose data are their numbers; without a stamp "plain".
struct Piece {
  std::optional<ProducerStamp> stamp;
  ShardKey shard = kShard;
};
inline Payload Records(int64_t stamp_ms, const std::vector<Piece>& pieces) {
  std::vector<std::string> batches;
  batches.reserve(pieces.size());
  std::vector<ShardBatch> encoded;
  for (const Piece& piece : pieces) {
    std::string& batch = batches.emplace_back();
    ShardBatch& one = encoded.emplace_back(ShardBatch{piece.shard, 1, {}});
    if (piece.stamp.has_value()) {
      for (const uint64_t number : piece.stamp->numbers)
        AppendRecord({"key", std::to_string(number)}, &batch);
      one.record_count = static_cast<uint32_t>(piece.stamp->numbers.size());
      one.stamped.push_back(
          {0, std::make_shared<const ProducerStamp>(*piece.stamp)});
    } else {
      AppendRecord({"key", "plain"}, &batch);
    }
    one.batch = batch;
  }
  return MakePayload(EncodeRecordsPayload(stamp_ms, encoded));
}

// A replica with one open shard: what it has of it, and how it answers.
class ProducersTest : public ::testing::Test {
 protected:
  ProducersTest() { replica_.Command(1, OpenShards(7, {0, 1, 2}), kStart); }

  AppliedBatch Put(const ProducerStamp& stamp, int64_t stamp_ms = kStart) {
    return replica_.Apply(1, Records(stamp_ms, {{stamp}})).batches.at(0);
  }
  // Where each record stands: its counter, negative for a duplicate; 0: it was
  // refused.
  std::vector<int64_t> Places(const AppliedBatch& batch) {
    std::vector<int64_t> places;
    for (const RecordFate& fate : batch.fates) {
      const auto counter = static_cast<int64_t>(fate.number.counter);
      places.push_back(!fate.status.ok() ? 0
                       : fate.duplicate  ? -counter
                                         : counter);
    }
    return places;
  }
  static int64_t At(LogIndex index, uint32_t position) {
    return static_cast<int64_t>(MakeCounter(index, position));
  }
  std::vector<std::string> Data(ShardKey shard = kShard) {
    std::vector<std::string> data;
    for (const std::string& record : replica_.ReadAll(1, shard))
      data.push_back(record.substr(record.find(':') + 1));
    return data;
  }
  size_t StoredRows(ShardKey shard = kShard) {
    const auto rows = replica_.state().ProducersOf(GroupId(1), shard);
    EXPECT_OK(rows);
    return rows.ok() ? rows->size() : 0;
  }

  Replica replica_;
};

}  // namespace trireme::producer_tests

#endif  // TRIREME_TESTS_UNIT_STORAGE_SHARDS_PRODUCERS_FIXTURE_H_
