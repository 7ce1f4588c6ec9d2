#include "server/delivery/channels/packed_object.h"

#include <zlib.h>
#include <zstd.h>

#include <array>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "proto/common/check.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr int kGzipWindow = 15 + 16;  // With the head and the sum of gzip.
constexpr int kGzipMemory = 8;

using Buffer = std::array<char, 64 << 10>;

class GzipObject : public ObjectWriter {
 public:
  explicit GzipObject(std::unique_ptr<ObjectWriter> object)
      : object_(std::move(object)) {
    CHECK(deflateInit2(&stream_, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kGzipWindow,
                       kGzipMemory, Z_DEFAULT_STRATEGY) == Z_OK);
  }
  ~GzipObject() override { deflateEnd(&stream_); }

  absl::Status Write(absl::string_view bytes) override {
    return Pack(bytes, Z_NO_FLUSH);
  }
  absl::Status Finish() override {
    RETURN_IF_ERROR(Pack("", Z_FINISH));
    return object_->Finish();
  }

 private:
  absl::Status Pack(absl::string_view bytes, int flush) {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream_.avail_in = static_cast<uInt>(bytes.size());
    do {
      stream_.next_out = reinterpret_cast<Bytef*>(out_.data());
      stream_.avail_out = static_cast<uInt>(out_.size());
      deflate(&stream_, flush);
      RETURN_IF_ERROR(
          object_->Write({out_.data(), out_.size() - stream_.avail_out}));
    } while (stream_.avail_out == 0);
    return absl::OkStatus();
  }

  const std::unique_ptr<ObjectWriter> object_;
  z_stream stream_ = {};
  Buffer out_;
};

class ZstdObject : public ObjectWriter {
 public:
  explicit ZstdObject(std::unique_ptr<ObjectWriter> object)
      : object_(std::move(object)), context_(ZSTD_createCCtx()) {
    CHECK(context_ != nullptr);
  }
  ~ZstdObject() override { ZSTD_freeCCtx(context_); }

  absl::Status Write(absl::string_view bytes) override {
    return Pack(bytes, ZSTD_e_continue);
  }
  absl::Status Finish() override {
    RETURN_IF_ERROR(Pack("", ZSTD_e_end));
    return object_->Finish();
  }

 private:
  absl::Status Pack(absl::string_view bytes, ZSTD_EndDirective end) {
    ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
    size_t left = 0;
    do {
      ZSTD_outBuffer out{out_.data(), out_.size(), 0};
      left = ZSTD_compressStream2(context_, &out, &in, end);
      if (ZSTD_isError(left) != 0)
        return absl::InternalError(ZSTD_getErrorName(left));
      RETURN_IF_ERROR(object_->Write({out_.data(), out.pos}));
    } while (in.pos < in.size || (end == ZSTD_e_end && left > 0));
    return absl::OkStatus();
  }

  const std::unique_ptr<ObjectWriter> object_;
  ZSTD_CCtx* const context_;
  Buffer out_;
};

}  // namespace

absl::string_view ExtensionOf(Packing packing) {
  switch (packing) {
    case Packing::kGzip:
      return ".gz";
    case Packing::kZstd:
      return ".zst";
    default:
      return "";
  }
}

std::unique_ptr<ObjectWriter> PackedObject(
    Packing packing, std::unique_ptr<ObjectWriter> object) {
  if (packing == Packing::kGzip)
    return std::make_unique<GzipObject>(std::move(object));
  if (packing == Packing::kZstd)
    return std::make_unique<ZstdObject>(std::move(object));
  return object;
}

absl::Status ReadUnpacked(ObjectStore& store, const std::string& name,
                          TakeBytes take) {
  if (!absl::EndsWith(name, ExtensionOf(Packing::kGzip)))
    return store.Read(name, take);
  z_stream stream = {};
  CHECK(inflateInit2(&stream, kGzipWindow) == Z_OK);
  const absl::Cleanup end = [&stream] { inflateEnd(&stream); };
  const auto out = std::make_unique<Buffer>();
  int result = Z_OK;
  const auto corrupt = [] {
    return absl::DataLossError("its gzip data is corrupt or incomplete");
  };
  RETURN_IF_ERROR(store.Read(name, [&](absl::string_view bytes) {
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream.avail_in = static_cast<uInt>(bytes.size());
    do {
      stream.next_out = reinterpret_cast<Bytef*>(out->data());
      stream.avail_out = static_cast<uInt>(out->size());
      result = inflate(&stream, Z_NO_FLUSH);
      if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
        return corrupt();
      RETURN_IF_ERROR(take({out->data(), out->size() - stream.avail_out}));
    } while (stream.avail_out == 0);
    return stream.avail_in == 0 ? absl::OkStatus() : corrupt();
  }));
  return result == Z_STREAM_END ? absl::OkStatus() : corrupt();
}

}  // namespace trireme
