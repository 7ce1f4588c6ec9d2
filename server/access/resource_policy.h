// What the policies of streams, consumers, queues and channels have in common.
#ifndef TRIREME_SERVER_ACCESS_RESOURCE_POLICY_H_
#define TRIREME_SERVER_ACCESS_RESOURCE_POLICY_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/base/api/settings_api.h"

namespace trireme {

// ValidationException without one, InvalidArgumentException for one that is too
// long or no JSON object.
absl::Status CheckPolicy(const PutPolicyRequest& request);
// As GetResourcePolicy tells it; empty: the resource has none.
std::string PolicyOrNone(const std::string& policy);
absl::Status NoPolicy(absl::string_view arn);

// The policy with a principal that matches nobody wherever it grants something
// to this user or role. Nothing if it grants them nothing by name.
std::optional<std::string> WithoutGrants(absl::string_view policy,
                                         const Account& account,
                                         absl::string_view user);

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_RESOURCE_POLICY_H_
