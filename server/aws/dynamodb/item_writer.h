// ItemWriter carries planned writes out, all or none: it evaluates them against
// the items as this node knows them, and commits what comes of it by a
// compare-and-set of the items' versions (docs/internals/decisions/0012).
// Whoever loses a race is told the items as they are and evaluates again. A
// condition that does not hold of what this node knows is evaluated again on
// what is fresh.
//
// With a token the writes happen once, however often they are asked for: a
// repetition is answered as if all of them had just been carried out.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_ITEM_WRITER_H_
#define TRIREME_SERVER_AWS_DYNAMODB_ITEM_WRITER_H_

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/aws/dynamodb/planned_write.h"
#include "server/aws/dynamodb/request_token.h"
#include "server/aws/dynamodb/table_reader.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"

namespace trireme::dynamodb {

struct WriteOutcome {
  // IsConditionFailed, or ValidationException of an update that does not suit
  // the item: then nothing is written, of the others either.
  absl::Status status;
  std::optional<Item> before;  // Not of a blind write.
  std::optional<Item> after;
};

class ItemWriter {
 public:
  using Outcomes = std::vector<WriteOutcome>;

  // `tables` and `writes` must outlive the writer.
  ItemWriter(TableOperations* tables, std::span<const PlannedWrite> writes,
             std::optional<RequestToken> token = std::nullopt)
      : tables_(tables),
        reader_(tables),
        writes_(writes),
        token_(std::move(token)) {}

  // One outcome for each write, in order, or an error of the call as a whole.
  // It may be called once.
  Task<absl::StatusOr<Outcomes>> Run(RequestContext context);

 private:
  // An item as it was last heard of.
  struct Seen {
    TablePtr table;
    std::string key;
    ItemVersion version = 0;
    std::optional<Item> item;
  };

  // Starts from what this node knows, and repeats after each lost race.
  Task<absl::StatusOr<Outcomes>> Attempt(RequestContext context);
  absl::Status FindItems();
  absl::Status ReadAll();
  // False when one of the writes is refused.
  bool EvaluateAll(Outcomes* outcomes);
  absl::StatusOr<std::vector<TableWrite>> WritesOf(
      const Outcomes& outcomes) const;
  // Takes the items as the conflicts report them. True if one is the token's,
  // which means that the transaction has already happened.
  absl::StatusOr<bool> TakeConflicts(
      const std::vector<WriteConflict>& conflicts);
  // Returns `why`, and notes whether stale items may be its cause.
  absl::StatusOr<Outcomes> Reject(absl::StatusOr<Outcomes> why);
  // The token was remembered: all had been written already.
  Outcomes OfRepetition() const { return Outcomes(writes_.size()); }

  // Set at construction.
  TableOperations* const tables_;
  const TableReader reader_;
  const std::span<const PlannedWrite> writes_;
  const std::optional<RequestToken> token_;

  // Owned by Run.
  std::vector<Seen> seen_;
  bool is_fresh_ = false;  // What was seen was so during this call.
  bool needs_refresh_ = false;
  int tries_ = 0;
};

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_ITEM_WRITER_H_
