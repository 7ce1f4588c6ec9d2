#include "storage/catalog/cell_use.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/text/quantity.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

class Counting {
 public:
  explicit Counting(const Cells& cells)
      : cells_(cells), use_(cells.all().size()) {}

  void Add(const Stream& stream) {
    for (const Shard& shard : stream.shards) {
      for (const Extent& extent : shard.earlier)
        AddClosed(stream, extent.group, extent.closed_s);
      if (shard.end.has_value()) {
        AddClosed(stream, shard.group, shard.closed_s);
      } else {
        ++Of(shard.group).open_shards;
      }
    }
    for (const Reshard& reshard : stream.reshards) {
      for (const Shard& child : reshard.children) ++Of(child.group).open_shards;
    }
    // Their logs are being dropped.
    for (const Shard& log : stream.forgotten) ++Of(log.group).closed_logs;
  }
  std::vector<CellUse> Take() { return std::move(use_); }

 private:
  CellUse& Of(GroupId group) { return use_[cells_.CellOf(group)]; }

  void AddClosed(const Stream& stream, GroupId group, uint64_t closed_s) {
    CellUse& use = Of(group);
    ++use.closed_logs;
    if (closed_s == 0) return;  // It never had a record.
    const absl::Time until =
        absl::FromUnixSeconds(static_cast<int64_t>(closed_s)) +
        stream.retention;
    use.closed_until = std::max(use.closed_until.value_or(until), until);
  }

  const Cells& cells_;
  std::vector<CellUse> use_;
};

}  // namespace

std::vector<CellUse> UseOfCells(const Catalog& catalog) {
  const Cells cells = catalog.cells();
  Counting counting(cells);
  for (const auto& stream : catalog.List("", catalog.stream_count()))
    counting.Add(*stream);
  return counting.Take();
}

absl::Status CheckUnused(const Catalog& catalog, size_t cell) {
  const CellUse use = UseOfCells(catalog)[cell];
  if (use.open_shards > 0) {
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat(
            "cell ", cell + 1, " still has ",
            Quantity(use.open_shards, "open shard"),
            "; drain the cell first to move its shards to other cells"));
  }
  if (use.closed_logs == 0) return absl::OkStatus();
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat(
          "cell ", cell + 1,
          use.closed_until.has_value()
              ? absl::StrCat(
                    " still has records, which are retained until ",
                    absl::FormatTime(absl::RFC3339_sec, *use.closed_until,
                                     absl::UTCTimeZone()))
              : " is still deleting the data of expired shards; retry in a "
                "minute"));
}

}  // namespace trireme
