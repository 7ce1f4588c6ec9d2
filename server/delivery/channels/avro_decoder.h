// Decodes Avro's binary encoding to JSON
// (docs/guides/channels.md#glue-schemas).
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_AVRO_DECODER_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_AVRO_DECODER_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/schemas/avro_schema.h"

namespace trireme {

inline constexpr size_t kAvroJsonBytesMax = 16U << 20;

// `data` must be exactly one value of `type`. InvalidArgument names the field
// that is wrong.
absl::StatusOr<std::string> AvroToJson(const AvroType& type,
                                       absl::string_view data);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_AVRO_DECODER_H_
