#include "server/aws/intake/intake_body.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/common/text/packed_format.h"
#include "server/aws/intake/json_documents.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr char kJson[] = "application/json";
constexpr char kForm[] = "application/x-www-form-urlencoded";
// Lines of JSON have no registered type; senders use all of these, with and
// without "x-".
constexpr absl::string_view kJsonLines[] = {
    "ndjson", "jsonl", "jsonlines", "json-lines", "ldjson", "stream+json"};

// In memory: where it is, its key, and what became of it, as it is answered.
constexpr uint64_t kBytesPerRecord = 256;

// Without parameters, in lower case.
std::string MediaTypeOf(const HttpRequest& request) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(request.Header("content-type"), ';');
  return absl::AsciiStrToLower(absl::StripAsciiWhitespace(parts[0]));
}

bool IsJsonLines(absl::string_view type) {
  if (!absl::ConsumePrefix(&type, "application/") &&
      !absl::ConsumePrefix(&type, "text/")) {
    return false;
  }
  absl::ConsumePrefix(&type, "x-");
  return absl::c_linear_search(kJsonLines, type);
}

// What is packed and said to be text was meant to be unpacked.
std::optional<AwsError> CheckIsText(absl::string_view type,
                                    absl::string_view content) {
  const absl::string_view format = PackedFormatOf(content);
  if (format != "gzip" && format != "zstd") return std::nullopt;
  return AwsError{
      415, "UnsupportedMediaTypeException",
      absl::StrCat("the body is compressed with ", format,
                   ", but its Content-Type is ", type,
                   "; send the header 'Content-Encoding: ", format,
                   "' to decompress it, or 'Content-Type: "
                   "application/octet-stream' to store it unchanged")};
}

}  // namespace

std::optional<AwsError> IntakeBody::Split() {
  if (content_.error().has_value()) return content_.error();
  const absl::string_view content = content_.text();
  const std::string type = MediaTypeOf(exchange_.request());
  const bool is_lines = IsJsonLines(type);
  const bool is_json = type == kJson;
  if (is_lines || is_json || type == kForm || absl::StartsWith(type, "text/")) {
    if (auto refused = CheckIsText(type, content)) return refused;
  }
  if (!is_lines && !is_json) {
    records_.push_back(content);
    return std::nullopt;
  }
  if (const absl::Status split = SplitText(is_lines); !split.ok()) {
    return ToAwsError(split);
  }
  if (records_.empty()) {
    return ToAwsError(
        MakeError(ErrorReason::kInvalidArgument,
                  "the body contains no records; send at least one"));
  }
  if (records_.size() > kRecordsMax) {
    return AwsError{
        413, "RequestEntityTooLargeException",
        absl::StrCat("the body has ", records_.size(),
                     " records, which exceeds the limit of ", kRecordsMax,
                     "; split it into smaller requests")};
  }
  if (!exchange_.TakeRoom(records_.size() * kBytesPerRecord)) {
    return AwsError{503, "ServiceUnavailableException",
                    "this node's memory for requests is in use; nothing was "
                    "written, so retry later"};
  }
  return std::nullopt;
}

absl::Status IntakeBody::SplitText(bool is_lines) {
  const absl::StatusOr<absl::string_view> decoded =
      decoder_.DecodeAll(content_.text());
  if (!decoded.ok()) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("the body ", decoded.status().message()));
  }
  const absl::string_view text = *decoded;
  const absl::string_view start = absl::StripLeadingAsciiWhitespace(text);
  is_batch_ = true;
  if (is_lines) {
    ASSIGN_OR_RETURN(records_, SplitJsonLines(text));
  } else if (absl::StartsWith(start, "[")) {
    ASSIGN_OR_RETURN(records_, SplitJsonArray(text));
  } else if (absl::StartsWith(start, "{")) {
    ASSIGN_OR_RETURN(records_, SplitJsonDocuments(text));
    is_batch_ = records_.size() > 1;
  } else {
    is_batch_ = false;
  }
  if (!is_batch_) records_ = {text};
  return absl::OkStatus();
}

}  // namespace trireme
