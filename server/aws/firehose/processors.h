// Translates a ProcessingConfiguration.
#ifndef TRIREME_SERVER_AWS_FIREHOSE_PROCESSORS_H_
#define TRIREME_SERVER_AWS_FIREHOSE_PROCESSORS_H_

#include "absl/status/status.h"
#include "server/aws/protocol/message_view.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

// Errors: InvalidArgumentException, which names the processor or the parameter.
absl::Status AddProcessors(const MessageView& processing,
                           v1::FirehoseDelivery* delivery);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_PROCESSORS_H_
