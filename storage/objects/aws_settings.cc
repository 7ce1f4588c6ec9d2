#include "storage/objects/aws_settings.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/whole_file.h"
#include "storage/objects/aws_profile.h"
#include "storage/objects/curl_connection.h"

namespace trireme {
namespace {

constexpr size_t kProfileFileBytesMax = 16u << 20;
constexpr size_t kRegionBytesMax = 63;

absl::StatusOr<std::string> ReadProfileFile(const std::string& path) {
  if (access(path.c_str(), F_OK) != 0) return "";
  return ReadWholeFile("", path, kProfileFileBytesMax,
                       absl::StatusCode::kFailedPrecondition);
}

}  // namespace

absl::StatusOr<std::map<std::string, std::string>> AwsProfileFiles::Read()
    const {
  const absl::StatusOr<std::string> credentials =
      ReadProfileFile(credentials_path);
  if (!credentials.ok()) return credentials.status();
  const absl::StatusOr<std::string> config = ReadProfileFile(config_path);
  if (!config.ok()) return config.status();
  // Of two values with the same name, merge() keeps the first.
  std::map<std::string, std::string> profile =
      ReadAwsProfile(*credentials, name);
  profile.merge(ReadAwsProfile(*config, "profile " + name));
  if (name == "default") profile.merge(ReadAwsProfile(*config, name));
  if (const auto services = profile.find("services");
      services != profile.end()) {
    const auto section =
        ReadAwsProfile(*config, "services " + services->second);
    if (section.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the profile '", name, "' refers to [services ", services->second,
          "], which is missing or empty in ", config_path));
    }
    for (const auto& [key, value] : section) profile["services." + key] = value;
  }
  if (profile.empty() && name != "default" &&
      !absl::StrContains(*config, absl::StrCat("[profile ", name, "]"))) {
    return absl::FailedPreconditionError(
        absl::StrCat(selector, " is '", name, "', but neither ", config_path,
                     " nor ", credentials_path, " has that profile"));
  }
  return profile;
}

AwsSettings::AwsSettings(AwsVariables variables) : variables_(variables) {
  const auto variable_or = [&](const char* name, const std::string& otherwise) {
    const std::string value = variables(name);
    return value.empty() ? otherwise : value;
  };
  const std::string directory = variables("HOME") + "/.aws/";
  const char* const selector =
      variables("AWS_PROFILE").empty() ? "AWS_DEFAULT_PROFILE" : "AWS_PROFILE";
  files_ = {
      variable_or(selector, "default"),
      variable_or("AWS_SHARED_CREDENTIALS_FILE", directory + "credentials"),
      variable_or("AWS_CONFIG_FILE", directory + "config"), selector};
  auto profile = files_.Read();
  profile_status_ = profile.status();
  if (profile.ok()) profile_ = *std::move(profile);
}

AwsSetting AwsSettings::Variable(const std::string& name) const {
  return {variables_(name.c_str()), name};
}

AwsSetting AwsSettings::Profile(const std::string& name) const {
  const auto found = profile_.find(name);
  return {found == profile_.end() ? "" : found->second,
          absl::StrCat(name, " of the profile '", files_.name, "'")};
}

AwsSetting AwsSettings::Find(const std::string& variable,
                             const std::string& name) const {
  const AwsSetting found = Variable(variable);
  return found.value.empty() ? Profile(name) : found;
}

absl::StatusOr<AwsSetting> AwsSettings::Endpoint(
    absl::string_view service) const {
  if (absl::EqualsIgnoreCase(Find("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
                                  "ignore_configured_endpoint_urls")
                                 .value,
                             "true")) {
    return AwsSetting();
  }
  for (AwsSetting endpoint :
       {Variable("AWS_ENDPOINT_URL_" + absl::AsciiStrToUpper(service)),
        Variable("AWS_ENDPOINT_URL"),
        Profile(absl::StrCat("services.", service, ".endpoint_url")),
        Profile("endpoint_url")}) {
    if (endpoint.value.empty()) continue;
    if (!HostOfUrl(endpoint.value).has_value() ||
        endpoint.value.find_first_of("?#") != std::string::npos) {
      // A URL with a user name may have a password, too.
      const bool may_be_secret = absl::StrContains(endpoint.value, '@');
      return absl::InvalidArgumentError(absl::StrCat(
          endpoint.source, " is ",
          may_be_secret ? "a URL with a user name"
                        : absl::StrCat("'", endpoint.value, "'"),
          "; it must have the form https://HOST[:PORT] or http://HOST[:PORT]"));
    }
    while (absl::EndsWith(endpoint.value, "/")) endpoint.value.pop_back();
    return endpoint;
  }
  // The profile that cannot be read might have named another service than AWS.
  if (!profile_status_.ok()) return profile_status_;
  return AwsSetting();
}

bool IsValidAwsRegion(absl::string_view region) {
  return !region.empty() && region.size() <= kRegionBytesMax &&
         std::all_of(region.begin(), region.end(),
                     [](char c) { return absl::ascii_isalnum(c) || c == '-'; });
}

std::string AwsHostOf(absl::string_view service, absl::string_view region) {
  constexpr std::pair<absl::string_view, absl::string_view> kPartitions[] = {
      {"cn-", "amazonaws.com.cn"},    {"eusc-", "amazonaws.eu"},
      {"us-iso-", "c2s.ic.gov"},      {"us-isob-", "sc2s.sgov.gov"},
      {"eu-isoe-", "cloud.adc-e.uk"}, {"us-isof-", "csp.hci.ic.gov"}};
  absl::string_view domain = "amazonaws.com";
  for (const auto& [prefix, other] : kPartitions) {
    if (absl::StartsWith(region, prefix)) domain = other;
  }
  return absl::StrCat(service, ".", region, ".", domain);
}

}  // namespace trireme
