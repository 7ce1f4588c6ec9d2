#include "storage/objects/s3_answer.h"

#include <algorithm>
#include <initializer_list>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "storage/objects/xml_text.h"

namespace trireme {
namespace {

constexpr size_t kTextBytesMax = 1000;

bool IsOneOf(absl::string_view code,
             std::initializer_list<absl::string_view> codes) {
  return std::find(codes.begin(), codes.end(), code) != codes.end();
}

bool IsTransient(int http_status, absl::string_view code) {
  // An error inside a 200 has no status that would classify it.
  if (http_status / 100 == 2) {
    return !IsOneOf(code, {"NoSuchUpload", "NoSuchBucket", "InvalidPart",
                           "InvalidPartOrder", "EntityTooSmall",
                           "EntityTooLarge", "MalformedXML"});
  }
  return (http_status >= 500 && http_status != 501) || http_status == 408 ||
         http_status == 429 ||
         IsOneOf(code,
                 {"RequestTimeout", "SlowDown", "InternalError",
                  "ServiceUnavailable", "Throttling", "ThrottlingException",
                  "KMS.ThrottlingException", "RequestLimitExceeded",
                  "IDPCommunicationError",
                  // Another request for the same key was in flight.
                  "OperationAborted", "ConditionalRequestConflict",
                  // The body was corrupted in transit.
                  "BadDigest", "XAmzContentSHA256Mismatch", "IncompleteBody"});
}

}  // namespace

std::string S3Answer::Header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

std::optional<ContentRange> ContentRange::Parse(absl::string_view header) {
  if (!absl::ConsumePrefix(&header, "bytes ")) return std::nullopt;
  const std::vector<absl::string_view> numbers =
      absl::StrSplit(header, absl::MaxSplits(absl::ByAnyChar("-/"), 2));
  ContentRange range;
  uint64_t last = 0;
  if (numbers.size() != 3 || !absl::SimpleAtoi(numbers[0], &range.first) ||
      !absl::SimpleAtoi(numbers[1], &last) ||
      !absl::SimpleAtoi(numbers[2], &range.total) || last < range.first ||
      last >= range.total) {
    return std::nullopt;
  }
  range.size = last - range.first + 1;
  return range;
}

absl::Status StatusOf(const S3Answer& answer) {
  return answer.http_status / 100 == 2 ? absl::OkStatus() : ErrorOf(answer);
}

absl::Status ErrorOf(const S3Answer& answer) {
  const int status = answer.http_status;
  const std::string code = XmlText(answer.body, "Code");
  const std::string message =
      code.empty() ? absl::StrCat("HTTP status ", status)
                   : PrintableText(absl::StrCat(
                         code, ": ", XmlText(answer.body, "Message")));
  if (code == "AccessDenied" || IsStaleCredentialsCode(code)) {
    return absl::PermissionDeniedError(message);
  }
  if (IsTransient(status, code)) return absl::UnavailableError(message);
  if (status == 501) return absl::UnimplementedError(message);
  if (status == 412 || status == 409) return absl::AbortedError(message);
  if (status == 416) return absl::OutOfRangeError(message);
  // A bare 404 may come from a proxy, or from a server that is not S3.
  if (status == 404 && code == "NoSuchKey") return absl::NotFoundError(message);
  if (status == 401 || status == 403) {
    return absl::PermissionDeniedError(message);
  }
  return absl::FailedPreconditionError(message);
}

bool IsStaleCredentialsCode(absl::string_view code) {
  return IsOneOf(code, {"ExpiredToken", "InvalidToken", "TokenRefreshRequired",
                        "InvalidAccessKeyId"});
}

std::string BucketRegionOf(const S3Answer& answer) {
  if (answer.http_status / 100 != 3 && answer.http_status != 400) return "";
  const std::string region = answer.Header("x-amz-bucket-region");
  return region.empty() ? XmlText(answer.body, "Region") : region;
}

std::string PrintableText(absl::string_view text) {
  size_t size = std::min(text.size(), kTextBytesMax);
  // Do not cut a UTF-8 sequence.
  while (size > 0 && size < text.size() && (text[size] & 0xC0) == 0x80) --size;
  std::string printable(text.substr(0, size));
  std::replace_if(
      printable.begin(), printable.end(),
      [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7F; },
      ' ');
  return printable;
}

}  // namespace trireme
