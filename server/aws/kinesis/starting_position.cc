#include "server/aws/kinesis/starting_position.h"

#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/api/type_names.h"

namespace trireme {

Shape IteratorTypeShape() {
  return String().Required().OneOf(kShardIteratorTypes);
}

StartingPosition PositionOf(absl::string_view type,
                            absl::string_view sequence_number,
                            std::optional<absl::Time> timestamp) {
  // The KCL resumes at its checkpoint, which may be inside an aggregate.
  StartingPosition position{ShardIteratorTypeNamed(type), sequence_number,
                            std::nullopt, /*is_checkpoint=*/true};
  if (position.type == ShardIteratorType::kAtTimestamp) {
    position.timestamp = timestamp;
  }
  return position;
}

}  // namespace trireme
