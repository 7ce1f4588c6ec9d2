// The encryption of a direct-put delivery stream is that of its stream. These
// translate between Firehose's key types and the stream's key ID.
#ifndef TRIREME_SERVER_AWS_FIREHOSE_STREAM_ENCRYPTION_SETTINGS_H_
#define TRIREME_SERVER_AWS_FIREHOSE_STREAM_ENCRYPTION_SETTINGS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/message_writer.h"
#include "server/aws/protocol/shape.h"

namespace trireme {

Shape EncryptionInputShape();
// Without an input, it is the default key. Errors: InvalidArgumentException.
absl::StatusOr<std::string> KeyIdOf(const std::optional<MessageView>& input);
// Writes a DeliveryStreamEncryptionConfiguration. An empty ID means none.
void WriteEncryption(absl::string_view key_id, bool is_changing,
                     MessageWriter* writer);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_STREAM_ENCRYPTION_SETTINGS_H_
