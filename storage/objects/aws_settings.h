// The settings that AWS's tools share: environment variables, and a profile in
// the files of `aws configure` (docs/operate/object-stores.md).
#ifndef TRIREME_STORAGE_OBJECTS_AWS_SETTINGS_H_
#define TRIREME_STORAGE_OBJECTS_AWS_SETTINGS_H_

#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// Returns an environment variable, or an empty string if it is not set.
using AwsVariables = absl::FunctionRef<std::string(const char* name)>;

// Where a profile is stored.
struct AwsProfileFiles {
  std::string name;
  std::string credentials_path;
  std::string config_path;
  std::string selector = "AWS_PROFILE";  // The variable that names it.

  // Its settings. Those of its `services` section are named as in
  // "services.s3.endpoint_url". A file that does not exist counts as empty.
  absl::StatusOr<std::map<std::string, std::string>> Read() const;
};

struct AwsSetting {
  std::string value;   // Empty if it is not set.
  std::string source;  // The variable or profile setting, for messages.
};

// Lives for the duration of one call, because it refers to `variables`.
class AwsSettings {
 public:
  explicit AwsSettings(AwsVariables variables);

  const AwsProfileFiles& files() const { return files_; }
  // An error if a file is unreadable or the selected profile does not exist.
  const absl::Status& profile_status() const { return profile_status_; }

  AwsSetting Variable(const std::string& name) const;
  AwsSetting Profile(const std::string& name) const;
  // The variable if it is set, and otherwise the profile's setting.
  AwsSetting Find(const std::string& variable, const std::string& name) const;
  // The configured endpoint of "s3" or "sts", without a trailing slash. Its
  // value is empty if there is none.
  absl::StatusOr<AwsSetting> Endpoint(absl::string_view service) const;

 private:
  const AwsVariables variables_;
  AwsProfileFiles files_;
  std::map<std::string, std::string> profile_;
  absl::Status profile_status_;
};

bool IsValidAwsRegion(absl::string_view region);
// Such as "s3.eu-west-1.amazonaws.com".
std::string AwsHostOf(absl::string_view service, absl::string_view region);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_AWS_SETTINGS_H_
