// How long the Kinesis front end waits for the Broker.
#ifndef TRIREME_SERVER_AWS_KINESIS_CALL_TIMEOUT_H_
#define TRIREME_SERVER_AWS_KINESIS_CALL_TIMEOUT_H_

#include "absl/time/time.h"

namespace trireme {

// Shorter than the timeouts of clients: the KPL waits 6 seconds.
inline constexpr absl::Duration kKinesisCallTimeout = absl::Seconds(5);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_KINESIS_CALL_TIMEOUT_H_
