// FrameReader splits what a link brings (replication/transport/peer_link.h)
// into messages: each comes behind its length, four bytes, little-endian.
//
// Holds no more than twice what has arrived. One thread.
#ifndef TRIREME_REPLICATION_TRANSPORT_FRAME_READER_H_
#define TRIREME_REPLICATION_TRANSPORT_FRAME_READER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <span>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "storage/base/fixed_ints.h"

namespace trireme {

class FrameReader {
 public:
  static constexpr size_t kHeaderBytes = sizeof(uint32_t);
  // Far above what a node sends at once.
  static constexpr uint32_t kFrameBytesMax = 1u << 30;

  // Where the next bytes go, one at least; then Took says how many came.
  std::span<char> Room() {
    if (begin_ > 0) {
      std::memmove(buffer_.get(), buffer_.get() + begin_, end_ - begin_);
      end_ -= begin_;
      begin_ = 0;
    }
    if (end_ == 0 && size_ > kKeptBytes) {
      buffer_.reset();
      size_ = 0;
    }
    if (end_ == size_) Grow();
    return {buffer_.get() + end_, size_ - end_};
  }
  void Took(size_t bytes) { end_ += bytes; }

  // The next message that is there as a whole, if any; stays until Room.
  // InvalidArgument: nobody sends one so long.
  absl::StatusOr<std::optional<absl::string_view>> Next() {
    const absl::string_view here(buffer_.get() + begin_, end_ - begin_);
    if (here.size() < kHeaderBytes) return std::nullopt;
    const auto bytes = LoadLittle<uint32_t>(here.data());
    if (bytes > kFrameBytesMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("a peer message has ", bytes, " bytes; the limit is ",
                       kFrameBytesMax));
    }
    if (here.size() - kHeaderBytes < bytes) return std::nullopt;
    begin_ += kHeaderBytes + bytes;
    return here.substr(kHeaderBytes, bytes);
  }

 private:
  static constexpr size_t kFirstBytes = 64 << 10;
  // What a larger message has needed is given back.
  static constexpr size_t kKeptBytes = 8 << 20;

  void Grow() {
    const size_t size = std::max(kFirstBytes, size_ * 2);
    auto larger = std::make_unique_for_overwrite<char[]>(size);
    if (end_ > 0) std::memcpy(larger.get(), buffer_.get(), end_);
    buffer_ = std::move(larger);
    size_ = size;
  }

  std::unique_ptr<char[]> buffer_;
  size_t size_ = 0;
  // What was read and not yet given out.
  size_t begin_ = 0;
  size_t end_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_FRAME_READER_H_
