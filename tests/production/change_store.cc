// change_store STORE_DIRECTORY GROUP alters one byte of a record in a stopped
// node's store, and leaves every checksum valid. It prints the shard's index.
#include <iostream>
#include <string>

#include "proto/common/check.h"
#include "tests/unit/storage/state/changed_store.h"

int main(int argc, char** argv) {
  CHECK(argc == 3, "usage: STORE_DIRECTORY GROUP");
  const trireme::GroupId group(static_cast<uint32_t>(std::stoul(argv[2])));
  const auto block =
      trireme::ChangeStore(argv[1], group, trireme::StoreChange::kOtherByte);
  CHECK(block.ok(), block.status().ToString());
  std::cout << block->shard.shard.value() << '\n';
}
