#include "server/aws/sts/token_issuers.h"

#include <curl/curl.h>

#include <array>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/whole_file.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/objects/curl_authorities.h"

namespace trireme {
namespace {

constexpr absl::Duration kDownloadTimeout = absl::Seconds(3);
// A key that the issuer has withdrawn is accepted for this long.
constexpr absl::Duration kDownloadPeriod = absl::Minutes(1);
// A bad signature may come from a new key. Anyone can send one, so this limits
// the load on the issuer.
constexpr absl::Duration kDownloadPause = absl::Seconds(5);

size_t AppendDownloaded(char* bytes, size_t /*one*/, size_t count, void* to) {
  auto* const text = static_cast<std::string*>(to);
  text->append(bytes, count);
  return text->size() <= KeySet::kBytesMax ? count : 0;
}

absl::StatusOr<std::string> DownloadKeys(const IssuerConfig& issuer) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(
      curl_easy_init(), curl_easy_cleanup);
  if (handle == nullptr)
    return absl::InternalError("cannot initialize libcurl");
  CURL* const curl = handle.get();
  std::string text;
  std::array<char, CURL_ERROR_SIZE> error = {};
  curl_easy_setopt(curl, CURLOPT_URL, issuer.jwks_url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "https");
  TrustAuthorities(curl, issuer.ca);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS,
                   absl::ToInt64Milliseconds(kDownloadTimeout));
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_FAILONERROR, 1L);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error.data());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, AppendDownloaded);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &text);
  // KeySet::Parse reports a response that is too long.
  if (curl_easy_perform(curl) == CURLE_OK || text.size() > KeySet::kBytesMax)
    return text;
  return absl::UnavailableError(error.data());
}

absl::StatusOr<KeySet> LoadKeys(const IssuerConfig& issuer) {
  ASSIGN_OR_RETURN(
      const std::string json,
      issuer.jwks_file.empty()
          ? DownloadKeys(issuer)
          : ReadWholeFile("the file", issuer.jwks_file, KeySet::kBytesMax));
  return KeySet::Parse(json);
}

}  // namespace

absl::Status TokenIssuers::Verify(const IdentityToken& token, absl::Time now) {
  const auto issuer = absl::c_find_if(issuers_, [&](const IssuerConfig& one) {
    return one.issuer == token.issuer;
  });
  if (issuer == issuers_.end())
    return absl::InvalidArgumentError(
        absl::StrCat("its issuer '", token.issuer.substr(0, 255),
                     "' is not in this node's oidc_issuers"));
  const auto verifies = [&token](const Loaded& loaded) {
    return loaded.keys != nullptr && loaded.keys->Verifies(token);
  };
  const bool is_file = !issuer->jwks_file.empty();
  Loaded loaded =
      KeysOf(*issuer, is_file ? absl::ZeroDuration() : kDownloadPeriod, now);
  if (verifies(loaded)) return absl::OkStatus();
  if (!is_file) {
    loaded = KeysOf(*issuer, kDownloadPause, now);
    if (verifies(loaded)) return absl::OkStatus();
  }
  if (loaded.status.ok())
    return absl::InvalidArgumentError(
        "its signature does not match any public key of its issuer");
  return absl::UnavailableError(
      absl::StrCat("cannot load the public keys of ", token.issuer,
                   "; see the node's log for details"));
}

void TokenIssuers::Refresh(absl::Time now) {
  for (const IssuerConfig& issuer : issuers_)
    KeysOf(issuer, kDownloadPeriod, now);
}

TokenIssuers::Loaded TokenIssuers::KeysOf(const IssuerConfig& issuer,
                                          absl::Duration age_max,
                                          absl::Time now) {
  {
    absl::MutexLock lock(&mu_);
    Loaded& loaded = loaded_[issuer.issuer];
    if (absl::AbsDuration(now - loaded.attempted) < age_max) return loaded;
    loaded.attempted = now;
  }
  absl::StatusOr<KeySet> keys = LoadKeys(issuer);
  absl::MutexLock lock(&mu_);
  Loaded& loaded = loaded_[issuer.issuer];
  if (!keys.ok() && loaded.status.ok()) {
    LogError(absl::StrCat("cannot load the public keys of ", issuer.issuer,
                          " from ", issuer.jwks_file, issuer.jwks_url, ": ",
                          keys.status().message(),
                          "; previously loaded keys stay in use"));
  }
  loaded.status = keys.status();
  if (keys.ok()) loaded.keys = std::make_shared<const KeySet>(*std::move(keys));
  return loaded;
}

std::map<std::string, bool> TokenIssuers::Failures() const {
  std::map<std::string, bool> failures;
  absl::MutexLock lock(&mu_);
  for (const auto& [issuer, loaded] : loaded_)
    failures[issuer] = !loaded.status.ok();
  return failures;
}

}  // namespace trireme
