// The ids that every answer of a service carries
// (docs/reference/contract.md#messages).
#ifndef TRIREME_SERVER_AWS_PROTOCOL_REQUEST_ID_H_
#define TRIREME_SERVER_AWS_PROTOCOL_REQUEST_ID_H_

#include <string>

namespace trireme {

std::string MakeRequestId();          // A random UUID.
std::string MakeExtendedRequestId();  // Of x-amz-id-2.

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_REQUEST_ID_H_
