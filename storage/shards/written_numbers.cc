#include "storage/shards/written_numbers.h"

namespace trireme {

size_t WrittenNumbers::Add(ProducerRowId row,
                           std::span<const NumberedRecord> records) {
  const size_t before = size();
  uint64_t last = highest();
  bool ascends = true;
  for (const NumberedRecord& record : records) {
    ascends &= record.number > last;
    last = record.number;
    places_.push_back({record.number, row, record.position});
  }
  if (!ascends) MergeLast(records.size());
  return size() - before;
}

void WrittenNumbers::MergeLast(size_t count) {
  const auto is_lower = [](const Place& a, const Place& b) {
    return a.number < b.number;
  };
  const auto is_same = [](const Place& a, const Place& b) {
    return a.number == b.number;
  };
  // All of it is stable: of equal numbers the one that came first stays.
  const auto added = places_.end() - count;
  std::stable_sort(added, places_.end(), is_lower);
  const auto first =
      std::lower_bound(places_.begin() + forgotten_, added, *added, is_lower);
  std::inplace_merge(first, added, places_.end(), is_lower);
  places_.erase(std::unique(first, places_.end(), is_same), places_.end());
}

const WrittenNumbers::Place* WrittenNumbers::Find(uint64_t number) const {
  if (size() == 0 || number > highest()) return nullptr;
  const Place& next = all()[Below(number).size()];
  return next.number == number ? &next : nullptr;
}

std::span<const WrittenNumbers::Place> WrittenNumbers::Below(
    uint64_t number) const {
  const std::span<const Place> places = all();
  return {places.begin(),
          std::ranges::lower_bound(places, number, {}, &Place::number)};
}

void WrittenNumbers::ForgetLowest(size_t count) {
  forgotten_ += count;
  if (forgotten_ < size()) return;
  places_.erase(places_.begin(), places_.begin() + forgotten_);
  forgotten_ = 0;
  // Memory follows what is known, which a shard bounds.
  if (places_.capacity() > 8 * places_.size()) places_.shrink_to_fit();
}

}  // namespace trireme
