#include "storage/objects/s3_client.h"

#include <curl/curl.h>

#include <array>
#include <utility>

#include "absl/random/random.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "storage/objects/sha256_sum.h"

namespace trireme {
namespace {

constexpr int kTriesMax = 6;
constexpr absl::Duration kFirstPause = absl::Milliseconds(200);
constexpr long kConnectSeconds = 10;
constexpr long kSilentSeconds = 30;  // NOLINT(google-runtime-int): libcurl's.

struct FreeHeaders {
  void operator()(curl_slist* headers) const { curl_slist_free_all(headers); }
};

std::unique_ptr<curl_slist, FreeHeaders> HeadersOf(const S3Request& request,
                                                   const S3Place& place) {
  Sha256Sum sum;
  sum.Add(request.body);
  // Each is signed; a name in lower case sorts where the signature wants it.
  std::unique_ptr<curl_slist, FreeHeaders> headers;
  const auto add = [&headers](const std::string& header) {
    headers.reset(curl_slist_append(headers.release(), header.c_str()));
  };
  add("content-type: application/octet-stream");
  add(absl::StrCat("x-amz-content-sha256: ", sum.Finish()));
  if (!request.range.empty()) add("range: bytes=" + request.range);
  if (!request.condition.empty()) add(request.condition);
  if (!place.key.session_token.empty()) {
    add("x-amz-security-token: " + place.key.session_token);
  }
  return headers;
}

// Where libcurl leaves what comes.
struct Incoming {
  S3Answer answer;
  bool is_too_large = false;
};

size_t TakeBody(const char* bytes, size_t, size_t size, void* incoming) {
  auto* const taken = static_cast<Incoming*>(incoming);
  if (taken->answer.body.size() + size > S3Client::kBodyBytesMax) {
    taken->is_too_large = true;
    return 0;
  }
  taken->answer.body.append(bytes, size);
  return size;
}

size_t TakeHeader(const char* bytes, size_t, size_t size, void* incoming) {
  absl::string_view line(bytes, size);
  constexpr absl::string_view kEtag = "etag:";
  constexpr absl::string_view kLength = "content-length:";
  S3Answer& answer = static_cast<Incoming*>(incoming)->answer;
  if (absl::StartsWithIgnoreCase(line, kEtag)) {
    answer.etag =
        std::string(absl::StripAsciiWhitespace(line.substr(kEtag.size())));
  } else if (absl::StartsWithIgnoreCase(line, kLength) &&
             !absl::SimpleAtoi(line.substr(kLength.size()), &answer.length)) {
    return 0;  // No HTTP.
  }
  return size;
}

// Called at least once a second.
int BreaksOff(void* stops, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return (*static_cast<const std::function<bool()>*>(stops))() ? 1 : 0;
}

}  // namespace

struct S3Client::Connection {
  Connection() {
    static const CURLcode kReady = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (kReady == CURLE_OK) curl = curl_easy_init();
  }
  ~Connection() { curl_easy_cleanup(curl); }

  CURL* curl = nullptr;
};

S3Client::S3Client(S3Place place, std::function<bool()> stops)
    : place_(std::move(place)),
      stops_(std::move(stops)),
      connection_(std::make_unique<Connection>()) {}

S3Client::~S3Client() = default;

absl::StatusOr<S3Answer> S3Client::Ask(const S3Request& request) {
  absl::BitGen random;
  absl::Duration pause = kFirstPause;
  for (int tries = 1;; ++tries) {
    absl::StatusOr<S3Answer> answer = AskOnce(request);
    if (answer.ok()) return answer;
    const bool is_last = tries == kTriesMax || (stops_ && stops_());
    if (!absl::IsUnavailable(answer.status()) || is_last) {
      return absl::Status(
          answer.status().code(),
          absl::StrCat(
              place_.name, "/", request.name, ": ", answer.status().message(),
              absl::IsPermissionDenied(answer.status())
                  ? absl::StrCat(" (with the key of ", place_.key.source, ")")
                  : ""));
    }
    absl::SleepFor(pause * absl::Uniform(random, 0.5, 1.0));
    pause *= 2;
  }
}

absl::StatusOr<S3Answer> S3Client::AskOnce(const S3Request& request) {
  CURL* const curl = connection_->curl;
  if (curl == nullptr) return absl::InternalError("libcurl cannot start");
  curl_easy_reset(curl);  // The connection stays.
  const std::string url = absl::StrCat(
      place_.url, "/",
      request.is_for_bucket ? "" : UrlEncode(place_.prefix + request.name, "/"),
      request.query.empty() ? "" : "?", request.query);
  const auto headers = HeadersOf(request, place_);
  const std::string scope = absl::StrCat("aws:amz:", place_.region, ":s3");
  std::array<char, CURL_ERROR_SIZE> error = {};
  Incoming incoming;
  curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method);
  if (absl::string_view(request.method) == "HEAD") {
    curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  } else if (absl::string_view(request.method) != "GET") {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body.data());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
  }
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_AWS_SIGV4, scope.c_str());
  curl_easy_setopt(curl, CURLOPT_USERNAME, place_.key.id.c_str());
  curl_easy_setopt(curl, CURLOPT_PASSWORD, place_.key.secret.c_str());
  if (!place_.authorities.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, place_.authorities.c_str());
  }
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, TakeBody);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &incoming);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, TakeHeader);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, &incoming);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error.data());
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, kSilentSeconds);
  if (stops_) {
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, BreaksOff);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &stops_);
  }
  const CURLcode code = curl_easy_perform(curl);
  if (incoming.is_too_large) {
    return absl::FailedPreconditionError(
        absl::StrCat("the answer has more than ", kBodyBytesMax, " bytes"));
  }
  if (code != CURLE_OK) {
    const absl::string_view why =
        error[0] == '\0' ? curl_easy_strerror(code) : error.data();
    const bool is_lasting = code == CURLE_PEER_FAILED_VERIFICATION ||
                            code == CURLE_SSL_CACERT_BADFILE ||
                            code == CURLE_URL_MALFORMAT ||
                            code == CURLE_UNSUPPORTED_PROTOCOL;
    return is_lasting ? absl::FailedPreconditionError(why)
                      : absl::UnavailableError(why);
  }
  long status = 0;  // NOLINT(google-runtime-int): libcurl's.
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  incoming.answer.http_status = static_cast<int>(status);
  const absl::Status done = StatusOf(incoming.answer);
  if (!done.ok()) return done;
  return std::move(incoming.answer);
}

std::string UrlEncode(absl::string_view text, absl::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    if (absl::ascii_isalnum(c) || absl::StrContains("-._~", c) ||
        absl::StrContains(kept, c)) {
      encoded += c;
    } else {
      absl::StrAppend(&encoded, "%",
                      absl::AsciiStrToUpper(absl::BytesToHexString({&c, 1})));
    }
  }
  return encoded;
}

}  // namespace trireme
