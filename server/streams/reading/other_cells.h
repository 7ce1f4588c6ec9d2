// Whom a node asks about cells that it is not of.
#ifndef TRIREME_SERVER_STREAMS_READING_OTHER_CELLS_H_
#define TRIREME_SERVER_STREAMS_READING_OTHER_CELLS_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "replication/replicas.h"
#include "storage/catalog/cells.h"

namespace trireme {

// A group of each: whoever has it has all of its cell's.
inline std::vector<GroupId> GroupsOfOtherCells(const Cells& cells,
                                               const Replicas& replicas) {
  std::vector<GroupId> groups;
  for (size_t cell = 0; cell < cells.all().size(); ++cell) {
    const std::optional<GroupId> group = cells.AnyGroupOf(cell);
    if (group && !replicas.HasGroup(*group)) groups.push_back(*group);
  }
  return groups;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_OTHER_CELLS_H_
