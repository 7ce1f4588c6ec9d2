#include "server/delivery/channels/firehose/endpoint_access.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/access/stored_secret.h"
#include "storage/base/errors.h"
#include "storage/objects/curl_connection.h"

namespace trireme {
namespace {

// A server may resolve such a path to one outside the allowed path.
bool MayLeavePath(absl::string_view url) {
  const std::string path = absl::AsciiStrToLower(url.substr(0, url.find('?')));
  for (const absl::string_view escape : {"\\", "%2e", "%2f", "%5c", "%25"}) {
    if (absl::StrContains(path, escape)) return true;
  }
  for (const absl::string_view segment : absl::StrSplit(path, '/')) {
    if (absl::StartsWith(segment, "..")) return true;
  }
  return false;
}

bool IsAtOrBelow(absl::string_view url, absl::string_view allowed) {
  return absl::ConsumePrefix(&url, absl::StripSuffix(allowed, "/")) &&
         (url.empty() || url[0] == '/' || url[0] == '?');
}

// A wrapped key opens only for the same delivery stream and the same server.
std::string AccessKeyLabel(const v1::FirehoseEndpoint& endpoint,
                           absl::string_view stream_name) {
  return absl::StrCat("deliverystream/", stream_name, "/",
                      OriginOfUrl(endpoint.url()));
}

}  // namespace

absl::StatusOr<AllowedEndpoint> FindAllowedEndpoint(const ChannelPlaces& places,
                                                    const std::string& url) {
  if (!HostOfUrl(url) || MayLeavePath(url)) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        "the endpoint's Url is invalid; use https://HOST[:PORT]/PATH without a "
        "user name, '..' or escaped separators");
  }
  const AllowedEndpoint* best = nullptr;
  for (const AllowedEndpoint& allowed : places.endpoints) {
    if (IsAtOrBelow(url, allowed.url) &&
        (best == nullptr || allowed.url.size() > best->url.size()))
      best = &allowed;
  }
  if (best != nullptr) return *best;
  // The query may hold a secret.
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat(
          "the endpoint's Url '", url.substr(0, url.find('?')),
          "' is not allowed; add it to `firehose.http_endpoints` in every "
          "node's configuration, or give --http-endpoint with --dev"));
}

absl::string_view OriginOfUrl(absl::string_view url) {
  return url.substr(0, url.find_first_of("/?#", url.find("//") + 2));
}

void SetAccessKey(absl::string_view key, const MasterKeys& master_keys,
                  absl::string_view stream_name,
                  v1::FirehoseEndpoint* endpoint) {
  StoredSecret stored;
  if (!key.empty()) {
    stored = StoredSecret::Wrap(key, master_keys, master_keys.current_id(),
                                AccessKeyLabel(*endpoint, stream_name));
  }
  endpoint->set_access_key(std::move(stored.text));
  endpoint->set_access_key_master_key(std::move(stored.master_key));
}

absl::StatusOr<std::string> AccessKeyOf(const v1::FirehoseEndpoint& endpoint,
                                        const MasterKeys& master_keys,
                                        absl::string_view stream_name) {
  const StoredSecret stored{endpoint.access_key(),
                            endpoint.access_key_master_key()};
  std::optional<std::string> key =
      stored.Unwrap(master_keys, AccessKeyLabel(endpoint, stream_name));
  if (key && IsValidHeaderValue(*key)) return *std::move(key);
  return MakeError(
      ErrorReason::kKmsNotFound,
      absl::StrCat("cannot decrypt the AccessKey of delivery stream '",
                   stream_name, "'; add master key ", stored.master_key,
                   " to `master_keys`, or set the AccessKey again"));
}

}  // namespace trireme
