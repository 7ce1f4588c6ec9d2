#include "server/base/http/content_encoding.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "server/base/api/decompression.h"

namespace trireme {
namespace {

constexpr char kHeader[] = "content-encoding";

absl::StatusOr<std::string> UnpackBody(CompressedFormat format,
                                       absl::string_view encoding,
                                       absl::string_view packed,
                                       uint64_t bytes_max) {
  absl::StatusOr<std::string> content = Decompress(format, packed, bytes_max);
  if (content.ok()) return content;
  if (absl::IsResourceExhausted(content.status())) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the request body exceeds the limit of ", bytes_max,
                     " bytes after decompression (Content-Encoding: ", encoding,
                     "); split it into smaller requests"));
  }
  if (absl::IsOutOfRange(content.status())) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot decompress the request body (Content-Encoding: ", encoding,
        "): the data is truncated"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("cannot decompress the request body: it is not valid ",
                   encoding, " data; check the Content-Encoding header"));
}

}  // namespace

std::string ContentEncodingOf(const HttpRequest& request) {
  std::vector<std::string> names;
  for (const HttpHeader& header : request.headers) {
    if (header.name != kHeader) continue;
    for (const absl::string_view part : absl::StrSplit(header.value, ',')) {
      std::string name =
          absl::AsciiStrToLower(absl::StripAsciiWhitespace(part));
      if (name.empty() || name == "identity") continue;
      names.push_back(name == "x-gzip" ? "gzip" : std::move(name));
    }
  }
  return absl::StrJoin(names, ", ");
}

absl::StatusOr<std::string> Unpack(absl::string_view encoding,
                                   absl::string_view packed,
                                   uint64_t bytes_max) {
  if (encoding == "gzip") {
    return UnpackBody(CompressedFormat::kGzip, encoding, packed, bytes_max);
  }
  if (encoding == "deflate") {
    return UnpackBody(CompressedFormat::kDeflate, encoding, packed, bytes_max);
  }
  if (encoding == "zstd") {
    return UnpackBody(CompressedFormat::kZstd, encoding, packed, bytes_max);
  }
  return absl::UnimplementedError(absl::StrCat("unsupported Content-Encoding '",
                                               encoding,
                                               "'; use gzip, zstd or deflate"));
}

}  // namespace trireme
