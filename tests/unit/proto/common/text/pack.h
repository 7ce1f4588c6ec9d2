// Packs bodies as senders do, for tests of what unpacks them.
#ifndef TRIREME_TESTS_UNIT_PROTO_COMMON_TEXT_PACK_H_
#define TRIREME_TESTS_UNIT_PROTO_COMMON_TEXT_PACK_H_

#include <zlib.h>
#include <zstd.h>

#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

// `window_bits` as zlib has them: 15 + 16 gzip, 15 deflate, -15 bare deflate.
inline std::string PackWithZlib(absl::string_view content, int window_bits) {
  z_stream stream = {};
  deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, window_bits,
               /*memLevel=*/8, Z_DEFAULT_STRATEGY);
  std::string packed(deflateBound(&stream, content.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(content.data()));
  stream.avail_in = static_cast<uInt>(content.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

inline std::string Gzip(absl::string_view content) {
  return PackWithZlib(content, 15 + 16);
}

inline std::string Deflate(absl::string_view content) {
  return PackWithZlib(content, 15);
}

inline std::string Zstd(absl::string_view content) {
  std::string packed(ZSTD_compressBound(content.size()), '\0');
  packed.resize(ZSTD_compress(packed.data(), packed.size(), content.data(),
                              content.size(), /*compressionLevel=*/3));
  return packed;
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_PROTO_COMMON_TEXT_PACK_H_
