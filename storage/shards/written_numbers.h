// WrittenNumbers is which numbers of one producer a shard has written, and
// where. They nearly always come ascending and go from the lowest on, so they
// stand in an array: a tree costs an insertion and a removal for each record.
//
// A value.
#ifndef TRIREME_STORAGE_SHARDS_WRITTEN_NUMBERS_H_
#define TRIREME_STORAGE_SHARDS_WRITTEN_NUMBERS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "storage/shards/producer_row.h"
#include "storage/store/keys.h"

namespace trireme {

class WrittenNumbers {
 public:
  // Where a number's record stands: in a row of its producer.
  struct Place {
    uint64_t number = 0;
    ProducerRowId row;
    uint32_t position = 0;

    friend bool operator==(const Place&, const Place&) = default;
  };

  // Returns how many were new; a known number keeps its place.
  size_t Add(ProducerRowId row, std::span<const NumberedRecord> records);
  // Null: it is not written.
  const Place* Find(uint64_t number) const;
  // Ascending.
  std::span<const Place> Below(uint64_t number) const;
  void ForgetLowest(size_t count);

  std::span<const Place> all() const {
    return std::span(places_).subspan(forgotten_);
  }
  size_t size() const { return all().size(); }
  // 0: there is none.
  uint64_t highest() const { return size() == 0 ? 0 : places_.back().number; }

  friend bool operator==(const WrittenNumbers& a, const WrittenNumbers& b) {
    return std::ranges::equal(a.all(), b.all());
  }

 private:
  // Sorts the last `count` in among the others.
  void MergeLast(size_t count);

  std::vector<Place> places_;
  size_t forgotten_ = 0;  // At the front.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_WRITTEN_NUMBERS_H_
