// The holes of a run: records that it lacks because the tier had lost them
// (docs/internals/storage-format.md#holes).
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_HOLES_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_HOLES_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/backup/backup_index.h"
#include "storage/catalog/catalog.h"

namespace trireme {

using StreamsById = std::map<StreamId, std::shared_ptr<const Stream>>;

// One line for each hole in these streams, unless it was trimmed or has
// expired by `now`.
std::vector<std::string> DescribeHoles(const BackupRun& run,
                                       const StreamsById& streams,
                                       const ExpiryTime& now);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_HOLES_H_
