// Changes what a stopped node holds of its records, as a fault would that
// leaves no trace: every block is valid, but not what was committed.
#ifndef TRIREME_TESTS_UNIT_STORAGE_STATE_CHANGED_STORE_H_
#define TRIREME_TESTS_UNIT_STORAGE_STATE_CHANGED_STORE_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"
#include "storage/store/block.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"

namespace trireme {

enum class StoreChange {
  kOtherByte,   // In the data of its last record.
  kMissing,     // The block is gone.
  kAdditional,  // One more, before all others of the shard.
  kDamaged,     // No valid block any more.
};

inline std::string EncodeBlock(absl::string_view key, const BlockView& block,
                               const std::string& batch) {
  const auto header =
      MakeBlockHeader(key, block.record_count, block.arrival_ms, batch);
  return absl::StrCat(absl::string_view(header.data(), header.size()), batch);
}

// To the newest block of the group's last shard, in the store in `directory`.
// Gives the block. NotFound: the group has none.
inline absl::StatusOr<BlockId> ChangeStore(const std::string& directory,
                                           GroupId group, StoreChange change) {
  ASSIGN_OR_RETURN(const std::unique_ptr<Store> store,
                   Store::Open(directory, {}));
  Store::FamilyRef family;
  std::string key;
  std::string value;
  const Key prefix = GroupBlocksKey(group);
  for (const Store::FamilyRef& partition : store->families()) {
    const auto rows = store->NewIterator(partition, prefix.PrefixEnd());
    rows->SeekForPrev(prefix.PrefixEnd());
    if (!rows->Valid() || !DecodeBlockKey(rows->key())) continue;
    if (rows->key() <= key) continue;
    family = partition;
    key = std::string(rows->key());
    value = std::string(rows->value());
  }
  if (family == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("no blocks of group ", group.value(), " in ", directory));
  }
  std::string expanded;
  ASSIGN_OR_RETURN(const BlockView block,
                   ReadStoredBlock(key, value, &expanded));
  std::string batch(block.batch);
  Store::Batch edit;
  // Each block gets a row of its own, so that the others of a joined row stay.
  const auto log = store->NewLogIterator(family, {group, block.id.shard});
  for (log->Seek(ShardBlocksKey(group, block.id.shard).view()); log->Valid();
       log->Next())
    edit.Put(*family, log->key(), log->value());
  switch (change) {
    case StoreChange::kOtherByte:
      batch.back() = static_cast<char>(batch.back() ^ 1);
      edit.Put(*family, key, EncodeBlock(key, block, batch));
      break;
    case StoreChange::kMissing:
      edit.Delete(*family, key);
      break;
    case StoreChange::kAdditional: {
      const Key first = BlockKey({group, block.id.shard, MakeCounter(1, 0)});
      edit.Put(*family, first.view(), EncodeBlock(first.view(), block, batch));
      break;
    }
    case StoreChange::kDamaged:
      value.back() = static_cast<char>(value.back() ^ 1);
      edit.Put(*family, key, value);
      break;
  }
  RETURN_IF_ERROR(store->Write(&edit));
  RETURN_IF_ERROR(store->Flush());
  return block.id;
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_STORAGE_STATE_CHANGED_STORE_H_
