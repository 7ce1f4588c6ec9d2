// Gets a key from a source of credentials. No message contains a secret.
#ifndef TRIREME_STORAGE_OBJECTS_S3_CREDENTIAL_FETCH_H_
#define TRIREME_STORAGE_OBJECTS_S3_CREDENTIAL_FETCH_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/objects/s3_credential_source.h"
#include "storage/objects/s3_retries.h"

namespace trireme {

// Makes one attempt. Errors: Cancelled; Unavailable if another attempt may
// succeed; PermissionDenied; FailedPrecondition.
absl::StatusOr<S3Key> FetchS3Key(const S3CredentialSource& source,
                                 const S3Retries& retries);

// The output of a credential_process.
absl::StatusOr<S3Key> ParseProcessKey(absl::string_view json);
// The response of a container's credentials endpoint.
absl::StatusOr<S3Key> ParseContainerKey(absl::string_view json);
// The response to AssumeRoleWithWebIdentity.
absl::StatusOr<S3Key> ParseStsKey(absl::string_view xml);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_CREDENTIAL_FETCH_H_
