// RequestToken is a transaction's ClientRequestToken: however often it is asked
// for, the transaction happens once (docs/internals/decisions/0012). It is
// remembered for ten minutes at least as an item that is written with those of
// the transaction, in a table that clients do not see.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_REQUEST_TOKEN_H_
#define TRIREME_SERVER_AWS_DYNAMODB_REQUEST_TOKEN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/aws/dynamodb/expressions/dynamodb_error.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/tables/table_operations.h"

namespace trireme::dynamodb {

// The table's name, which no request may name.
inline constexpr absl::string_view kRequestTokensTable =
    "trireme.request-tokens";
// That, and those that the cluster keeps for itself.
inline bool IsReservedTable(absl::string_view name) {
  return BudgetOf(name) != TableBudget::kApplications;
}
// How many are remembered; transactions beyond it are throttled.
inline constexpr uint64_t kRequestTokensMax = 100'000;

class RequestToken {
 public:
  // Nothing when the request names none. ValidationException.
  static absl::StatusOr<std::optional<RequestToken>> Parse(const Json& request,
                                                           absl::Time now);

  // Sees to it that tokens can be remembered; before any of the others.
  static Task<absl::Status> MakeTable(TableOperations* tables,
                                      RequestContext context);

  // Whether this node knows that the transaction has happened.
  // IdempotentParameterMismatchException when it was another one.
  absl::StatusOr<bool> HasHappened(const TableOperations& tables) const;
  // Adds what has to be written with the transaction's items. A conflict there
  // is an item that Matches looks at: the transaction has happened meanwhile.
  absl::Status AddTo(const TableOperations& tables,
                     std::vector<TableWrite>* writes) const;
  // `item` is that of a token like this: OK when it was the same transaction.
  absl::Status Matches(absl::string_view item) const;

 private:
  RequestToken(std::string token, std::string digest, uint64_t period)
      : token_(std::move(token)), digest_(std::move(digest)), period_(period) {}

  // The item's that remembers it when it was asked for in that period.
  std::string KeyIn(uint64_t period) const;

  std::string token_;
  std::string digest_;  // Of what is asked for.
  uint64_t period_;
};

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_REQUEST_TOKEN_H_
