// The programs that objects of channels are written through.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_PROGRAMS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_PROGRAMS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/channels/delivery_tools.h"

namespace trireme {

// Begins with the program's path, as PipedObject takes it. Errors of both:
// NotFound, for people, when this node has no such program.
using ProgramCommand = std::vector<std::string>;

// `name`: of a file in `folder`, which whoever runs the nodes has filled.
absl::StatusOr<ProgramCommand> FindTransformer(const std::string& folder,
                                               absl::string_view name);
// The path of a DuckDB whose version is right. It blocks while that runs.
absl::StatusOr<std::string> FindParquetWriter(const DeliveryTools& tools);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_PROGRAMS_H_
