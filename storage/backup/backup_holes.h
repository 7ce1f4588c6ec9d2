// The holes of a run: records that it lacks because the tier had lost them
// (docs/internals/storage-format.md#holes).
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_HOLES_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_HOLES_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "storage/backup/backup_chunks.h"
#include "storage/backup/backup_index.h"
#include "storage/catalog/catalog.h"

namespace trireme {

using StreamsById = std::map<StreamId, std::shared_ptr<const Stream>>;

// One line for each hole in these streams, unless it had expired or was
// trimmed.
std::vector<std::string> DescribeHoles(const BackupRun& run,
                                       const StreamsById& streams);

// Gives the group's holes in these streams to a restore, after the group's last
// chunk. No block's link can tell readers of a hole at the end of a log.
absl::Status SendHoles(const BackupRun& run, const StreamsById& streams,
                       GroupId group, TakeChunk take);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_HOLES_H_
