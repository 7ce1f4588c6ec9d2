#include "storage/store/held_rows.h"

#include <algorithm>
#include <utility>

namespace trireme {

bool HeldRows::Takes(absl::string_view key) {
  const auto kind = static_cast<KeyKind>(key.front());
  return kind == KeyKind::kGroup || kind == KeyKind::kShardState ||
         kind == KeyKind::kProducer;
}

void HeldRows::Add(Change change) {
  const auto [at, is_first] = rows_.try_emplace(change.key);
  Row& row = at->second;
  if (is_first) row.is_new = change.is_new;
  if (row.value.has_value()) bytes_ -= row.value->size();
  row.value = std::move(change.value);
  if (row.value.has_value()) {
    bytes_ += row.value->size();
  } else if (row.is_new) {
    rows_.erase(at);
  }
}

void HeldRows::Forget(const Key& key) {
  const auto row = rows_.extract(key);
  if (!row.empty() && row.mapped().value.has_value())
    bytes_ -= row.mapped().value->size();
}

std::vector<HeldRows::Change> HeldRows::TakeAll() {
  std::vector<Change> changes;
  changes.reserve(rows_.size());
  for (auto& [key, row] : rows_) {
    changes.push_back({key, std::move(row.value), row.is_new});
  }
  rows_.clear();
  bytes_ = 0;
  std::sort(changes.begin(), changes.end(),
            [](const Change& a, const Change& b) {
              return a.key.view() < b.key.view();
            });
  return changes;
}

}  // namespace trireme
