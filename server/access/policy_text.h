// PolicyText is one text of a policy: an action, a resource, a value that a
// condition compares with. It may hold wildcards, `*` for any characters and
// `?` for one, and variables, `${aws:username}` or `${KEY, 'DEFAULT'}`, which
// each call fills in.
#ifndef TRIREME_SERVER_ACCESS_POLICY_TEXT_H_
#define TRIREME_SERVER_ACCESS_POLICY_TEXT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/access_facts.h"

namespace trireme {

enum class Wildcards { kNone, kAllowed };
enum class LetterCase { kMatters, kIgnored };

class PolicyText {
 public:
  // InvalidArgument for a variable that Trireme does not know.
  static absl::StatusOr<PolicyText> Parse(absl::string_view text,
                                          Wildcards wildcards);

  // False when a variable has no value in this call.
  bool Matches(absl::string_view value, const AccessFacts& facts,
               LetterCase letters = LetterCase::kMatters) const;
  // As it was written, for comparisons of other kinds.
  const std::string& written() const { return written_; }

 private:
  explicit PolicyText(absl::string_view written) : written_(written) {}

  std::string written_;
  // Wildcards and variables stand in it as control characters, so that no value
  // is taken for one.
  std::string pattern_;
  bool has_variables_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_POLICY_TEXT_H_
