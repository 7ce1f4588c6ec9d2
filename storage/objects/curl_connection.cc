#include "storage/objects/curl_connection.h"

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/objects/curl_authorities.h"

namespace trireme {
namespace {

constexpr long kConnectSeconds = 10;
constexpr size_t kResponseHeaderBytesMax = 256u << 10;

struct FreeHeaders {
  void operator()(curl_slist* headers) const { curl_slist_free_all(headers); }
};

// What libcurl's callbacks collect.
struct Incoming {
  size_t body_bytes_max = 0;
  S3Answer answer;
  size_t header_bytes = 0;
  std::string too_large;  // Names the limit that the response exceeded.
  std::array<char, CURL_ERROR_SIZE> error = {};
};

size_t TakeBody(const char* bytes, size_t, size_t size, void* context) {
  auto* const incoming = static_cast<Incoming*>(context);
  if (incoming->answer.body.size() + size > incoming->body_bytes_max) {
    incoming->too_large = absl::StrCat(incoming->body_bytes_max, " bytes");
    return 0;
  }
  incoming->answer.body.append(bytes, size);
  return size;
}

size_t TakeHeader(const char* bytes, size_t, size_t size, void* context) {
  auto* const incoming = static_cast<Incoming*>(context);
  incoming->header_bytes += size;
  if (incoming->header_bytes > kResponseHeaderBytesMax) {
    incoming->too_large =
        absl::StrCat(kResponseHeaderBytesMax, " bytes of headers");
    return 0;
  }
  const absl::string_view line(bytes, size);
  const size_t colon = line.find(':');
  if (absl::StartsWith(line, "HTTP/")) {
    // Earlier headers belong to a "100 Continue" or to a proxy's response.
    incoming->answer.headers.clear();
  } else if (colon != absl::string_view::npos) {
    incoming->answer.headers[absl::AsciiStrToLower(line.substr(0, colon))] =
        std::string(absl::StripAsciiWhitespace(line.substr(colon + 1)));
  }
  return size;
}

void SetRequestOptions(CURL* curl, const CurlRequest& request) {
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  // "." and ".." are ordinary characters in a key.
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "HEAD") {
    curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  } else if (request.method != "GET") {
    // With a null pointer, libcurl would send our standard input.
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS,
                     request.body.empty() ? "" : request.body.data());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body.size()));
  }
  TrustAuthorities(curl, request.authorities);
  if (request.bypasses_proxy) curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
  // A cancelled request must not wait for a DNS lookup that hangs.
  curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
}

// Drives the transfer until it ends, is cancelled or has been idle too long.
absl::StatusOr<CURLcode> RunTransfer(CURLM* multi, CURL* curl,
                                     const Incoming& incoming,
                                     absl::Duration idle_timeout,
                                     const S3Retries& retries) {
  size_t progress = 0;
  absl::Duration progress_at = retries.clock->Uptime();
  for (;;) {
    absl::Status cancelled = retries.CheckCancelled();
    if (!cancelled.ok()) return cancelled;
    int count = 0;
    CURLMcode code = curl_multi_perform(multi, &count);
    if (const CURLMsg* const done = curl_multi_info_read(multi, &count)) {
      return done->data.result;
    }
    curl_off_t sent = 0;
    curl_easy_getinfo(curl, CURLINFO_SIZE_UPLOAD_T, &sent);
    const size_t bytes = static_cast<size_t>(sent) + incoming.header_bytes +
                         incoming.answer.body.size();
    const absl::Duration now = retries.clock->Uptime();
    if (std::exchange(progress, bytes) != bytes) progress_at = now;
    if (now - progress_at > idle_timeout) {
      return absl::UnavailableError(absl::StrCat(
          "the connection was idle for ", absl::FormatDuration(idle_timeout)));
    }
    if (code == CURLM_OK) {
      code = curl_multi_poll(
          multi, nullptr, 0,
          static_cast<int>(absl::ToInt64Milliseconds(S3Retries::kPollInterval)),
          nullptr);
    }
    if (code != CURLM_OK) {
      return absl::UnavailableError(curl_multi_strerror(code));
    }
  }
}

absl::Status TransferError(CURLcode code, const Incoming& incoming) {
  if (!incoming.too_large.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the response has more than ", incoming.too_large));
  }
  const std::string reason =
      PrintableText(incoming.error[0] == '\0' ? curl_easy_strerror(code)
                                              : incoming.error.data());
  if (code == CURLE_PEER_FAILED_VERIFICATION ||
      code == CURLE_SSL_CACERT_BADFILE) {
    return absl::FailedPreconditionError(absl::StrCat(
        reason,
        "; check the host name, and install ca-certificates or set "
        "AWS_CA_BUNDLE"));
  }
  if (code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL) {
    return absl::FailedPreconditionError(reason);
  }
  return absl::UnavailableError(reason);
}

}  // namespace

struct CurlConnection::Handles {
  Handles() {
    static const CURLcode kReady = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (kReady != CURLE_OK) return;
    multi = curl_multi_init();
    curl = curl_easy_init();
  }
  ~Handles() {
    curl_easy_cleanup(curl);
    curl_multi_cleanup(multi);
  }

  CURLM* multi = nullptr;  // Owns the open connection.
  CURL* curl = nullptr;
};

CurlConnection::CurlConnection() : handles_(std::make_unique<Handles>()) {}

CurlConnection::~CurlConnection() = default;

absl::StatusOr<S3Answer> CurlConnection::Send(const CurlRequest& request,
                                              const S3Retries& retries) {
  CURL* const curl = handles_->curl;
  CURLM* const multi = handles_->multi;
  if (curl == nullptr || multi == nullptr) {
    return absl::InternalError("cannot initialize libcurl");
  }
  std::unique_ptr<curl_slist, FreeHeaders> headers;
  for (const std::string& header : request.headers)
    headers.reset(curl_slist_append(headers.release(), header.c_str()));
  Incoming incoming;
  incoming.body_bytes_max = request.response_bytes_max;
  SetRequestOptions(curl, request);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, TakeBody);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &incoming);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, TakeHeader);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, &incoming);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, incoming.error.data());
  if (const CURLMcode added = curl_multi_add_handle(multi, curl);
      added != CURLM_OK) {
    curl_easy_reset(curl);
    return absl::InternalError(curl_multi_strerror(added));
  }
  const absl::StatusOr<CURLcode> code =
      RunTransfer(multi, curl, incoming, request.idle_timeout, retries);
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  curl_multi_remove_handle(multi, curl);
  curl_easy_reset(curl);  // It points to local variables.
  if (!code.ok()) return code.status();
  if (*code != CURLE_OK) return TransferError(*code, incoming);
  incoming.answer.http_status = static_cast<int>(status);
  return std::move(incoming.answer);
}

std::optional<std::string> HostOfUrl(const std::string& url) {
  if (!absl::StartsWith(url, "http://") && !absl::StartsWith(url, "https://")) {
    return std::nullopt;
  }
  CURLU* const parsed = curl_url();
  char* host = nullptr;
  std::optional<std::string> found;
  if (IsValidHeaderValue(url) &&
      curl_url_set(parsed, CURLUPART_URL, url.c_str(), CURLU_DISALLOW_USER) ==
          CURLUE_OK &&
      curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
    found = host;
  }
  curl_free(host);
  curl_url_cleanup(parsed);
  return found;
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

bool IsValidHeaderValue(absl::string_view text) {
  return std::none_of(text.begin(), text.end(),
                      [](char c) { return absl::ascii_iscntrl(c); });
}

}  // namespace trireme
