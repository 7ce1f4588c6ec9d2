// PolicyConditions is the Condition of a policy's statement: operators, the
// keys they look at, and the values they compare with
// (docs/reference/policies.md#conditions). All of them must hold.
#ifndef TRIREME_SERVER_ACCESS_POLICY_CONDITIONS_H_
#define TRIREME_SERVER_ACCESS_POLICY_CONDITIONS_H_

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/access_facts.h"
#include "server/access/policy_text.h"

namespace trireme {

// Compares a call's value with one of a policy.
struct ConditionOperator;

class PolicyConditions {
 public:
  enum class Outcome {
    kHold,
    kFail,
    kUnknown,  // One has an unknown key, or its key's values disagree.
  };

  PolicyConditions() = default;  // None, which hold.
  // InvalidArgument names the operator or value that cannot be read. Keys that
  // Trireme does not know are no error.
  static absl::StatusOr<PolicyConditions> Parse(const nlohmann::json& block);

  Outcome Check(const AccessFacts& facts) const;
  bool empty() const { return conditions_.empty(); }
  std::vector<absl::string_view> Keys() const;
  // Describes a value that was probably meant for another operator.
  std::optional<std::string> FindWrongOperator() const;

 private:
  enum class Quantifier { kSingle, kAll, kAny };
  struct Condition {
    const ConditionOperator* compare = nullptr;  // Null: whether there is one.
    Quantifier quantifier = Quantifier::kSingle;
    bool if_exists = false;
    std::string key;
    std::vector<PolicyText> wanted;  // One of them.
  };

  static absl::StatusOr<Condition> ParseOperator(absl::string_view name);
  static Outcome Check(const Condition& condition, const AccessFacts& facts);

  std::vector<Condition> conditions_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_POLICY_CONDITIONS_H_
