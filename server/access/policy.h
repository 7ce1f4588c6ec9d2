// Policy says who may do what, in the language of AWS's IAM
// (docs/reference/policies.md): of a user, what he may do; of a stream or a
// consumer, who may do what to it. Immutable.
#ifndef TRIREME_SERVER_ACCESS_POLICY_H_
#define TRIREME_SERVER_ACCESS_POLICY_H_

#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/access_facts.h"
#include "server/access/policy_conditions.h"
#include "server/access/policy_text.h"

namespace trireme {

enum class PolicyEffect {
  kNone,  // It does not say.
  kAllow,
  kDeny,  // Whatever other policies allow.
};

// A statement, for showing it to people.
struct StatementText {
  size_t index = 0;  // In its policy, from 0.
  std::string json;
};

struct PolicyDecision {
  PolicyEffect effect = PolicyEffect::kNone;
  std::shared_ptr<const StatementText> statement;  // Null with kNone.
};

class Policy {
 public:
  // Whose it is: a user's has no Principal, a resource's must have one.
  enum class Kind { kOfUser, kOfResource };

  // A member that a call must match, or, as Not..., must not.
  struct Texts {
    std::vector<PolicyText> any_of;
    bool negated = false;
  };
  struct Statement {
    bool allows = false;
    Texts actions;
    std::optional<Texts> resources;   // Nothing: any.
    std::optional<Texts> principals;  // Nothing: anyone.
    PolicyConditions conditions;
    std::shared_ptr<const StatementText> text;
  };

  // InvalidArgument names the member that cannot be read.
  static absl::StatusOr<Policy> Parse(absl::string_view json, Kind kind);

  PolicyDecision Decide(const AccessFacts& facts) const;
  // Whether it allows that whatever its conditions come to.
  bool AllowsAlways(const AccessFacts& facts) const;

  const std::vector<Statement>& statements() const { return statements_; }

 private:
  static absl::StatusOr<Statement> ParseStatement(const nlohmann::json& json,
                                                  Kind kind);
  // The member `name` or "Not" and `name`; nothing when neither is there.
  static absl::StatusOr<std::optional<Texts>> ParseTexts(
      const nlohmann::json& statement, const std::string& name);

  std::vector<Statement> statements_;
};

// Returns kInvalidArgument if `policy` is too long or cannot be parsed.
absl::Status CheckPolicyText(absl::string_view policy, Policy::Kind kind);

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_POLICY_H_
