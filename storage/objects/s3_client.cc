#include "storage/objects/s3_client.h"

#include <openssl/evp.h>

#include <algorithm>
#include <utility>

#include "absl/random/random.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "proto/common/backoff.h"
#include "proto/common/crypto/sha256.h"
#include "storage/objects/s3_signature.h"
#include "storage/objects/xml_text.h"

namespace trireme {
namespace {

constexpr size_t kKeyBytesMax = 1024;
constexpr Backoff kS3Backoff(absl::Milliseconds(200), absl::Seconds(20),
                             {50, 100,
                              []() -> uint64_t { return absl::BitGen()(); }});
constexpr absl::Duration kRetryAfterMax = absl::Minutes(1);
// These two count from a request's first failure.
constexpr absl::Duration kRetryPeriod = absl::Minutes(5);
// An endpoint that has never responded is probably misconfigured.
constexpr absl::Duration kFirstContactRetryPeriod = absl::Seconds(15);
constexpr absl::Duration kCleanUpTimeout = absl::Seconds(10);
constexpr absl::Duration kCancelledCleanUpTimeout = absl::Seconds(1);

absl::StatusOr<std::string> ContentMd5Of(absl::string_view body) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  size_t size = 0;
  // "-fips" permits MD5 in FIPS mode; here it is only a checksum.
  if (EVP_Q_digest(nullptr, "MD5", "-fips", body.data(), body.size(), digest,
                   &size) != 1) {
    return absl::FailedPreconditionError(
        "OpenSSL provides no MD5, which the header Content-MD5 needs");
  }
  return absl::Base64Escape({reinterpret_cast<const char*>(digest), size});
}

// The headers that are the same for every attempt.
absl::StatusOr<std::vector<std::string>> HeadersOf(const S3Request& request) {
  const absl::string_view method = request.method;
  std::vector<std::string> headers = request.headers;
  // The only POST with a body completes an upload. Other types are the
  // object's.
  headers.emplace_back(method == "POST" && !request.body.empty()
                           ? "content-type: application/xml"
                           : "content-type: application/octet-stream");
  headers.push_back("x-amz-content-sha256: " + ToHex(Sha256(request.body)));
  if (method == "PUT") {
    // Buckets with Object Lock require a checksum. Unlike x-amz-checksum-*,
    // every S3-compatible service accepts this one.
    const absl::StatusOr<std::string> md5 = ContentMd5Of(request.body);
    if (!md5.ok()) return md5.status();
    headers.push_back("content-md5: " + *md5);
  }
  return headers;
}

// S3 may send the status 200 before it knows the result, so the status alone
// does not show that a write succeeded.
absl::Status CheckAnswer(const S3Request& request, const S3Answer& answer) {
  if (answer.http_status / 100 == 3) {
    const std::string region = BucketRegionOf(answer);
    return absl::FailedPreconditionError(absl::StrCat(
        ErrorOf(answer).message(), "; the service redirects to ",
        PrintableText(!region.empty() ? "the region " + region
                      : answer.headers.contains("location")
                          ? answer.Header("location")
                          : "another endpoint"),
        ", so set AWS_REGION and the endpoint to those of the bucket"));
  }
  if (answer.http_status / 100 != 2) return ErrorOf(answer);
  const absl::string_view method = request.method;
  if (method == "GET" && !request.is_for_bucket) return absl::OkStatus();
  const std::string root = XmlRoot(answer.body);
  if (root == "Error") return ErrorOf(answer);
  const char* missing = nullptr;
  if (method == "PUT" && answer.Header("etag").empty()) {
    missing = "ETag";
  } else if (request.result_element != nullptr &&
             (root.empty() ||
              !HasXmlElement(answer.body, request.result_element))) {
    missing = request.result_element;
  }
  if (missing == nullptr) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the response has the status ", answer.http_status,
                   ", but no complete result with ", missing));
}

absl::Duration RetryAfterOf(const S3Answer& answer) {
  uint32_t seconds = 0;
  if (!absl::SimpleAtoi(answer.Header("retry-after"), &seconds)) {
    return absl::ZeroDuration();
  }
  return std::min(absl::Seconds(seconds), kRetryAfterMax);
}

}  // namespace

// The state of one request across its attempts.
struct S3Client::Call {
  const S3Request& request;
  const S3Retries& retries;
  std::vector<std::string> headers;
  bool has_changed_region = false;
  bool has_changed_key = false;
  bool has_changed_clock = false;
  absl::Duration retry_after = absl::ZeroDuration();
};

S3Client::S3Client(S3Place place, S3Retries retries)
    : place_(std::move(place)),
      retries_(std::move(retries)),
      credentials_(S3Credentials::For(place_.credentials)) {}

absl::StatusOr<S3Answer> S3Client::Ask(const S3Request& request) {
  return Retry(request, retries_);
}

void S3Client::CleanUp(const S3Request& request) {
  S3Clock& clock = *retries_.clock;
  const absl::Duration start = clock.Uptime();
  S3Retries briefly = retries_;
  briefly.on_retry = nullptr;
  briefly.stops = [&] {
    return clock.Uptime() - start > (retries_.CheckCancelled().ok()
                                         ? kCleanUpTimeout
                                         : kCancelledCleanUpTimeout);
  };
  Retry(request, briefly).IgnoreError();
}

absl::StatusOr<S3Answer> S3Client::Retry(const S3Request& request,
                                         const S3Retries& retries) {
  const size_t key_bytes = place_.prefix.size() + request.name.size();
  if (key_bytes > kKeyBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat(place_.name, "/", request.name, ": the key has ",
                     key_bytes, " bytes; the limit is ", kKeyBytesMax));
  }
  absl::StatusOr<std::vector<std::string>> headers = HeadersOf(request);
  if (!headers.ok()) return Describe(headers.status(), request);
  if (!place_.expected_owner.empty())
    headers->push_back("x-amz-expected-bucket-owner: " + place_.expected_owner);
  Call call{request, retries, *std::move(headers)};
  absl::Duration first_failure;
  for (int attempt = 1;; ++attempt) {
    last_error_code_.clear();
    absl::StatusOr<S3Answer> answer = Attempt(call);
    if (answer.ok()) return answer;
    const absl::Status& failure = answer.status();
    if (!absl::IsUnavailable(failure)) return Describe(failure, request);

    const absl::Duration now = retries.clock->Uptime();
    if (attempt == 1) first_failure = now;
    const absl::Duration limit =
        has_responded_ ? kRetryPeriod : kFirstContactRetryPeriod;
    const absl::Duration left = first_failure + limit - now;
    if (left <= absl::ZeroDuration()) {
      return Describe(failure, request,
                      absl::StrCat("; gave up after attempt ", attempt));
    }
    if (retries.on_retry) retries.on_retry(Describe(failure, request));
    const absl::Duration pause =
        std::max(kS3Backoff.Delay(attempt - 1),
                 std::exchange(call.retry_after, absl::ZeroDuration()));
    const absl::Status paused = retries.Pause(std::min(pause, left));
    if (!paused.ok()) return Describe(paused, request);
  }
}

absl::StatusOr<S3Answer> S3Client::Attempt(Call& call) {
  const S3Request& request = call.request;
  for (;;) {
    // An upload may outlast a key, so each attempt gets the current one.
    const absl::StatusOr<S3Key> key = credentials_->Get(call.retries);
    if (!key.ok()) return key.status();
    CurlRequest http;
    http.method = request.method;
    http.url = absl::StrCat(place_.Url(), "/",
                            request.is_for_bucket
                                ? ""
                                : UrlEncode(place_.prefix + request.name, "/"),
                            request.query.empty() ? "" : "?", request.query);
    http.headers = call.headers;
    if (!key->session_token.empty()) {
      http.headers.push_back("x-amz-security-token: " + key->session_token);
    }
    http.body = request.body;
    SignForS3(place_.region, key->id, key->secret, absl::Now() + clock_offset_,
              &http);
    http.authorities = place_.authorities;
    http.idle_timeout = request.idle_timeout;
    http.response_bytes_max = kBodyBytesMax;
    absl::StatusOr<S3Answer> answer = connection_.Send(http, call.retries);
    if (!answer.ok()) return answer;
    has_responded_ = true;
    NoteVersioning(request, *answer);
    absl::Status checked = CheckAnswer(request, *answer);
    if (checked.ok()) return answer;
    if (Correct(*answer, *key, call)) continue;
    last_error_code_ = XmlText(answer->body, "Code");
    call.retry_after = RetryAfterOf(*answer);
    if (!absl::IsPermissionDenied(checked)) return checked;
    return absl::PermissionDeniedError(absl::StrCat(
        checked.message(), " (credentials from ", place_.credentials.name,
        place_.expected_owner.empty() ? "" : ", expected bucket owner ",
        place_.expected_owner, ")"));
  }
}

void S3Client::NoteVersioning(const S3Request& request,
                              const S3Answer& answer) {
  const absl::string_view method = request.method;
  if (method == "PUT" || method == "POST") return;
  has_seen_version_id_ |= !answer.Header("x-amz-version-id").empty();
  has_seen_delete_marker_ |= answer.Header("x-amz-delete-marker") == "true";
}

bool S3Client::Correct(const S3Answer& answer, const S3Key& key, Call& call) {
  // Only the region is taken from a redirect. Its Location could send the data
  // and the session token to any host.
  const std::string region = BucketRegionOf(answer);
  if (region != place_.region && IsValidAwsRegion(region) &&
      !std::exchange(call.has_changed_region, true)) {
    place_.region = region;
    return true;
  }
  const std::string code = XmlText(answer.body, "Code");
  if (absl::Time theirs;
      code == "RequestTimeTooSkewed" &&
      absl::ParseTime("%a, %d %b %E4Y %H:%M:%S GMT", answer.Header("date"),
                      &theirs, nullptr) &&
      !std::exchange(call.has_changed_clock, true)) {
    clock_offset_ = theirs - absl::Now();
    return true;
  }
  if (!IsStaleCredentialsCode(code) ||
      place_.credentials.kind == S3CredentialSource::Kind::kVariables ||
      std::exchange(call.has_changed_key, true)) {
    return false;
  }
  credentials_->Discard(key, *call.retries.clock);
  return true;
}

absl::Status S3Client::Describe(const absl::Status& failure,
                                const S3Request& request,
                                absl::string_view suffix) const {
  std::string message =
      absl::StrCat(place_.name, "/", request.name, ": ", failure.message());
  // The variable may have been meant for another service, such as Trireme's own
  // Kinesis endpoint.
  const bool may_be_endpoint = absl::IsUnavailable(failure) ||
                               absl::IsFailedPrecondition(failure) ||
                               absl::IsPermissionDenied(failure);
  if (may_be_endpoint && !place_.endpoint.value.empty()) {
    absl::StrAppend(&message, " (endpoint ", place_.endpoint.value, " from ",
                    place_.endpoint.source, ")");
  }
  return {failure.code(), absl::StrCat(message, suffix)};
}

}  // namespace trireme
