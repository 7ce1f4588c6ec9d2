#include "server/base/api/decompression.h"

#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <cstddef>
#include <memory>

namespace trireme {
namespace {

constexpr size_t kRoomMin = 16 << 10;

// What a decoder made of a part of its input.
struct DecoderStep {
  size_t read = 0;
  size_t written = 0;
  bool is_whole = false;  // What was read ends where its content does.
  bool is_damaged = false;
};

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

class ZstdDecoder {
 public:
  DecoderStep Run(absl::string_view packed, char* to, size_t room) {
    ZSTD_inBuffer in{packed.data(), packed.size(), 0};
    ZSTD_outBuffer out{to, room, 0};
    const size_t left = ZSTD_decompressStream(context_.get(), &out, &in);
    return {in.pos, out.pos, left == 0, ZSTD_isError(left) != 0};
  }

 private:
  struct Free {
    void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  };
  const std::unique_ptr<ZSTD_DCtx, Free> context_{ZSTD_createDCtx()};
};

// In growing room: a body takes as much as it turns out to need.
template <typename Decoder>
absl::StatusOr<std::string> UnpackWith(Decoder decoder,
                                       absl::string_view packed,
                                       uint64_t bytes_max) {
  std::string content;
  size_t bytes = 0;
  DecoderStep step{.is_whole = packed.empty()};
  while (!packed.empty() || (!step.is_whole && bytes == content.size())) {
    if (bytes == content.size()) {
      // One byte more than allowed shows that there is more.
      content.resize(
          std::min<uint64_t>(std::max(2 * bytes, kRoomMin), bytes_max + 1));
    }
    step = decoder.Run(packed, content.data() + bytes, content.size() - bytes);
    packed.remove_prefix(step.read);
    bytes += step.written;
    if (step.is_damaged) return absl::InvalidArgumentError("corrupt");
    if (bytes > bytes_max) return absl::ResourceExhaustedError("too large");
  }
  if (!step.is_whole) return absl::OutOfRangeError("truncated");
  content.resize(bytes);
  return content;
}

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
    return UnpackWith(ZstdDecoder(), packed, bytes_max);
  return UnpackWith(
      Inflater(format == CompressedFormat::kGzip ? kWindowBitsOfGzip
                                                 : WindowBitsOfDeflate(packed)),
      packed, bytes_max);
}

}  // namespace trireme
