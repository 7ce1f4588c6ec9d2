// StoreDisk holds the files of a simulated node's RocksDB in memory. They
// survive the node's processes. The RocksDB instance of a killed process is
// never closed, so each process gets its own mount, which is cut off with it.
//
// RocksDB's own background threads are real. That does not affect a run: the
// node waits for each flush, compactions change no contents, and ForEachFile
// waits for them.
#ifndef TRIREME_TESTS_SIM_NODE_STORE_DISK_H_
#define TRIREME_TESTS_SIM_NODE_STORE_DISK_H_

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace rocksdb {
class Env;
class FileSystem;
}  // namespace rocksdb

namespace trireme::sim {

using TakeFile =
    absl::FunctionRef<void(const std::string& name, absl::string_view content)>;

class StoreDisk {
 public:
  StoreDisk();
  ~StoreDisk();

  // Cuts the previous mount off and returns a new one.
  std::shared_ptr<rocksdb::FileSystem> Mount();
  void Unmount();
  // While it is set, the current mount fails to write tables.
  void SetFailing(bool is_failing);
  void ForEachFile(const std::string& directory, TakeFile take) const;

 private:
  class Mounted;

  const std::shared_ptr<rocksdb::Env> memory_;
  std::shared_ptr<Mounted> mounted_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_STORE_DISK_H_
