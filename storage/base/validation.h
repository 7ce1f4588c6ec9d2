// What members of requests may be, and how it is told when they are not: in the
// service's words, all of a request's at once
// (docs/reference/contract.md#validation, ValidationException). The members
// travel with the status, for front ends that report them one by one.
#ifndef TRIREME_STORAGE_BASE_VALIDATION_H_
#define TRIREME_STORAGE_BASE_VALIDATION_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

inline constexpr size_t kNameCharactersMax = 128;

// `0` or digits without a leading zero, at most `digits_max` of them.
bool IsDecimal(absl::string_view text, size_t digits_max);

// A regular expression as errors show it, and what decides it.
struct Pattern {
  absl::string_view text;
  bool (*matches)(absl::string_view) = nullptr;
};

// For streams, shards, consumers and consumer groups: letters, digits, '_',
// '.', '-'.
bool IsResourceName(absl::string_view text);
inline constexpr Pattern kResourceNamePattern{"[a-zA-Z0-9_.-]+",
                                              IsResourceName};
bool IsHashKey(absl::string_view text);
inline constexpr Pattern kHashKeyPattern{R"(0|([1-9]\d{0,38}))", IsHashKey};
bool IsSequenceNumber(absl::string_view text);
inline constexpr Pattern kSequenceNumberPattern{R"(0|([1-9]\d{0,128}))",
                                                IsSequenceNumber};

struct FieldViolation {
  std::string member;      // camelCase path, e.g. "records.1.member.data".
  std::string constraint;  // "Member must have length ...".
};

class Violations {
 public:
  // `value` is what the message shows; `characters` what is measured.
  void CheckLength(absl::string_view member, absl::string_view value,
                   size_t characters, size_t min, size_t max);
  void CheckRange(absl::string_view member, int64_t value, int64_t min,
                  int64_t max);
  void CheckPattern(absl::string_view member, absl::string_view value,
                    const Pattern& pattern);
  // Its characters, and how many they are.
  void CheckResourceName(absl::string_view member, absl::string_view name);
  // `value` is none of an enum's.
  void AddEnum(absl::string_view member, absl::string_view value,
               std::span<const absl::string_view> values);
  // `value` is not of the regular expression.
  void AddMismatch(absl::string_view member, absl::string_view value,
                   absl::string_view pattern);
  void Add(absl::string_view member, absl::string_view value,
           absl::string_view constraint);
  // A member that must be there is not.
  void AddNull(absl::string_view member);

  bool empty() const { return violations_.empty(); }
  // OK when nothing was wrong.
  absl::Status ToStatus() const;

 private:
  struct Violation {
    FieldViolation field;
    std::string value;  // In quotes, or null.
  };
  void AddShown(absl::string_view member, std::string value,
                absl::string_view constraint);

  std::vector<Violation> violations_;  // At most ten are kept and told.
  size_t count_ = 0;
};

// For one name alone.
absl::Status CheckResourceName(absl::string_view member,
                               absl::string_view name);

// What a status made by Violations is about; empty for any other.
std::vector<FieldViolation> ViolationsOf(const absl::Status& status);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_VALIDATION_H_
