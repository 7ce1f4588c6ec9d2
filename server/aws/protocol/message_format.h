// The two encodings of a message: AWS JSON 1.1 and AWS CBOR 1.1
// (docs/reference/contract.md#messages). Both have the same members; they
// differ in how bytes and times are written.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_MESSAGE_FORMAT_H_
#define TRIREME_SERVER_AWS_PROTOCOL_MESSAGE_FORMAT_H_

namespace trireme {

enum class MessageFormat {
  kJson,  // Bytes are base64, times are seconds with a fraction.
  kCbor,  // Bytes are bytes, times are tagged integers of milliseconds.
};

inline constexpr double kMillisPerSecond = 1000;

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_MESSAGE_FORMAT_H_
