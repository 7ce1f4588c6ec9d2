// Selects the source of the credentials for S3 from the settings, without
// contacting it (docs/operate/object-stores.md#credentials).
#ifndef TRIREME_STORAGE_OBJECTS_S3_CREDENTIAL_SOURCE_H_
#define TRIREME_STORAGE_OBJECTS_S3_CREDENTIAL_SOURCE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/objects/aws_settings.h"

namespace trireme {

struct S3Key {
  std::string id, secret;
  std::string session_token;  // Empty for a long-term key.
  absl::Time expires = absl::InfiniteFuture();

  bool operator==(const S3Key&) const = default;
};

struct S3CredentialSource {
  enum class Kind { kVariables, kProfile, kProcess, kWebIdentity, kContainer };

  // The first source that is configured. One that is configured incompletely is
  // an error, because the next one may have someone else's permissions.
  static absl::StatusOr<S3CredentialSource> Find(const AwsSettings& settings,
                                                 absl::string_view region);

  Kind kind = Kind::kVariables;
  std::string name;  // For messages.

  S3Key key;                         // kVariables
  AwsProfileFiles profile;           // kProfile
  std::vector<std::string> command;  // kProcess
  std::string role, session_name;    // kWebIdentity
  // kWebIdentity and kContainer. The file takes precedence over `token`.
  std::string url, authorities, token_path, token;
};

// Splits a command into words by the quoting rules of a POSIX shell. Nothing is
// expanded.
absl::StatusOr<std::vector<std::string>> SplitCredentialCommand(
    absl::string_view command);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_CREDENTIAL_SOURCE_H_
