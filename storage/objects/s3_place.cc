#include "storage/objects/s3_place.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "storage/objects/curl_connection.h"

namespace trireme {
namespace {

constexpr absl::string_view kScheme = "s3://";
constexpr size_t kBucketBytesMax = 63;

bool IsValidBucket(absl::string_view bucket) {
  return !bucket.empty() && bucket.size() <= kBucketBytesMax &&
         std::all_of(bucket.begin(), bucket.end(), [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains("-._", c);
         });
}

// A wildcard certificate matches no name with a dot, and a host name has no
// underscore and no upper case.
bool FitsHostName(absl::string_view bucket) {
  return std::all_of(bucket.begin(), bucket.end(), [](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-';
  });
}

absl::Status ApplySettings(const AwsSettings& settings, S3Place* place) {
  AwsSetting region = settings.Variable("AWS_REGION");
  if (region.value.empty()) {
    region = settings.Find("AWS_DEFAULT_REGION", "region");
  }
  place->region = region.value.empty() ? "us-east-1" : region.value;
  if (!IsValidAwsRegion(place->region)) {
    return absl::InvalidArgumentError(absl::StrCat(
        region.source, " is '", region.value, "', which is not a region name"));
  }
  absl::StatusOr<AwsSetting> endpoint = settings.Endpoint("s3");
  if (!endpoint.ok()) return endpoint.status();
  place->endpoint = *std::move(endpoint);

  const AwsSetting style = settings.Profile("s3.addressing_style");
  const bool is_automatic = style.value.empty() || style.value == "auto";
  if (!is_automatic && style.value != "path" && style.value != "virtual") {
    return absl::InvalidArgumentError(
        absl::StrCat(style.source, " is '", style.value,
                     "'; it must be auto, path or virtual"));
  }
  place->is_virtual_hosted =
      FitsHostName(place->bucket) &&
      (is_automatic ? place->endpoint.value.empty() : style.value == "virtual");
  place->authorities = settings.Find("AWS_CA_BUNDLE", "ca_bundle").value;

  auto credentials = S3CredentialSource::Find(settings, place->region);
  if (!credentials.ok()) return credentials.status();
  place->credentials = *std::move(credentials);
  return absl::OkStatus();
}

}  // namespace

std::string S3Place::VariableHere(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

bool S3Place::IsMeantBy(absl::string_view place) {
  return absl::StartsWithIgnoreCase(place, kScheme.substr(0, 3));
}

absl::StatusOr<S3Place> S3Place::Parse(absl::string_view place,
                                       AwsVariables variables) {
  while (absl::ConsumeSuffix(&place, "/")) {
  }
  const auto refuse = [place](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat(place, ": ", why));
  };
  S3Place found;
  found.name = std::string(place);
  absl::string_view path = place;
  const bool has_scheme = absl::StartsWithIgnoreCase(path, kScheme);
  path.remove_prefix(has_scheme ? kScheme.size() : path.size());
  found.bucket = std::string(path.substr(0, path.find('/')));
  if (!IsValidBucket(found.bucket)) {
    return refuse(
        "the bucket name is missing or invalid; use the form "
        "s3://BUCKET/PREFIX");
  }
  if (found.bucket.size() < path.size()) {
    found.prefix = absl::StrCat(path.substr(found.bucket.size() + 1), "/");
  }
  const absl::Status applied = ApplySettings(AwsSettings(variables), &found);
  if (!applied.ok()) return refuse(applied.message());
  return found;
}

bool S3Place::IsAmazon() const {
  if (endpoint.value.empty()) return true;
  const std::string host =
      absl::AsciiStrToLower(HostOfUrl(endpoint.value).value_or(""));
  // Load balancers and virtual machines have names in these domains too.
  return (absl::StartsWith(host, "s3") || absl::StrContains(host, ".s3.")) &&
         !absl::StrContains(host, ".elb.") &&
         (absl::EndsWith(host, ".amazonaws.com") ||
          absl::EndsWith(host, ".amazonaws.com.cn"));
}

std::string S3Place::Url() const {
  std::string url = endpoint.value.empty()
                        ? "https://" + AwsHostOf("s3", region)
                        : endpoint.value;
  if (!is_virtual_hosted) return absl::StrCat(url, "/", bucket);
  return url.insert(url.find("://") + 3, bucket + ".");
}

}  // namespace trireme
