// The data of a record that a Producer of release 0.4 has compressed.
#ifndef TRIREME_TESTS_UNIT_CLIENT_MARKED_FRAME_H_
#define TRIREME_TESTS_UNIT_CLIENT_MARKED_FRAME_H_

#include <string>

#include "absl/strings/string_view.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/compressed_record.h"

namespace trireme {

// Data that does not shrink stays as it is.
inline std::string MarkedFrame(absl::string_view data) {
  std::string room;
  const absl::string_view frame =
      Compressor(Compressor::Use::kEncryption).Compress(data, &room);
  return frame.empty() ? std::string(data) : WithProducerMark(frame);
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_CLIENT_MARKED_FRAME_H_
