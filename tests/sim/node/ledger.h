// StreamLedger is what the clients of a simulation know about one stream: every
// record that was acknowledged or read, and what each reader has received. It
// checks the readers against the records, from outside the cluster.
#ifndef TRIREME_TESTS_SIM_NODE_LEDGER_H_
#define TRIREME_TESTS_SIM_NODE_LEDGER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "storage/base/sequence_number.h"
#include "tests/sim/sim_events.h"
#include "tests/sim/sim_history.h"

namespace trireme::sim {

// A record's shard and counter.
using Place = std::pair<ShardIndex, Counter>;

struct KnownRecord {
  std::string data;
  int64_t arrival_s = 0;
  std::optional<int64_t> arrival_ms;  // Known once it has been read.
  // Both are known once it has been acknowledged. `put_at` is of the first try.
  std::optional<Micros> put_at;
  std::optional<Micros> acknowledged_at;
};

// Where a reader has asked to begin.
struct ReadStart {
  ShardIteratorType type = ShardIteratorType::kTrimHorizon;
  SequenceNumber number;  // Of kAtSequenceNumber and kAfterSequenceNumber.
  absl::Time time;        // Of kAtTimestamp.
  // Of kLatest: the position was chosen between these two moments.
  Micros asked_at = 0;
  Micros answered_at = 0;

  // The reader must receive the record.
  bool Includes(Counter counter, const KnownRecord& record) const;
  // The reader must not receive it.
  bool Excludes(Counter counter, const KnownRecord& record) const;
};

// What one reader has received.
struct Receipts {
  std::string reader;  // For messages.
  ReadStart start;
  // Set for a reader of one shard. It must receive the records in order.
  std::optional<ShardIndex> shard;
  std::set<Place> received;
  // It was told of a skip after the last record before each of these places.
  std::set<Place> told_before;
  bool is_told = false;  // The same since its last record.
  // It has been told that there is nothing more, or has read to the very end.
  bool is_complete = false;
  std::string data_prefix = {};  // Its filter leaves out the other records.
};

class StreamLedger {
 public:
  // `expired_before` gives the time before which records may have expired. All
  // pointers must outlive the ledger.
  StreamLedger(std::string name, StreamId id, History* history,
               std::function<absl::Time()> expired_before);

  const std::string& name() const { return name_; }
  StreamId id() const { return id_; }
  // Names this stream, and not a later one of the same name.
  StreamAddress address() const { return {name_, "", false, id_text_}; }
  // Once a deletion has been requested, nobody has to finish reading.
  bool is_deleted() const { return is_deleted_; }
  void MarkDeleted() { is_deleted_ = true; }
  const std::map<Place, KnownRecord>& records() const { return records_; }

  void Acknowledge(const SequenceNumber& number, const std::string& data,
                   Micros put_at, Micros now);
  // Takes over the records that `original` had acknowledged before `time`.
  void CopyFrom(const StreamLedger& original, Micros time);

  // TrimStream has succeeded.
  void AcknowledgeTrim(absl::Time before, Micros now) {
    trims_.emplace_back(now, absl::ToUnixMillis(before));
  }
  // A read that began at `time` must return no record that arrived before this.
  int64_t TrimmedBeforeMs(Micros time) const;

  // The result lives as long as the ledger.
  Receipts& AddReader(std::string reader, const ReadStart& start,
                      std::optional<ShardIndex> shard = std::nullopt);
  // Checks the record, notes it, and returns its sequence number.
  SequenceNumber Receive(Receipts& receipts, const EncodedRecord& record);
  // The same for a reader that gets only the data of records.
  void Receive(Receipts& receipts, const std::string& data);

  // The first unexpired record that the reader must get and has not got. With
  // `before`, only records that were acknowledged before then count.
  std::optional<Place> FirstMissing(
      const Receipts& receipts, std::optional<ShardIndex> shard = std::nullopt,
      std::optional<Micros> before = std::nullopt) const;
  // The reader must get the record, and has not got it.
  bool Owes(const Receipts& receipts, const Place& place,
            const KnownRecord& record) const;
  bool MayHaveExpired(const KnownRecord& record) const;
  std::string Describe(const Place& place) const;
  // At the end: no reader has passed over a record.
  void CheckReaders() const;

 private:
  KnownRecord& Note(const SequenceNumber& number, absl::string_view data);
  void Deliver(Receipts& receipts, const Place& place);
  // The reader of a shard was told of every record that it has passed over.
  void CheckSkipsAreReported(const Receipts& receipts) const;

  const std::string name_;
  const StreamId id_;
  const std::string id_text_;
  History* const history_;
  const std::function<absl::Time()> expired_before_;
  bool is_deleted_ = false;
  std::map<Place, KnownRecord> records_;
  std::map<std::string, Place, std::less<>>
      places_;  // By data, which is unique.
  std::deque<Receipts> readers_;
  std::vector<std::pair<Micros, int64_t>> trims_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_LEDGER_H_
