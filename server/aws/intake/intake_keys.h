// The partition keys of records that come by plain HTTP: one for all, from the
// query (`partition_key`) or the header X-Partition-Key; or a field of each
// record (`partition_key_field=customer.id`).
#ifndef TRIREME_SERVER_AWS_INTAKE_INTAKE_KEYS_H_
#define TRIREME_SERVER_AWS_INTAKE_INTAKE_KEYS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"

namespace trireme {

struct IntakeKeys {
  std::string of_all;                // Empty: none was given.
  std::vector<std::string> of_each;  // Empty: none was asked for.

  // Empty: it may be any.
  absl::string_view Of(size_t record) const {
    return of_each.empty() ? of_all : of_each[record];
  }
};

// Errors: InvalidArgument and Validation.
absl::StatusOr<IntakeKeys> ReadIntakeKeys(
    const HttpRequest& request, const std::vector<absl::string_view>& records);

// A part of a URI: "%2f" is '/', '+' a blank. Errors: InvalidArgument.
absl::StatusOr<std::string> UnescapeUri(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_INTAKE_KEYS_H_
