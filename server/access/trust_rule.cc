#include "server/access/trust_rule.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "server/access/policy_text.h"
#include "storage/base/errors.h"

namespace trireme {

absl::Status TrustRule::Check() const {
  constexpr size_t kFieldBytesMax = 255;
  for (const auto& [name, value] :
       {std::pair("issuer", &issuer), std::pair("audience", &audience),
        std::pair("subject", &subject)}) {
    if (!value->empty() && value->size() <= kFieldBytesMax) continue;
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("the ", name, " of a trust rule is ", value->size(),
                     " bytes long; it must be 1 to ", kFieldBytesMax,
                     " bytes"));
  }
  const absl::Status pattern =
      PolicyText::Parse(subject, Wildcards::kAllowed).status();
  if (pattern.ok()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the subject of a trust rule ", pattern.message()));
}

bool TrustRule::Matches(const WebIdentity& identity) const {
  if (identity.issuer != issuer || identity.audience != audience) return false;
  const absl::StatusOr<PolicyText> pattern =
      PolicyText::Parse(subject, Wildcards::kAllowed);
  return pattern.ok() && pattern->Matches(identity.subject, AccessFacts());
}

}  // namespace trireme
