#include "storage/objects/s3_credential_source.h"

#include <arpa/inet.h>

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/objects/curl_connection.h"

namespace trireme {
namespace {

using FoundSource = absl::StatusOr<S3CredentialSource>;
using SourceKind = S3CredentialSource::Kind;

constexpr absl::string_view kEcsHost = "169.254.170.2";

S3CredentialSource NewSource(SourceKind kind, std::string name) {
  S3CredentialSource source;
  source.kind = kind;
  source.name = std::move(name);
  return source;
}

bool IsAnySet(const AwsSetting& one, const AwsSetting& other) {
  return !one.value.empty() || !other.value.empty();
}

absl::Status CheckBothAreSet(const AwsSetting& one, const AwsSetting& other) {
  if (!one.value.empty() && !other.value.empty()) return absl::OkStatus();
  const bool has_one = !one.value.empty();
  return absl::InvalidArgumentError(
      absl::StrCat((has_one ? one : other).source, " is set, but ",
                   (has_one ? other : one).source, " is missing"));
}

FoundSource ProcessSource(const AwsSetting& command) {
  auto words = SplitCredentialCommand(command.value);
  if (!words.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        command.source, " is invalid: ", words.status().message()));
  }
  S3CredentialSource source = NewSource(SourceKind::kProcess, command.source);
  source.command = *std::move(words);
  return source;
}

FoundSource WebIdentitySource(const AwsSettings& settings,
                              const AwsSetting& token_file,
                              absl::string_view region) {
  // The role comes from the same place as the token, if it is set there.
  AwsSetting role = settings.Profile("role_arn");
  if (role.value.empty() || absl::StartsWith(token_file.source, "AWS_")) {
    role = settings.Variable("AWS_ROLE_ARN");
  }
  absl::Status complete = CheckBothAreSet(token_file, role);
  if (!complete.ok()) return complete;
  const absl::StatusOr<AwsSetting> endpoint = settings.Endpoint("sts");
  if (!endpoint.ok()) return endpoint.status();
  S3CredentialSource source =
      NewSource(SourceKind::kWebIdentity,
                absl::StrCat("the web identity role ", role.value));
  source.role = role.value;
  source.session_name =
      settings.Find("AWS_ROLE_SESSION_NAME", "role_session_name").value;
  if (source.session_name.empty()) source.session_name = "trireme";
  source.url = endpoint->value.empty() ? "https://" + AwsHostOf("sts", region)
                                       : endpoint->value;
  source.url += "/";
  source.authorities = settings.Find("AWS_CA_BUNDLE", "ca_bundle").value;
  source.token_path = token_file.value;
  return source;
}

// Credentials may travel without TLS only within the machine: on loopback, or
// from the agents of ECS and EKS.
bool IsLocalCredentialsHost(const std::string& host) {
  in_addr address = {};
  if (inet_pton(AF_INET, host.c_str(), &address) == 1 &&
      ntohl(address.s_addr) >> 24 == 127) {
    return true;
  }
  return host == "localhost" || host == "[::1]" || host == kEcsHost ||
         host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

FoundSource ContainerSource(const AwsSettings& settings,
                            const AwsSetting& relative,
                            const AwsSetting& full) {
  const bool is_relative = !relative.value.empty();
  if (is_relative && relative.value[0] != '/') {
    return absl::InvalidArgumentError(
        absl::StrCat(relative.source, " must begin with a slash"));
  }
  S3CredentialSource source =
      NewSource(SourceKind::kContainer, (is_relative ? relative : full).source);
  source.url = is_relative ? absl::StrCat("http://", kEcsHost, relative.value)
                           : full.value;
  const std::optional<std::string> host = HostOfUrl(source.url);
  if (!host.has_value()) {
    return absl::InvalidArgumentError(
        absl::StrCat(source.name, " is not a valid http:// or https:// URL"));
  }
  if (absl::StartsWith(source.url, "http://") &&
      !IsLocalCredentialsHost(*host)) {
    return absl::InvalidArgumentError(absl::StrCat(
        source.name, " names the host ", *host,
        "; it must use https://, unless the host is a loopback address or the "
        "agent of ECS or EKS"));
  }
  source.authorities = settings.Find("AWS_CA_BUNDLE", "ca_bundle").value;
  source.token_path =
      settings.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE").value;
  source.token = settings.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN").value;
  return source;
}

absl::Status UnsupportedSetting(const AwsSettings& settings,
                                const AwsSetting& setting) {
  return absl::InvalidArgumentError(absl::StrCat(
      setting.source,
      " is not supported; select another profile that has "
      "`credential_process = aws configure export-credentials --profile ",
      settings.files().name, "`"));
}

// Null if the profile configures no credentials.
std::optional<FoundSource> ProfileSource(const AwsSettings& settings,
                                         absl::string_view region) {
  // A role comes first, as in AWS's tools. Keys beside it only serve to assume
  // it, and have other permissions.
  const AwsSetting role = settings.Profile("role_arn");
  const AwsSetting token_file = settings.Profile("web_identity_token_file");
  if (!role.value.empty()) {
    if (token_file.value.empty()) return UnsupportedSetting(settings, role);
    return WebIdentitySource(settings, token_file, region);
  }
  const AwsSetting id = settings.Profile("aws_access_key_id");
  const AwsSetting secret = settings.Profile("aws_secret_access_key");
  if (IsAnySet(id, secret)) {
    absl::Status complete = CheckBothAreSet(id, secret);
    if (!complete.ok()) return complete;
    S3CredentialSource source =
        NewSource(SourceKind::kProfile,
                  absl::StrCat("the profile '", settings.files().name, "'"));
    source.profile = settings.files();
    return source;
  }
  const AwsSetting command = settings.Profile("credential_process");
  if (!command.value.empty()) return ProcessSource(command);
  if (!token_file.value.empty()) {
    return WebIdentitySource(settings, token_file, region);
  }
  for (const char* name : {"sso_session", "sso_start_url", "login_session"}) {
    const AwsSetting unsupported = settings.Profile(name);
    if (!unsupported.value.empty())
      return UnsupportedSetting(settings, unsupported);
  }
  return std::nullopt;
}

}  // namespace

FoundSource S3CredentialSource::Find(const AwsSettings& settings,
                                     absl::string_view region) {
  // Our own variables come first, because AWS_ACCESS_KEY_ID may be a key for
  // Trireme itself.
  for (const std::string prefix : {"TRIREME_S3_", "AWS_"}) {
    const AwsSetting id = settings.Variable(prefix + "ACCESS_KEY_ID");
    const AwsSetting secret = settings.Variable(prefix + "SECRET_ACCESS_KEY");
    if (!IsAnySet(id, secret)) continue;
    absl::Status complete = CheckBothAreSet(id, secret);
    if (!complete.ok()) return complete;
    S3CredentialSource source = NewSource(Kind::kVariables, id.source);
    source.key = {id.value, secret.value,
                  settings.Variable(prefix + "SESSION_TOKEN").value};
    return source;
  }
  if (!settings.profile_status().ok()) return settings.profile_status();
  if (auto source = ProfileSource(settings, region)) return *std::move(source);

  const AwsSetting token_file =
      settings.Variable("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (IsAnySet(token_file, settings.Variable("AWS_ROLE_ARN"))) {
    return WebIdentitySource(settings, token_file, region);
  }
  const AwsSetting relative =
      settings.Variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const AwsSetting full =
      settings.Variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (IsAnySet(relative, full))
    return ContainerSource(settings, relative, full);
  return absl::InvalidArgumentError(
      "no credentials are configured; set TRIREME_S3_ACCESS_KEY_ID and "
      "TRIREME_S3_SECRET_ACCESS_KEY, run `aws configure`, or use a role "
      "(docs/operate/object-stores.md)");
}

absl::StatusOr<std::vector<std::string>> SplitCredentialCommand(
    absl::string_view command) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = '\0';
  for (size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    if (quote == '\0' && absl::ascii_isspace(c)) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    const bool escapes =
        c == '\\' && i + 1 < command.size() &&
        (quote == '\0' ||
         (quote == '"' && absl::StrContains("\"\\", command[i + 1])));
    if (escapes) {
      words.back() += command[++i];
    } else if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (quote != '\0' && c == quote) {
      quote = '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote != '\0') return absl::InvalidArgumentError("a quote is not closed");
  if (words.empty() || words[0].empty()) {
    return absl::InvalidArgumentError("it names no program");
  }
  return words;
}

}  // namespace trireme
