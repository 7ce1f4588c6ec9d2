#include "server/delivery/channels/firehose/endpoint_access.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/access/stored_secret.h"
#include "storage/backup/plain_secrets.h"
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

std::string QueryLabel(const v1::ChannelRow& row) {
  return AccessKeyLabel(row.firehose().delivery().endpoint(), row.name()) + "?";
}

// The settings have a copy of the URL, for DescribeDeliveryStream.
void ReplaceEndpointUrl(const std::string& url, v1::FirehoseRow* firehose) {
  const auto field = [](const std::string& value) {
    return "\"Url\":" +
           nlohmann::json(value).dump(-1, ' ', false,
                                      nlohmann::json::error_handler_t::replace);
  };
  v1::FirehoseEndpoint& endpoint =
      *firehose->mutable_delivery()->mutable_endpoint();
  absl::StrReplaceAll({{field(endpoint.url()), field(url)}},
                      firehose->mutable_settings());
  endpoint.set_url(url);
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
  const std::string& query_key = endpoint.withheld_query_master_key();
  if (stored.master_key == kLeftOutMasterKey ||
      query_key == kLeftOutMasterKey) {
    return MakeError(
        ErrorReason::kKmsNotFound,
        absl::StrCat("delivery stream '", stream_name,
                     "' was restored from a backup without its secrets; give "
                     "the Url and the AccessKey again with UpdateDestination"));
  }
  if (!query_key.empty()) {
    return MakeError(
        ErrorReason::kKmsNotFound,
        absl::StrCat("the Url of the restored delivery stream '", stream_name,
                     "' is not decrypted yet; if that lasts, add master key ",
                     query_key, " to `master_keys`, or set the Url again"));
  }
  std::optional<std::string> key =
      stored.Unwrap(master_keys, AccessKeyLabel(endpoint, stream_name));
  if (key && IsValidHeaderValue(*key)) return *std::move(key);
  return MakeError(
      ErrorReason::kKmsNotFound,
      absl::StrCat("cannot decrypt the AccessKey of delivery stream '",
                   stream_name, "'; add master key ", stored.master_key,
                   " to `master_keys`, or set the AccessKey again"));
}

void WithholdEndpointSecrets(const MasterKeys& master_keys,
                             v1::ChannelRow* row) {
  const auto withhold = [&](absl::string_view secret, absl::string_view label) {
    const std::string current = master_keys.current_id();
    return current.empty()
               ? StoredSecret{"", std::string(kLeftOutMasterKey)}
               : StoredSecret::Wrap(secret, master_keys, current, label);
  };
  v1::FirehoseEndpoint& endpoint =
      *row->mutable_firehose()->mutable_delivery()->mutable_endpoint();
  if (!endpoint.access_key().empty() &&
      endpoint.access_key_master_key().empty()) {
    const StoredSecret key =
        withhold(endpoint.access_key(), AccessKeyLabel(endpoint, row->name()));
    endpoint.set_access_key(key.text);
    endpoint.set_access_key_master_key(key.master_key);
  }
  const size_t at = endpoint.url().find('?');
  if (at == std::string::npos) return;
  const StoredSecret query =
      withhold(endpoint.url().substr(at), QueryLabel(*row));
  endpoint.set_withheld_query(query.text);
  endpoint.set_withheld_query_master_key(query.master_key);
  ReplaceEndpointUrl(endpoint.url().substr(0, at), row->mutable_firehose());
}

bool RestoreEndpointQuery(const MasterKeys& master_keys, v1::ChannelRow* row) {
  const v1::FirehoseEndpoint& found = row->firehose().delivery().endpoint();
  if (found.withheld_query().empty()) return false;
  const std::optional<std::string> query =
      StoredSecret{found.withheld_query(), found.withheld_query_master_key()}
          .Unwrap(master_keys, QueryLabel(*row));
  if (!query.has_value()) return false;
  v1::FirehoseRow* const firehose = row->mutable_firehose();
  ReplaceEndpointUrl(found.url() + *query, firehose);
  v1::FirehoseEndpoint& endpoint =
      *firehose->mutable_delivery()->mutable_endpoint();
  endpoint.clear_withheld_query();
  endpoint.clear_withheld_query_master_key();
  return true;
}

}  // namespace trireme
