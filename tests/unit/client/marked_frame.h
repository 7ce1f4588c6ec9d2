// The data of a record that a Producer of release 0.4 has compressed.
#ifndef TRIREME_TESTS_UNIT_CLIENT_MARKED_FRAME_H_
#define TRIREME_TESTS_UNIT_CLIENT_MARKED_FRAME_H_

#define ZSTD_STATIC_LINKING_ONLY
#include <zstd.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/compressed_record.h"

namespace trireme {

inline std::string WithProducerMark(absl::string_view frame) {
  const size_t header = ZSTD_frameHeaderSize(frame.data(), frame.size());
  return absl::StrCat(frame.substr(0, header), kProducerMark,
                      frame.substr(header));
}

// Data that does not shrink stays as it is.
inline std::string MarkedFrame(absl::string_view data) {
  std::string room;
  const absl::string_view frame =
      Compressor(Compressor::Use::kEncryption).Compress(data, &room);
  return frame.empty() ? std::string(data) : WithProducerMark(frame);
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_CLIENT_MARKED_FRAME_H_
