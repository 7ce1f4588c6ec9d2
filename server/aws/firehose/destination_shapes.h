// The fields of a delivery stream's destination. An update has the same ones,
// but none is required, and two have other names.
#ifndef TRIREME_SERVER_AWS_FIREHOSE_DESTINATION_SHAPES_H_
#define TRIREME_SERVER_AWS_FIREHOSE_DESTINATION_SHAPES_H_

#include "server/aws/protocol/shape.h"

namespace trireme {

enum class DestinationUse { kConfiguration, kUpdate };

Shape S3DestinationShape(DestinationUse use);
Shape ExtendedS3DestinationShape(DestinationUse use);
Shape HttpEndpointDestinationShape(DestinationUse use);
Shape RoleArnShape();

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_DESTINATION_SHAPES_H_
