#include "server/streams/consuming/record_selector.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "proto/common/records/aggregated_record.h"
#include "proto/common/records/compressed_record.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/text/utf8.h"
#include "server/streams/consuming/consume_scope.h"
#include "server/streams/consuming/position_text.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr int kFilterKeysMax = 1'000;
// For the sequence number, the arrival time and the framing of a user record.
constexpr uint64_t kUserRecordOverheadBytes = 80;
// One job decompresses no more, so that other calls get their turn.
constexpr uint64_t kScannedBytesMax = 16U << 20U;
// A large aggregate is unpacked again for each batch, but at most this often.
constexpr uint64_t kBatchesPerAggregateMax = 32;

absl::Status CheckFilterCount(absl::string_view what, int count, int limit) {
  if (count <= limit) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the filter has ", count, " ", what,
                                "; the limit is ", limit));
}

bool HasHeader(absl::string_view encoded, const v1::RecordHeader& wanted) {
  for (HeaderView header; TakeHeader(&encoded, &header);) {
    if (header.name == wanted.name() && header.value == wanted.value())
      return true;
  }
  return false;
}

// Its producer has put it again into the right shard.
bool WasResent(const AggregateMember& member, const HashKeyRange& range) {
  if (member.explicit_hash_key.empty())
    return !range.Contains(HashPartitionKey(member.partition_key));
  const std::optional<HashKey> key =
      ParseDecimalHashKey(member.explicit_hash_key);
  return key.has_value() && !range.Contains(*key);
}

}  // namespace

// One call of Select.
class RecordSelector::Pass {
 public:
  Pass(const RecordSelector& selector, const SelectedShard& shard,
       size_t bytes_max)
      : selector_(selector), shard_(shard), bytes_max_(bytes_max) {}

  Selection Run(const RecordRun& run) && {
    for (const EncodedSpan& span : run.spans) {
      Counter counter = span.next - span.record_count;
      for (absl::string_view rest = span.bytes; !rest.empty(); ++counter) {
        stored_ = TakeRecord(&rest);
        whole_ = PositionAfter(counter, span.arrival_ms);
        if (!IsBefore(shard_.done, whole_)) continue;
        AddStored();
        if (IsFull() && !selection_.stopped_after && counter + 1 < run.next)
          selection_.stopped_after = whole_;
        if (selection_.stopped_after) return std::move(selection_);
      }
    }
    return std::move(selection_);
  }

 private:
  bool IsFull() const {
    return selection_.bytes >= bytes_max_ || scanned_ >= kScannedBytesMax;
  }
  LeasePosition PositionOf(uint64_t sub_sequence) const {
    return PositionAfter(whole_.counter, stored_.arrival_ms, sub_sequence);
  }
  bool IsSkipped(uint64_t sub_sequence) const {
    return std::ranges::any_of(shard_.skips, [&](const LeasePosition& skip) {
      return skip.counter == whole_.counter &&
             (skip.sub_sequence == sub_sequence ||
              skip.sub_sequence == kWholeRecordSubSequence);
    });
  }

  void AddStored() {
    const v1::ConsumeOpen& open = *selector_.open_;
    absl::string_view data = stored_.data;
    const bool may_be_packed = MayBeCompressed(data) || MayBeAggregated(data);
    if (!may_be_packed) return AddWhole(data, 0);
    // Some of its user records may be left.
    if (open.raw()) return AddWhole(data, kWholeRecordSubSequence);
    absl::StatusOr<std::string> plain = absl::UnknownError("");
    if (open.decompress_all() || IsProducerFrame(stored_.partition_key, data))
      plain = DecompressRecord(std::string(data));
    // A record that expands too much is delivered as it is stored.
    if (plain.ok()) data = *plain;
    scanned_ += data.size();
    std::optional<std::vector<AggregateMember>> members = ReadAggregate(data);
    if (!members.has_value()) return AddWhole(data, 0);
    AddMembers(*members,
               std::max(bytes_max_, data.size() / kBatchesPerAggregateMax));
  }

  void AddWhole(absl::string_view data, uint64_t last_sub_sequence) {
    if (!IsBefore(shard_.done, PositionOf(last_sub_sequence))) return;
    Add(stored_.partition_key, data, 0, IsSkipped(last_sub_sequence));
  }

  void AddMembers(const std::vector<AggregateMember>& members,
                  uint64_t bytes_max) {
    const bool checks_range =
        shard_.range.has_value() &&
        IsAggregatedByShard(stored_.partition_key, members);
    for (size_t i = 0; i < members.size(); ++i) {
      const AggregateMember& member = members[i];
      if (!IsBefore(shard_.done, PositionOf(i)) ||
          (checks_range && WasResent(member, *shard_.range)))
        continue;
      v1::UnpackedRecord* const added =
          Add(member.partition_key, member.data, i, IsSkipped(i));
      if (added == nullptr) continue;
      added->set_sub_sequence_number(i);
      added->set_explicit_hash_key(member.explicit_hash_key);
      if (selection_.bytes < bytes_max || i + 1 == members.size()) continue;
      selection_.stopped_after = PositionOf(i);
      return;
    }
  }

  // Returns null if it leaves the record out.
  v1::UnpackedRecord* Add(absl::string_view key, absl::string_view data,
                          uint64_t sub_sequence, bool is_skipped) {
    v1::ConsumeBatch& batch = selection_.batch;
    const FilteredRecord record{key, stored_.sequence_number, sub_sequence,
                                absl::FromUnixMillis(stored_.arrival_ms), data};
    if (is_skipped || !selector_.Matches(record, stored_)) {
      batch.set_filtered_count(batch.filtered_count() + 1);
      return nullptr;
    }
    v1::UnpackedRecord* const added = batch.add_user_records();
    added->set_sequence_number(std::string(stored_.sequence_number));
    SetTime(record.arrival, added->mutable_approximate_arrival_timestamp());
    // The keys inside an aggregate were not checked when it was put.
    added->set_partition_key(ToUtf8(key));
    added->set_data(std::string(data));
    if (!stored_.header_fields.empty())
      DecodeHeaders(stored_.Headers(), added->mutable_headers());
    const uint64_t content =
        key.size() + data.size() + stored_.header_fields.size();
    selection_.content_bytes += content;
    selection_.bytes += kUserRecordOverheadBytes + content;
    return added;
  }

  const RecordSelector& selector_;
  const SelectedShard& shard_;
  const uint64_t bytes_max_;
  Selection selection_;
  uint64_t scanned_ = 0;
  EncodedRecord stored_;
  LeasePosition whole_;  // After `stored_`.
};

absl::StatusOr<RecordSelector> RecordSelector::For(
    const v1::ConsumeOpen* open) {
  const v1::RecordFilter& filter = open->filter();
  RETURN_IF_ERROR(
      CheckFilterCount("keys", filter.partition_keys_size(), kFilterKeysMax));
  RETURN_IF_ERROR(CheckFilterCount("headers", filter.headers_size(),
                                   static_cast<int>(kRecordHeadersMax)));
  const std::vector<std::string> texts(filter.patterns().begin(),
                                       filter.patterns().end());
  absl::StatusOr<EventFilter> patterns = EventFilter::Parse(texts);
  if (patterns.ok()) return RecordSelector(open, *std::move(patterns));
  return MakeError(ErrorReason::kInvalidArgument, patterns.status().message());
}

RecordSelector::RecordSelector(const v1::ConsumeOpen* open,
                               EventFilter patterns)
    : open_(open),
      patterns_(std::move(patterns)),
      keys_(open->filter().partition_keys().begin(),
            open->filter().partition_keys().end()),
      has_filter_(open->filter().ByteSizeLong() > 0) {}

Selection RecordSelector::Select(const RecordRun& run,
                                 const SelectedShard& shard,
                                 size_t bytes_max) const {
  return Pass(*this, shard, bytes_max).Run(run);
}

bool RecordSelector::Matches(const FilteredRecord& record,
                             const EncodedRecord& stored) const {
  if (!keys_.empty() && !keys_.contains(record.partition_key)) return false;
  const auto& wanted = open_->filter().headers();
  if (!wanted.empty()) {
    const std::string headers = stored.Headers();
    const auto is_present = [&headers](const v1::RecordHeader& header) {
      return HasHeader(headers, header);
    };
    if (!std::all_of(wanted.begin(), wanted.end(), is_present)) return false;
  }
  return patterns_.Matches(record);
}

}  // namespace trireme
