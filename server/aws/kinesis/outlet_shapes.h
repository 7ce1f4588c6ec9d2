// What the operations of queues and channels share.
#ifndef TRIREME_SERVER_AWS_KINESIS_OUTLET_SHAPES_H_
#define TRIREME_SERVER_AWS_KINESIS_OUTLET_SHAPES_H_

#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/shape.h"
#include "server/base/api/outlets.h"

namespace trireme {

// Of ListQueues and ListChannels.
Shape ListOutletsShape();
// Its views are of `in`.
ListOutletsRequest ListRequestOf(const MessageView& in);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_KINESIS_OUTLET_SHAPES_H_
