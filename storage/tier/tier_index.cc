#include "storage/tier/tier_index.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "storage/base/fixed_ints.h"
#include "storage/base/status_macros.h"
#include "storage/tier/tier_object_writer.h"
#include "trireme/internal/tier_rows.pb.h"

namespace trireme {
namespace {

// Puts wait while they are removed.
constexpr size_t kRemovedRangesMax = 16'384;
// A search in a row decodes fewer frames of other logs than this.
constexpr size_t kFramesPerMark = 16;

struct FoundRange {
  Counter until = 0;
  TierRangeRow row;
};

// The log's first range that ends at `until` or later. `rows` ends with the
// log's ranges.
absl::StatusOr<std::optional<FoundRange>> SeekRange(Store::Iterator& rows,
                                                    const LogPlace& place,
                                                    Counter until) {
  rows.Seek(TierRangeKey({place, until}).view());
  RETURN_IF_ERROR(rows.status());
  if (!rows.Valid()) return std::nullopt;
  const std::optional<TierRangeId> id = DecodeTierRangeKey(rows.key());
  if (!id) return absl::DataLossError("malformed key of a range in the tier");
  ASSIGN_OR_RETURN(const TierRangeRow row, TierRangeRow::Decode(rows.value()));
  return FoundRange{id->until, row};
}

// Arrival times never decrease along a log, so this bisects its counters.
absl::StatusOr<std::optional<FoundRange>> SeekUnexpiredRange(
    Store::Iterator& rows, const TierSpan& span) {
  Counter low = span.from + 1;
  Counter high = span.until;
  // Usually the first range is the one.
  for (Counter next = low; low < high; next = low + (high - low) / 2) {
    ASSIGN_OR_RETURN(const auto range, SeekRange(rows, span.place, next));
    if (range.has_value() && range->row.last_ms < span.horizon_ms) {
      low = range->until + 1;
    } else {
      high = next;
    }
  }
  return SeekRange(rows, span.place, low);
}

// Whether the object has a row, at which `rows` then stands.
absl::StatusOr<bool> SeekObject(Store::Iterator& rows, const TierObjectId& id) {
  const Key key = TierObjectKey(id);
  rows.Seek(key.view());
  RETURN_IF_ERROR(rows.status());
  return rows.Valid() && rows.key() == key.view();
}

}  // namespace

absl::StatusOr<TierRangeRow> TierRangeRow::Decode(absl::string_view row) {
  TierRangeRow decoded;
  ByteCursor cursor(row);
  if (cursor.TakeLittle(&decoded.last_ms) &&
      cursor.TakeLittle(&decoded.end_ms) && cursor.TakeLittle(&decoded.nonce))
    return decoded;
  return absl::DataLossError("malformed row of a range in the tier");
}

std::string TierRangeRow::Encode() const {
  std::string row;
  AppendLittle(last_ms, &row);
  AppendLittle(end_ms, &row);
  AppendLittle(nonce, &row);
  return row;
}

absl::Status TierIndex::Load() {
  const Key prefix(KeyKind::kTierTotals);
  const auto rows = store_->NewUnbufferedIterator(prefix.PrefixEnd());
  absl::MutexLock lock(&mu_);
  for (rows->Seek(prefix.view()); rows->Valid(); rows->Next()) {
    const std::optional<StreamPlace> place = DecodeTierTotalsKey(rows->key());
    v1::TierTotalsRow row;
    if (!place || !row.ParseFromString(std::string(rows->value())))
      return absl::DataLossError("malformed row of the tier's totals");
    totals_[*place] = {
        row.objects(),
        row.bytes(),
        row.stored_bytes(),
        row.first_end_ms(),
        row.complete_ms(),
        row.span_ms_max() == 0 ? kTierSliceMsMax : row.span_ms_max()};
  }
  return rows->status();
}

// --- the writer ---

void TierIndex::PutTotals(const StreamPlace& place, const TierTotals& totals,
                          Store::Batch* batch) {
  const Key key = TierTotalsKey(place);
  absl::MutexLock lock(&mu_);
  if (totals.objects == 0) {
    totals_.erase(place);
    return batch->Delete(*store_->tables(), key.view());
  }
  totals_[place] = totals;
  v1::TierTotalsRow row;
  row.set_objects(totals.objects);
  row.set_bytes(totals.bytes);
  row.set_stored_bytes(totals.stored_bytes);
  row.set_first_end_ms(totals.first_end_ms);
  row.set_complete_ms(totals.complete_ms);
  row.set_span_ms_max(totals.span_ms_max);
  batch->Put(*store_->tables(), key.view(), row.SerializeAsString());
}

absl::Status TierIndex::Add(const TierObject& object, Store::Batch* batch) {
  const TierObjectId& id = object.id;
  ASSIGN_OR_RETURN(const std::optional<TierObject> known, Find(id));
  if (known.has_value()) return absl::OkStatus();
  batch->Put(*store_->tables(), TierObjectKey(id).view(), object.Encode());
  for (const TierRange& range : object.ranges) {
    batch->Put(*store_->tables(),
               TierRangeKey({object.PlaceOf(range), range.until()}).view(),
               TierRangeRow{range.last_ms(), id.end_ms, id.nonce}.Encode());
  }
  TierTotals totals =
      TotalsOf(id.place).value_or(TierTotals{.first_end_ms = id.end_ms});
  ++totals.objects;
  totals.bytes += object.bytes;
  totals.stored_bytes += object.stored_bytes();
  totals.first_end_ms = std::min(totals.first_end_ms, id.end_ms);
  totals.span_ms_max =
      std::max(totals.span_ms_max, id.end_ms - object.AsOneStep().first_ms);
  if (object.ends_slice)
    totals.complete_ms = std::max(totals.complete_ms, id.end_ms);
  PutTotals(id.place, totals, batch);
  return absl::OkStatus();
}

absl::Status TierIndex::RemoveDead(const LogHorizons& horizons,
                                   Store::Batch* batch) {
  size_t ranges = 0;
  for (const auto& [place, before] : totals()) {
    const int64_t horizon_ms = horizons.OfStream(place);
    if (before.first_end_ms > horizon_ms) continue;
    if (ranges >= kRemovedRangesMax) break;
    TierTotals left = before;
    bool has_more = false;
    const auto remove = [&](const TierObject& object) {
      left.first_end_ms = object.id.end_ms;
      has_more = object.id.end_ms > horizon_ms || ranges >= kRemovedRangesMax;
      if (has_more) return false;
      batch->Delete(*store_->tables(), TierObjectKey(object.id).view());
      for (const TierRange& range : object.ranges) {
        batch->Delete(
            *store_->tables(),
            TierRangeKey({object.PlaceOf(range), range.until()}).view());
      }
      ranges += object.ranges.size();
      --left.objects;
      left.bytes -= object.bytes;
      left.stored_bytes -= object.stored_bytes();
      return true;
    };
    RETURN_IF_ERROR(ForEach(place, before.first_end_ms, remove));
    PutTotals(place, has_more ? left : TierTotals(), batch);
    absl::MutexLock lock(&mu_);
    shrunk_.insert(place);
  }
  return absl::OkStatus();
}

// --- readers ---

bool TierIndex::HasDead(const LogHorizons& horizons) const {
  absl::MutexLock lock(&mu_);
  return std::ranges::any_of(totals_, [&](const auto& one) {
    return one.second.first_end_ms <= horizons.OfStream(one.first);
  });
}

std::set<StreamPlace> TierIndex::TakeShrunkStreams() {
  absl::MutexLock lock(&mu_);
  return std::exchange(shrunk_, {});
}

absl::StatusOr<std::vector<PlacedFrame>> TierIndex::FramesOf(
    const TierSpan& span, size_t count_max) const {
  std::vector<PlacedFrame> frames;
  RETURN_IF_ERROR(store_->NoteRead(AddFrames(span, count_max, &frames)));
  return frames;
}

absl::Status TierIndex::AddFrames(const TierSpan& span, size_t count_max,
                                  std::vector<PlacedFrame>* frames) const {
  if (span.from >= span.until) return absl::OkStatus();
  // Objects sort before ranges, so this sees both as they were at one moment.
  const auto rows = store_->NewUnbufferedIterator(
      TierRangeKey({span.place, span.until}).PrefixEnd());
  ASSIGN_OR_RETURN(auto found, SeekUnexpiredRange(*rows, span));
  while (found.has_value()) {
    const TierObjectId id{{span.place.group, span.place.log.stream},
                          found->row.end_ms,
                          found->row.nonce};
    ASSIGN_OR_RETURN(const bool has_row, SeekObject(*rows, id));
    if (!has_row)
      return absl::DataLossError("a range in the tier has no object");
    RETURN_IF_ERROR(AddFramesOfRow(id, rows->value(), span, count_max, frames));
    if (frames->size() >= count_max || found->until >= span.until) break;
    ASSIGN_OR_RETURN(found, SeekRange(*rows, span.place, found->until + 1));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const TierIndex::RowOutline>>
TierIndex::OutlineOf(const TierObjectId& id, absl::string_view row) const {
  if (auto known = outlines_.Find(id)) return known;
  const auto outline = std::make_shared<RowOutline>();
  std::vector<TierRowMark>& marks = outline->marks;
  size_t frame_count = 0;  // Since the last mark.
  const auto add = [&](const TierRowMark& mark, const TierRange& range) {
    ++decoded_range_count_;
    if (marks.empty()) outline->name = {id, range.log, range.from()};
    if (marks.empty() || frame_count >= kFramesPerMark) {
      marks.push_back(mark);
      frame_count = 0;
    }
    frame_count += range.frames.size();
    return true;
  };
  RETURN_IF_ERROR(ForEachRangeInRow(row, id.end_ms, {}, add));
  marks.shrink_to_fit();
  outlines_.Put(id, outline, marks.size() * sizeof(TierRowMark));
  return std::shared_ptr<const RowOutline>(outline);
}

absl::Status TierIndex::AddFramesOfRow(const TierObjectId& id,
                                       absl::string_view row,
                                       const TierSpan& span, size_t count_max,
                                       std::vector<PlacedFrame>* frames) const {
  ASSIGN_OR_RETURN(const auto outline, OutlineOf(id, row));
  const ShardIndex log = span.place.log.shard;
  bool is_found = false;
  const auto add = [&](const TierRowMark& /*mark*/, const TierRange& range) {
    ++decoded_range_count_;
    if (range.log != log) return range.log < log;
    is_found = true;
    for (const TierFrame& frame : range.frames) {
      if (frame.until <= span.from || frame.last_ms < span.horizon_ms) continue;
      frames->push_back({outline->name, log, frame});
      if (frames->size() >= count_max) break;
    }
    return false;
  };
  const auto after =
      std::ranges::upper_bound(outline->marks, log, {}, &TierRowMark::log);
  if (after != outline->marks.begin())
    RETURN_IF_ERROR(ForEachRangeInRow(row, id.end_ms, *std::prev(after), add));
  if (is_found) return absl::OkStatus();
  return absl::DataLossError("a range in the tier is not in its object");
}

absl::StatusOr<TierObject> TierIndex::Decode(GroupId group,
                                             absl::string_view row) const {
  absl::StatusOr<TierObject> object = TierObject::Decode(group, row);
  if (object.ok()) decoded_range_count_ += object->ranges.size();
  return object;
}

absl::StatusOr<std::optional<TierObject>> TierIndex::Find(
    const TierObjectId& id) const {
  const auto rows =
      store_->NewUnbufferedIterator(TierObjectKey(id).PrefixEnd());
  const absl::StatusOr<bool> has_row = SeekObject(*rows, id);
  RETURN_IF_ERROR(store_->NoteRead(has_row.status()));
  if (!*has_row) return std::nullopt;
  absl::StatusOr<TierObject> object = Decode(id.place.group, rows->value());
  RETURN_IF_ERROR(store_->NoteRead(object.status()));
  return std::optional<TierObject>(*std::move(object));
}

absl::Status TierIndex::ForEach(
    const StreamPlace& place, int64_t from_ms,
    absl::FunctionRef<bool(const TierObject&)> take) const {
  const auto rows =
      store_->NewUnbufferedIterator(StreamObjectsKey(place).PrefixEnd());
  for (rows->Seek(TierObjectKey({place, from_ms}).view()); rows->Valid();
       rows->Next()) {
    const auto object = Decode(place.group, rows->value());
    RETURN_IF_ERROR(store_->NoteRead(object.status()));
    if (!take(*object)) break;
  }
  return store_->NoteRead(rows->status());
}

absl::StatusOr<std::vector<TierObjectId>> TierIndex::List(
    const StreamPlace& place) const {
  std::vector<TierObjectId> ids;
  const auto rows =
      store_->NewUnbufferedIterator(StreamObjectsKey(place).PrefixEnd());
  for (rows->Seek(StreamObjectsKey(place).view()); rows->Valid();
       rows->Next()) {
    const std::optional<TierObjectId> id = DecodeTierObjectKey(rows->key());
    if (!id) return absl::DataLossError("malformed key of a tier's object");
    ids.push_back(*id);
  }
  RETURN_IF_ERROR(store_->NoteRead(rows->status()));
  return ids;
}

absl::StatusOr<bool> TierIndex::IsSuperseded(const TierObjectName& name) const {
  const StreamPlace& place = name.id.place;
  ASSIGN_OR_RETURN(const std::vector<PlacedFrame> frames,
                   FramesOf({{place.group, {place.stream, name.log}},
                             name.from,
                             std::numeric_limits<Counter>::max()},
                            1));
  return !frames.empty() && frames.front().frame.from <= name.from &&
         frames.front().object.id != name.id;
}

std::map<StreamPlace, TierTotals> TierIndex::totals() const {
  absl::MutexLock lock(&mu_);
  return totals_;
}

std::optional<TierTotals> TierIndex::TotalsOf(const StreamPlace& place) const {
  absl::MutexLock lock(&mu_);
  const auto found = totals_.find(place);
  if (found == totals_.end()) return std::nullopt;
  return found->second;
}

// Few objects have expired, or belong to an unfinished slice, so it subtracts
// those.
absl::StatusOr<TierBytes> TierIndex::BytesSince(const StreamPlace& place,
                                                const TierTotals& totals,
                                                int64_t horizon_ms) const {
  TierBytes found;
  if (totals.complete_ms <= horizon_ms) return found;
  uint64_t seen_bytes = 0;
  // Slices can overlap, because a restore brings old records log by log.
  const int64_t until_ms =
      std::min(totals.complete_ms, horizon_ms + totals.span_ms_max);
  const auto count = [&](const TierObject& object) {
    if (object.id.end_ms > until_ms) return false;
    seen_bytes += object.bytes;
    const SizeBounds whole = object.AsOneStep().Since(horizon_ms);
    if (whole.min == whole.max) {
      found.counted += whole;
    } else if (object.steps.empty()) {
      found.uncounted.push_back({object.id, object.bytes});
    } else {
      found.counted += BytesOfStepsSince(object.steps, horizon_ms);
    }
    return true;
  };
  if (totals.first_end_ms <= until_ms)
    RETURN_IF_ERROR(ForEach(place, totals.first_end_ms, count));
  RETURN_IF_ERROR(
      ForEach(place, totals.complete_ms + 1, [&](const TierObject& object) {
        seen_bytes += object.bytes;
        return true;
      }));
  const std::optional<TierTotals> now = TotalsOf(place);
  if (!now || now->bytes != totals.bytes || now->objects != totals.objects)
    return absl::AbortedError("the stream's objects in the tier have changed");
  const uint64_t rest = totals.bytes - std::min(totals.bytes, seen_bytes);
  found.counted += {rest, rest};
  return found;
}

}  // namespace trireme
