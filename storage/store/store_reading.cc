// Store's iterators.
#include <rocksdb/db.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/store/block_rows.h"
#include "storage/store/rocksdb_status.h"
#include "storage/store/slices.h"
#include "storage/store/store.h"
#include "storage/store/store_writer.h"

namespace trireme {
namespace {

std::unique_ptr<BlockIterator> OpenIterator(rocksdb::DB& db,
                                            const rocksdb::ReadOptions& options,
                                            rocksdb::ColumnFamilyHandle* family,
                                            const absl::Status& completed) {
  return std::make_unique<BlockIterator>(
      completed.ok() ? db.NewIterator(options, family)
                     : rocksdb::NewErrorIterator(
                           rocksdb::Status::IOError(completed.ToString())));
}

}  // namespace

// RocksDB keeps a pointer to the bound for the iterator's whole life.
struct Store::Iterator::Bounds {
  std::string upper;
  rocksdb::Slice upper_slice;
};

Store::Iterator::Iterator(FamilyRef family, std::unique_ptr<Bounds> bounds,
                          std::unique_ptr<BlockIterator> iterator)
    : family_(std::move(family)),
      bounds_(std::move(bounds)),
      iterator_(std::move(iterator)) {}

Store::Iterator::~Iterator() = default;

void Store::Iterator::Seek(absl::string_view key) { iterator_->Seek(key); }
void Store::Iterator::SeekForPrev(absl::string_view key) {
  iterator_->SeekForPrev(key);
}
void Store::Iterator::Next() { iterator_->Next(); }
bool Store::Iterator::Valid() const { return iterator_->Valid(); }
absl::string_view Store::Iterator::key() const { return iterator_->key(); }
absl::string_view Store::Iterator::value() const { return iterator_->value(); }
absl::Status Store::Iterator::status() const {
  return ToStatus(iterator_->status());
}

absl::StatusOr<std::optional<std::string>> Store::Get(
    const Family& family, absl::string_view key) const {
  RETURN_IF_ERROR(Complete(family));
  BlockIterator rows(db_->NewIterator(rocksdb::ReadOptions(), family.handle_));
  rows.Seek(key);
  RETURN_IF_ERROR(ToStatus(rows.status()));
  if (!rows.Valid() || rows.key() != key) return std::optional<std::string>();
  return std::optional<std::string>(rows.value());
}

absl::Status Store::Complete(const Family& family,
                             const Snapshot* snapshot) const {
  return snapshot != nullptr ? snapshot->failure_ : Complete(family);
}

std::unique_ptr<Store::Iterator> Store::NewIterator(
    FamilyRef family, absl::string_view upper_bound,
    const Snapshot* snapshot) const {
  const absl::Status completed = Complete(*family, snapshot);
  return NewIterator(std::move(family), upper_bound, snapshot,
                     /*fill_cache=*/true, completed);
}

absl::Status Store::ForEachRow(
    const Key& prefix,
    absl::FunctionRef<absl::Status(absl::string_view, absl::string_view)> take)
    const {
  const auto rows = NewIterator(tables_, prefix.PrefixEnd());
  for (rows->Seek(prefix.view()); rows->Valid(); rows->Next())
    RETURN_IF_ERROR(take(rows->key(), rows->value()));
  return rows->status();
}

std::unique_ptr<Store::Iterator> Store::NewLogIterator(
    FamilyRef family, const LogPlace& log) const {
  const absl::Status completed =
      ToStatus(writer_->HandOverLog({family->handle_, log}));
  return NewIterator(std::move(family),
                     ShardBlocksKey(log.group, log.log).PrefixEnd(),
                     /*snapshot=*/nullptr, /*fill_cache=*/true, completed);
}

std::unique_ptr<Store::Iterator> Store::NewUnbufferedIterator(
    absl::string_view upper_bound) const {
  return NewIterator(tables_, upper_bound, /*snapshot=*/nullptr,
                     /*fill_cache=*/true, absl::OkStatus());
}

std::unique_ptr<Store::Iterator> Store::NewScan(
    FamilyRef family, absl::string_view upper_bound,
    const Snapshot* snapshot) const {
  const absl::Status completed = Complete(*family, snapshot);
  return NewIterator(std::move(family), upper_bound, snapshot,
                     /*fill_cache=*/false, completed);
}

std::unique_ptr<Store::Iterator> Store::NewIterator(
    FamilyRef family, absl::string_view upper_bound, const Snapshot* snapshot,
    bool fill_cache, const absl::Status& completed) const {
  auto bounds = std::make_unique<Iterator::Bounds>();
  bounds->upper = std::string(upper_bound);
  bounds->upper_slice = bounds->upper;
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bounds->upper_slice;
  options.fill_cache = fill_cache;
  if (snapshot != nullptr) options.snapshot = snapshot->snapshot_;
  auto iterator = OpenIterator(*db_, options, family->handle_, completed);
  return std::unique_ptr<Iterator>(
      new Iterator(std::move(family), std::move(bounds), std::move(iterator)));
}

std::unique_ptr<Store::Iterator> Store::NewUnflushedScan(
    FamilyRef family) const {
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  auto iterator =
      OpenIterator(*db_, options, family->handle_, Complete(*family));
  return std::unique_ptr<Iterator>(
      new Iterator(std::move(family), /*bounds=*/nullptr, std::move(iterator)));
}

}  // namespace trireme
