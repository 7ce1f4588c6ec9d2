// Producers is what a data group knows of those who put to its shards exactly
// once (docs/internals/decisions/0009): of each producer and shard its epoch
// and which of the numbers that it may still send again are written, and where.
// So a record that is sent again is written once, whichever node or leader
// takes it.
//
// A producer is active, with rows of its own and all its state in memory, or it
// is in the shard's archives (producer_archive.h) until it puts again.
//
// A value, built from rows (producer_row.h) in the order in which they came,
// and the same again from those that are left. Not thread-safe.
#ifndef TRIREME_STORAGE_SHARDS_PRODUCERS_H_
#define TRIREME_STORAGE_SHARDS_PRODUCERS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/entry_payload.h"
#include "storage/base/expiry_time.h"
#include "storage/base/ids.h"
#include "storage/shards/applied_batch.h"
#include "storage/shards/producer_archive.h"
#include "storage/shards/producer_row.h"
#include "storage/shards/written_numbers.h"

namespace trireme {

// A shard with more active producers or numbers archives some. Below format
// level 5, it evicts those that have been idle for kProducerIdleMinMs, and
// otherwise rejects what it does not know (kLimitExceeded). The limits that
// reject or evict decide how entries are applied, so they must never change.
inline constexpr size_t kShardProducersMax = 10'000;
inline constexpr size_t kShardNumbersMax = 262'144;
// No producer is forgotten sooner, not even a released one.
inline constexpr int64_t kProducerIdleMinMs = 10 * 60'000;
// A producer that is idle for longer may be forgotten.
inline constexpr int64_t kProducerIdleMaxMs = 24 * 3'600'000;
// A shard with more in its archives of one kind forgets the oldest of them
// early, because a reshard has to copy them.
inline constexpr size_t kShardArchiveBytes = 8U << 20U;
// With this much, it rejects producers that it does not know.
inline constexpr size_t kShardArchiveBytesMax = 64U << 20U;
// About so many producers are archived by one entry.
inline constexpr size_t kSweptProducersMax = 10'000;

class Producers {
 public:
  // Reads an archive from the rows that earlier changes have left.
  using ReadRow =
      absl::FunctionRef<absl::StatusOr<ProducerRow>(ShardKey, ProducerRowId)>;
  struct RowPlace {
    ShardKey shard;
    ProducerRowId id;

    friend bool operator==(const RowPlace&, const RowPlace&) = default;
  };
  struct Changes {
    // Archives, and active producers by their newest rows.
    std::vector<RowPlace> removed = {};
    // Those of a shard have ascending IDs, above all that it has.
    std::vector<PlacedProducerRow> rows = {};

    void Append(Changes more);
  };
  // Where an entry is going to stand.
  struct EntryPlace {
    LogIndex index = 0;
    int64_t stamp_ms = 0;
    uint64_t shard_created_s = 0;
  };

  // These four decide what an entry does to one shard. They fail only if an
  // archive cannot be read.

  // The batch as it is to be written, and the changes that come with it.
  struct Decision {
    AppliedBatch batch;
    Changes changes;
    bool is_full = false;  // A record was rejected with kLimitExceeded.
  };
  absl::StatusOr<Decision> Decide(const ShardBatch& batch,
                                  const EntryPlace& place, ReadRow read) const;
  absl::StatusOr<Changes> Release(ShardKey key, absl::string_view producer,
                                  uint64_t epoch, const EntryPlace& place,
                                  ReadRow read) const;
  absl::StatusOr<Changes> ImportArchives(ShardKey key,
                                         std::vector<ProducerRow> archives,
                                         LogIndex index) const;
  struct Sweep {
    ShardKey shard;
    // It archives the producers without a row from a later entry, and all
    // released ones.
    LogIndex archives_through = 0;
    int64_t forgets_idle_before_ms = 0;
    int64_t forgets_released_before_ms = 0;
    int64_t forgets_transient_before_ms = 0;

    bool Forgets(const ArchiveSummary& archive) const;
  };
  absl::StatusOr<Changes> DecideSweep(const Sweep& sweep, LogIndex index,
                                      ReadRow read) const;

  // Estimates. Like the plans, they are no part of the replicated state.
  struct Memory {
    size_t active_bytes = 0;
    size_t summary_bytes = 0;  // Of archives.
  };
  Memory memory() const;
  struct SweepRules {
    ExpiryTime now;
    // The shares of Memory that may stay. They are below 1 if it is short.
    double active_share = 1;
    double summary_share = 1;
    // A stream's resumable producers that have put since this Unix time do not
    // expire by their age. Null: all do.
    std::function<int64_t(StreamId)> kept_since_ms = nullptr;
  };
  // The sweeps that are due, as many as one entry should have.
  // It leaves out the shards whose producers are being handed over.
  std::vector<Sweep> PlanSweeps(
      const SweepRules& rules,
      absl::FunctionRef<bool(ShardKey)> is_in_handover) const;

  // After a row with `evicts_idle`, whoever has been idle for too long, by that
  // row's stamp, is forgotten. Both fail only for a malformed archive.
  absl::Status Apply(Changes changes);
  // A row that was there before, when all that are left are put together again.
  absl::Status Restore(PlacedProducerRow row);
  void Drop(ShardKey shard);
  bool Knows(ShardKey shard) const { return shards_.contains(shard); }

  // Rows that mean nothing any more, since the last call: they are to go, or
  // what is put together again from rows would not be the same.
  std::vector<RowPlace> TakeDead();

  friend bool operator==(const Producers&, const Producers&) = default;

 private:
  struct Row {
    int64_t stamp_ms = 0;
    ShardIndex shard;
    uint64_t shard_created_s = 0;
    LogIndex index = 0;
    size_t live = 0;  // Numbers that point here.
    uint64_t epoch = 0;
    bool is_of_one_epoch = false;

    SequenceNumber NumberAt(uint32_t position) const;
    friend bool operator==(const Row&, const Row&) = default;
  };
  struct Producer {
    uint64_t epoch = 0;
    uint64_t oldest_number = 0;
    absl::btree_map<ProducerRowId, Row> rows;  // Never empty.
    WrittenNumbers numbers;                    // From oldest_number on.
    bool is_released = false;
    bool is_transient = false;  // As its newest row says.

    friend bool operator==(const Producer&, const Producer&) = default;
  };
  struct Shard {
    absl::flat_hash_map<std::string, Producer> producers;
    absl::btree_map<ProducerRowId, std::string> by_newest_row;
    size_t numbers = 0;   // Of all producers.
    size_t released = 0;  // Among `producers`.
    absl::btree_map<ProducerRowId, ArchiveSummary> archives;
    size_t archive_bytes = 0;
    size_t summary_bytes = 0;

    friend bool operator==(const Shard&, const Shard&) = default;
  };
  class BatchDecider;

  const Shard* FindShard(ShardKey shard) const;
  // Null unless it is active. `shard` may be null.
  static const Producer* FindProducer(const Shard* shard,
                                      absl::string_view name);
  // Forgets what is below oldest_number, and rows that nothing points to.
  void Trim(ShardKey key, Shard& shard, Producer& producer);
  // Forgets who has been idle for too long, or is in the way.
  void Evict(ShardKey key, Shard& shard, int64_t now_ms);
  void Remove(const RowPlace& place);

  // --- producers_archiving.cc ---
  // Makes those of `producers` active that are in the shard's archives. The
  // last row of each has its epoch, and whether it is released.
  absl::StatusOr<Changes> Revive(ShardKey key,
                                 std::span<const absl::string_view> producers,
                                 const EntryPlace& place, ReadRow read) const;
  static std::vector<ProducerRow> RowsOf(const std::string& name,
                                         const Producer& producer);
  // These fill in a part of the sweep. They return about how many producers it
  // archives, and whether it forgets any.
  static size_t PlanArchiving(const Shard& shard, const SweepRules& rules,
                              Sweep* sweep);
  static bool PlanForgetting(const Shard& shard, const SweepRules& rules,
                             Sweep* sweep);
  // The time before which the idle producers of that kind are forgotten:
  // `horizon_ms`, or later if the shard is crowded.
  static int64_t ForgettingHorizonMs(const Shard& shard, ArchiveKind kind,
                                     int64_t horizon_ms,
                                     const SweepRules& rules);

  absl::flat_hash_map<ShardKey, Shard> shards_;
  std::vector<RowPlace> dead_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_PRODUCERS_H_
