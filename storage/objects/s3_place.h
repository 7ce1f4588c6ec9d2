// S3Place is an s3://BUCKET/PREFIX with its endpoint, region and source of
// credentials (docs/operate/object-stores.md).
#ifndef TRIREME_STORAGE_OBJECTS_S3_PLACE_H_
#define TRIREME_STORAGE_OBJECTS_S3_PLACE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/objects/aws_settings.h"
#include "storage/objects/s3_credential_source.h"

namespace trireme {

struct S3Place {
  // The environment of this process.
  static std::string VariableHere(const char* name);

  // "s3:" and whatever follows: a slash may be missing.
  static bool IsMeantBy(absl::string_view place);
  // Reads the variables and the profile, but contacts no service. Errors:
  // InvalidArgument, which names the setting.
  static absl::StatusOr<S3Place> Parse(absl::string_view place,
                                       AwsVariables variables);

  // The bucket's URL in `region`, without a trailing slash.
  std::string Url() const;
  // Whether the endpoint is one of Amazon S3.
  bool IsAmazon() const;

  std::string name;  // As it was given, without a slash at the end.
  std::string bucket;
  std::string prefix;  // Of each object's key: empty, or ends with a slash.
  std::string region;
  AwsSetting endpoint;             // Its value is empty for AWS.
  bool is_virtual_hosted = false;  // The bucket is part of the host name.
  std::string authorities;         // A file; empty: those of the system.
  S3CredentialSource credentials;
  std::string kms_key;  // These two as in ObjectStoreOptions.
  std::string expected_owner;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_PLACE_H_
