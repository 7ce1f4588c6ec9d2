#include "storage/objects/s3_credential_fetch.h"

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/processes/child_process.h"
#include "proto/common/text/whole_file.h"
#include "storage/objects/curl_connection.h"
#include "storage/objects/xml_text.h"

namespace trireme {
namespace {

constexpr size_t kCredentialBytesMax = 64u << 10;
constexpr absl::Duration kProcessTimeout = absl::Minutes(1);
constexpr absl::Duration kCredentialIdleTimeout = absl::Seconds(10);

absl::StatusOr<S3Key> CheckedKey(S3Key key) {
  if (key.id.empty() || key.secret.empty()) {
    return absl::FailedPreconditionError(key.id.empty()
                                             ? "AccessKeyId is missing"
                                             : "SecretAccessKey is missing");
  }
  if (!IsValidHeaderValue(key.id) || !IsValidHeaderValue(key.secret) ||
      !IsValidHeaderValue(key.session_token)) {
    return absl::FailedPreconditionError(
        "the key contains a line break or another control character");
  }
  return key;
}

absl::StatusOr<S3Key> KeyOfFields(
    absl::FunctionRef<std::string(const char* name)> field,
    const char* token_field) {
  S3Key key = {field("AccessKeyId"), field("SecretAccessKey"),
               field(token_field)};
  const std::string expiration = field("Expiration");
  if (!expiration.empty() &&
      !absl::ParseTime(absl::RFC3339_full, expiration, &key.expires, nullptr)) {
    return absl::FailedPreconditionError(
        absl::StrCat("Expiration is '", PrintableText(expiration),
                     "'; it must be a time such as 2030-01-31T12:00:00Z"));
  }
  return CheckedKey(std::move(key));
}

absl::StatusOr<S3Key> KeyOfJson(absl::string_view text, const char* token_field,
                                bool has_version) {
  const nlohmann::json json = nlohmann::json::parse(
      text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) {
    return absl::FailedPreconditionError("it did not return a JSON object");
  }
  const auto version = json.find("Version");
  if (has_version && (version == json.end() || *version != 1)) {
    return absl::FailedPreconditionError("the field Version must be 1");
  }
  const char* mistyped = nullptr;
  absl::StatusOr<S3Key> key = KeyOfFields(
      [&](const char* name) {
        const auto found = json.find(name);
        if (found == json.end() || found->is_null()) return std::string();
        if (found->is_string()) return found->get<std::string>();
        mistyped = name;
        return std::string();
      },
      token_field);
  if (mistyped == nullptr) return key;
  return absl::FailedPreconditionError(
      absl::StrCat("the field ", mistyped, " must be a string"));
}

absl::StatusOr<S3Key> ReadProfileKey(const AwsProfileFiles& files) {
  auto profile = files.Read();
  if (!profile.ok()) return profile.status();
  return CheckedKey({(*profile)["aws_access_key_id"],
                     (*profile)["aws_secret_access_key"],
                     (*profile)["aws_session_token"]});
}

absl::StatusOr<S3Key> RunCredentialProcess(std::vector<std::string> command,
                                           const S3Retries& retries) {
  const absl::StatusOr<std::string> program = FindProgram(command[0]);
  if (!program.ok()) {
    return absl::FailedPreconditionError(program.status().message());
  }
  command[0] = *program;
  const auto child = ChildProcess::Start(command, {});
  if (!child.ok()) return child.status();
  (*child)->CloseInput();
  const absl::Duration deadline = retries.clock->Uptime() + kProcessTimeout;
  std::string output;
  for (;;) {
    // Reading after the check for its end misses none of its output.
    const std::optional<ProcessEnd> end = (*child)->End();
    (*child)->Read(&output);
    if (output.size() > kCredentialBytesMax) {
      return absl::FailedPreconditionError(absl::StrCat(
          *program, " printed more than ", kCredentialBytesMax, " bytes"));
    }
    if (end.has_value()) {
      if (end->ok()) return ParseProcessKey(output);
      return absl::FailedPreconditionError(
          absl::StrCat(*program, " ended with ", end->ToString()));
    }
    absl::Status cancelled = retries.CheckCancelled();
    if (!cancelled.ok()) return cancelled;
    if (retries.clock->Uptime() > deadline) {
      return absl::UnavailableError(
          absl::StrCat(*program, " did not end within ",
                       absl::FormatDuration(kProcessTimeout)));
    }
    (*child)->Await(/*to_write=*/false, S3Retries::kPollInterval);
  }
}

// The file is read each time, because its owner rotates the token.
absl::StatusOr<std::string> ReadSourceToken(const S3CredentialSource& source) {
  absl::StatusOr<std::string> token = source.token;
  if (!source.token_path.empty()) {
    token = ReadWholeFile("", source.token_path, kCredentialBytesMax,
                          absl::StatusCode::kFailedPrecondition);
    if (!token.ok()) return token;
  }
  absl::StripAsciiWhitespace(&*token);
  if (token->empty() && !source.token_path.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the token file ", source.token_path, " is empty"));
  }
  if (!IsValidHeaderValue(*token)) {
    return absl::FailedPreconditionError(
        "the token contains a line break or another control character");
  }
  return token;
}

// Calls STS or the container's endpoint.
absl::StatusOr<S3Key> RequestKey(const S3CredentialSource& source,
                                 const S3Retries& retries) {
  const absl::StatusOr<std::string> token = ReadSourceToken(source);
  if (!token.ok()) return token.status();
  const bool is_sts = source.kind == S3CredentialSource::Kind::kWebIdentity;
  CurlRequest request;
  request.url = source.url;
  request.authorities = source.authorities;
  request.idle_timeout = kCredentialIdleTimeout;
  request.response_bytes_max = kCredentialBytesMax;
  std::string form;
  if (is_sts) {
    form = absl::StrCat(
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=",
        UrlEncode(source.role),
        "&RoleSessionName=", UrlEncode(source.session_name),
        "&WebIdentityToken=", UrlEncode(*token));
    request.method = "POST";
    request.body = form;
    request.headers = {"content-type: application/x-www-form-urlencoded"};
  } else {
    // A proxy must not see the credentials, and cannot reach a local address.
    request.bypasses_proxy = absl::StartsWith(source.url, "http://");
    request.headers = {"accept: application/json"};
    if (!token->empty()) request.headers.push_back("authorization: " + *token);
  }
  const auto answer = CurlConnection().Send(request, retries);
  const absl::Status status = answer.ok() ? StatusOf(*answer) : answer.status();
  if (status.ok()) {
    return is_sts ? ParseStsKey(answer->body) : ParseContainerKey(answer->body);
  }
  // To the store's callers, codes such as NotFound would describe an object.
  const bool keeps_code = absl::IsUnavailable(status) ||
                          absl::IsCancelled(status) ||
                          absl::IsPermissionDenied(status);
  return absl::Status(
      keeps_code ? status.code() : absl::StatusCode::kFailedPrecondition,
      absl::StrCat(HostOfUrl(source.url).value_or(""), ": ", status.message()));
}

}  // namespace

absl::StatusOr<S3Key> FetchS3Key(const S3CredentialSource& source,
                                 const S3Retries& retries) {
  using Kind = S3CredentialSource::Kind;
  if (source.kind == Kind::kVariables) return CheckedKey(source.key);
  if (source.kind == Kind::kProfile) return ReadProfileKey(source.profile);
  if (source.kind == Kind::kProcess) {
    return RunCredentialProcess(source.command, retries);
  }
  return RequestKey(source, retries);
}

absl::StatusOr<S3Key> ParseProcessKey(absl::string_view json) {
  return KeyOfJson(json, "SessionToken", /*has_version=*/true);
}

absl::StatusOr<S3Key> ParseContainerKey(absl::string_view json) {
  return KeyOfJson(json, "Token", /*has_version=*/false);
}

absl::StatusOr<S3Key> ParseStsKey(absl::string_view xml) {
  return KeyOfFields(
      [xml](const char* name) {
        return std::string(absl::StripAsciiWhitespace(XmlText(xml, name)));
      },
      "SessionToken");
}

}  // namespace trireme
