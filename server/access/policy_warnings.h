// Finds the words of a valid policy that can never match, such as a misspelled
// action. They are not errors, because policies from AWS name many things that
// Trireme does not have.
#ifndef TRIREME_SERVER_ACCESS_POLICY_WARNINGS_H_
#define TRIREME_SERVER_ACCESS_POLICY_WARNINGS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "server/access/access_directory.h"
#include "server/access/accessed_resource.h"
#include "server/access/policy.h"
#include "server/base/api/resource_names.h"

namespace trireme {

// The resource that a policy is attached to, and the users that it may name.
struct PolicyAttachment {
  const AccessedResource* resource = nullptr;
  const AccessDirectory* users = nullptr;
};

// Each warning names the word and the nearest valid one. A policy that does not
// parse has no warnings.
std::vector<std::string> PolicyWarnings(absl::string_view json,
                                        Policy::Kind kind,
                                        const Account& account,
                                        const PolicyAttachment& attached = {});

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_POLICY_WARNINGS_H_
