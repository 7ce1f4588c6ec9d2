#include "server/base/api/decompression.h"

#include <zlib.h>

#include <cstddef>

#include "absl/functional/bind_front.h"
#include "proto/common/records/bounded_decoding.h"

namespace trireme {
namespace {

class Inflater {
 public:
  // `window_bits`, zlib's, choose what is around the compressed data.
  explicit Inflater(int window_bits) { inflateInit2(&stream_, window_bits); }
  ~Inflater() { inflateEnd(&stream_); }
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  DecoderStep Run(absl::string_view packed, char* to, size_t room) {
    // zlib does not write there.
    stream_.next_in =
        reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    stream_.avail_in = static_cast<uInt>(packed.size());
    stream_.next_out = reinterpret_cast<Bytef*>(to);
    stream_.avail_out = static_cast<uInt>(room);
    const int result = inflate(&stream_, Z_NO_FLUSH);
    // Files of gzip may follow each other and are one content.
    if (result == Z_STREAM_END) inflateReset(&stream_);
    return {packed.size() - stream_.avail_in, room - stream_.avail_out,
            result == Z_STREAM_END,
            result != Z_STREAM_END && result != Z_OK && result != Z_BUF_ERROR};
  }

 private:
  z_stream stream_ = {};
};

// "deflate" is data in zlib's wrapping; some send it bare (RFC 9110 §8.4.1.2).
int WindowBitsOfDeflate(absl::string_view packed) {
  constexpr int kBitsMax = 15;
  if (packed.size() < 2) return kBitsMax;
  const auto first = static_cast<unsigned char>(packed[0]);
  const auto second = static_cast<unsigned char>(packed[1]);
  const bool is_wrapped =
      (first & 0x0F) == Z_DEFLATED && (first << 8 | second) % 31 == 0;
  return is_wrapped ? kBitsMax : -kBitsMax;
}

constexpr int kWindowBitsOfGzip = 15 + 16;

}  // namespace

absl::StatusOr<std::string> Decompress(CompressedFormat format,
                                       absl::string_view packed,
                                       uint64_t bytes_max) {
  if (format == CompressedFormat::kZstd)
    return DecompressZstd(packed, bytes_max);
  Inflater inflater(format == CompressedFormat::kGzip
                        ? kWindowBitsOfGzip
                        : WindowBitsOfDeflate(packed));
  return DecodeAll(absl::bind_front(&Inflater::Run, &inflater), packed,
                   bytes_max);
}

}  // namespace trireme
