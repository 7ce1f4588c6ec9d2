// NodeDisk measures what a node takes of its disk, and what it may still take.
//
// Thread-safe. The Node owns everything that it points to.
#ifndef TRIREME_SERVER_DAEMON_NODE_DISK_H_
#define TRIREME_SERVER_DAEMON_NODE_DISK_H_

#include <algorithm>
#include <string>

#include "storage/base/folder_limit.h"
#include "storage/base/status_macros.h"
#include "storage/log/segment_log.h"
#include "storage/store/store.h"

namespace trireme {

struct NodeDisk {
  absl::StatusOr<FolderLimit::Room> Look() const {
    ASSIGN_OR_RETURN(const uint64_t free, files->FreeBytes(directory));
    if (limit == nullptr)
      return FolderLimit::Room{store->bytes_on_disk() + log->live_bytes(),
                               free};
    const FolderLimit::Room room = limit->Look();
    return FolderLimit::Room{room.used, std::min(room.free, free)};
  }

  FileSystem* files = nullptr;
  std::string directory;
  FolderLimit* limit = nullptr;  // Null: none.
  const Store* store = nullptr;
  const SegmentLog* log = nullptr;
};

inline std::string StorePath(const std::string& data_directory) {
  return data_directory + "/store";
}

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_NODE_DISK_H_
