#include "storage/objects/s3_signature.h"

#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "proto/common/crypto/sha256.h"

namespace trireme {
namespace {

using TextPair = std::pair<absl::string_view, absl::string_view>;

}  // namespace

void SignForS3(absl::string_view region, absl::string_view key_id,
               absl::string_view secret, absl::Time now, CurlRequest* request) {
  const absl::string_view url = request->url;
  const TextPair target =
      absl::StrSplit(url.substr(url.find("//") + 2), absl::MaxSplits('?', 1));
  const TextPair place = absl::StrSplit(target.first, absl::MaxSplits('/', 1));
  const std::string time =
      absl::FormatTime("%Y%m%dT%H%M%SZ", now, absl::UTCTimeZone());
  request->headers.push_back(absl::StrCat("host: ", place.first));
  request->headers.push_back("x-amz-date: " + time);

  std::map<std::string, std::string> headers;
  for (const std::string& header : request->headers) {
    const TextPair parts = absl::StrSplit(header, absl::MaxSplits(':', 1));
    headers[std::string(parts.first)] = absl::StrJoin(
        absl::StrSplit(parts.second, ' ', absl::SkipEmpty()), " ");
  }
  const std::string names = absl::StrJoin(
      headers, ";",
      [](std::string* out, const auto& one) { *out += one.first; });
  const Sha256Digest canonical = Sha256(
      absl::StrCat(request->method, "\n/", place.second, "\n", target.second,
                   "\n", absl::StrJoin(headers, "\n", absl::PairFormatter(":")),
                   "\n\n", names, "\n", headers.at("x-amz-content-sha256")));

  const std::string scope =
      absl::StrCat(time.substr(0, 8), "/", region, "/s3/aws4_request");
  std::string key = absl::StrCat("AWS4", secret);
  for (const absl::string_view part : absl::StrSplit(scope, '/'))
    key = std::string(AsBytes(HmacSha256(key, part)));
  const Sha256Digest signature =
      HmacSha256(key, absl::StrCat("AWS4-HMAC-SHA256\n", time, "\n", scope,
                                   "\n", ToHex(canonical)));
  request->headers.push_back(absl::StrCat(
      "authorization: AWS4-HMAC-SHA256 Credential=", key_id, "/", scope,
      ", SignedHeaders=", names, ", Signature=", ToHex(signature)));
}

}  // namespace trireme
