// What a call is, as policies may ask of it: who wants to do what to which
// resource, from where, when (docs/reference/policies.md#conditions).
#ifndef TRIREME_SERVER_ACCESS_ACCESS_FACTS_H_
#define TRIREME_SERVER_ACCESS_ACCESS_FACTS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "server/base/api/resource_names.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// The values of a request, other than its resource, that conditions can test.
struct RequestValues {
  Tags tags;  // That it sets.
  std::vector<std::string> removed_tag_keys;
  std::string metric_namespace;
  std::optional<bool> disabled = std::nullopt;  // Of an access key.
};

// The views and pointers belong to who asks.
struct AccessFacts {
  absl::string_view action;         // "kinesis:PutRecord".
  absl::string_view former_action;  // See ActionName.
  absl::string_view resource;  // An ARN; "*": the call is about no single one.
  // Other ARNs by which a policy may name the resource.
  absl::Span<const std::string> resource_aliases;
  absl::string_view resource_name;      // Of a queue or a channel.
  const Tags* resource_tags = nullptr;  // Null: it has none.
  // The resource is a consumer group that other users own.
  bool is_others_group = false;
  // Set when the call only implies this action, as receiving from a queue
  // implies reading its stream. A NotAction or NotResource that exempts the
  // call itself exempts this action, too.
  const AccessFacts* implied_by = nullptr;

  absl::string_view user;  // Who calls; empty: nobody knows.
  bool is_role = false;
  absl::string_view session_name;  // Of a role.
  std::optional<absl::Time> session_issued;
  Account account;
  absl::string_view address;  // The caller's, without its port.
  bool secure = false;        // By TLS.
  absl::Time now;
  const RequestValues* request = nullptr;  // Null: it has none.
};

// The values of a condition's key, e.g. "aws:SourceIp". Empty: this call has
// none. Nothing: Trireme does not know the key.
std::optional<std::vector<std::string>> FindFact(const AccessFacts& facts,
                                                 absl::string_view key);

// The keys that FindFact knows. Those that end in '/' are prefixes.
std::vector<absl::string_view> ConditionKeys();

// "arn:aws:iam::000000000000:user/NAME".
std::string UserArn(const Account& account, absl::string_view user);
// "arn:aws:iam::000000000000:role/NAME".
std::string RoleArn(const Account& account, absl::string_view role);
// "arn:aws:sts::000000000000:assumed-role/NAME/SESSION".
std::string AssumedRoleArn(const Account& account, absl::string_view role,
                           absl::string_view session_name);

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_ACCESS_FACTS_H_
