// Everything that the S3 client parses: responses, credentials and profiles.
// No input may put a control character into a header or into an error message.
#include <cstdint>
#include <string>

#include "proto/common/check.h"
#include "storage/objects/aws_profile.h"
#include "storage/objects/curl_connection.h"
#include "storage/objects/s3_answer.h"
#include "storage/objects/s3_credential_fetch.h"
#include "storage/objects/s3_trace_page.h"
#include "storage/objects/xml_text.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::s3_fuzz {
namespace {

void CheckResponse(const std::string& text) {
  for (const int http_status : {200, 301, 400, 404, 416, 503}) {
    const S3Answer answer = {.http_status = http_status, .body = text};
    CHECK(StatusOf(answer).ok() == (http_status == 200));
    const absl::Status error = ErrorOf(answer);
    CHECK(!error.ok() && IsValidHeaderValue(error.message()));
    CHECK(BucketRegionOf(answer).size() <= text.size());
  }
  if (const auto range = ContentRange::Parse(text)) {
    CHECK(range->size > 0 && range->first < range->total &&
          range->size <= range->total - range->first);
  }
}

void CheckXml(const std::string& text) {
  CHECK(XmlRoot(text).size() <= text.size());
  size_t bytes = 0;
  for (const std::string& key : XmlTexts(text, "Contents", "Key")) {
    bytes += key.size();
  }
  CHECK(bytes <= text.size());
  // XML cannot contain a NUL byte.
  CHECK(text.find('\0') != std::string::npos ||
        XmlText("<a>" + XmlEscape(text) + "</a>", "a") == text);
}

void CheckTraces(const std::string& text) {
  using enum S3TracePage::Listing;
  for (const S3TracePage::Listing listing : {kVersions, kUploads}) {
    const auto page = S3TracePage::Parse(listing, text);
    CHECK(IsValidHeaderValue(page.status().message()));
    if (!page.ok()) continue;
    for (const S3Trace& trace : page->traces) {
      CHECK(trace.id.empty() == (trace.kind == S3Trace::Kind::kDirectory));
    }
  }
}

void CheckCredentials(const std::string& text) {
  for (const auto parse : {ParseProcessKey, ParseContainerKey, ParseStsKey}) {
    const absl::StatusOr<S3Key> key = parse(text);
    CHECK(IsValidHeaderValue(key.status().message()));
    if (!key.ok()) continue;
    CHECK(!key->id.empty() && !key->secret.empty());
    CHECK(IsValidHeaderValue(key->id + key->secret + key->session_token));
  }
  const auto words = SplitCredentialCommand(text);
  CHECK(!words.ok() || !words->front().empty());
}

void Fuzz(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  CheckResponse(text);
  CheckXml(text);
  CheckTraces(text);
  CheckCredentials(text);
  ReadAwsProfile(text, "default");
}

const FuzzTarget kTarget("s3_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::s3_fuzz
