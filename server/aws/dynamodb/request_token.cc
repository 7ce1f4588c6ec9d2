#include "server/aws/dynamodb/request_token.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "proto/common/crypto/sha256.h"
#include "server/aws/dynamodb/expressions/json_fields.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme::dynamodb {
namespace {

constexpr size_t kTokenBytesMax = 36;
// A token is looked for in the period of the request and in both beside it: so
// it holds for one at least, and nodes may differ by one about the time.
constexpr absl::Duration kPeriod = absl::Minutes(10);
// Each transaction that is remembered takes so many of the forgotten away.
constexpr size_t kForgottenMax = 10;

// In the order of the periods.
std::string PrefixOf(uint64_t period) {
  return absl::StrFormat("%016x/", period);
}

// All but what does not change what happens.
std::string DigestOf(Json request) {
  request.erase("ClientRequestToken");
  request.erase("ReturnConsumedCapacity");
  request.erase("ReturnItemCollectionMetrics");
  const std::string text =
      request.dump(-1, ' ', false, Json::error_handler_t::replace);
  return std::string(AsBytes(Sha256(text)));
}

}  // namespace

absl::StatusOr<std::optional<RequestToken>> RequestToken::Parse(
    const Json& request, absl::Time now) {
  if (!HasField(request, "ClientRequestToken")) return std::nullopt;
  ASSIGN_OR_RETURN(std::string token,
                   StringField(request, "ClientRequestToken"));
  Violations violations;
  violations.CheckLength("clientRequestToken", token, token.size(), 1,
                         kTokenBytesMax);
  RETURN_IF_ERROR(violations.ToStatus());
  const auto period =
      static_cast<uint64_t>((now - absl::UnixEpoch()) / kPeriod);
  return RequestToken(std::move(token), DigestOf(request), period);
}

Task<absl::Status> RequestToken::MakeTable(TableOperations* tables,
                                           RequestContext context) {
  if (tables->Find(kRequestTokensTable).has_value()) co_return absl::OkStatus();
  const absl::StatusOr<FoundTable> made =
      co_await tables->Create(kRequestTokensTable, "", context);
  if (!made.ok() && ReasonOf(made.status()) != ErrorReason::kResourceInUse)
    co_return made.status();
  // Made here or by another node: this one may have to hear of it.
  co_return co_await tables->Refresh(context);
}

std::string RequestToken::KeyIn(uint64_t period) const {
  return absl::StrCat(PrefixOf(period), token_);
}

absl::StatusOr<bool> RequestToken::HasHappened(
    const TableOperations& tables) const {
  const std::optional<FoundTable> table = tables.Find(kRequestTokensTable);
  if (!table.has_value()) return false;
  for (const uint64_t period : {period_ - 1, period_, period_ + 1}) {
    const auto item = tables.Get(table->number, KeyIn(period));
    if (!item.has_value()) continue;
    RETURN_IF_ERROR(Matches(*item->bytes));
    return true;
  }
  return false;
}

absl::Status RequestToken::AddTo(const TableOperations& tables,
                                 std::vector<TableWrite>* writes) const {
  const std::optional<FoundTable> table = tables.Find(kRequestTokensTable);
  if (!table.has_value()) return ResourceNotFound();
  ItemRange range = {table->number, "", PrefixOf(period_ - 1)};
  range.items_max = kForgottenMax;
  std::vector<FoundItem> forgotten = tables.List(range).items;
  if (forgotten.empty() && table->item_count >= kRequestTokensMax) {
    return MakeError(
        ErrorReason::kProvisionedThroughputExceeded,
        absl::StrCat("too many recent transactions: ", table->item_count,
                     " ClientRequestTokens are stored, and the limit is ",
                     kRequestTokensMax,
                     "; each expires after 10 to 20 minutes, so retry later"));
  }
  for (const uint64_t period : {period_ - 1, period_, period_ + 1}) {
    TableWrite write = {table->number, KeyIn(period), ItemVersion{0}};
    if (period == period_) {
      write.action = WriteAction::kPut;
      write.item = digest_;
    }
    writes->push_back(std::move(write));
  }
  for (FoundItem& item : forgotten) {
    writes->push_back({table->number, std::move(item.key), std::nullopt,
                       WriteAction::kRemove});
  }
  return absl::OkStatus();
}

absl::Status RequestToken::Matches(absl::string_view item) const {
  if (item == digest_) return absl::OkStatus();
  return Exception("IdempotentParameterMismatchException",
                   absl::StrCat("The ClientRequestToken '", token_,
                                "' was used for another transaction within the "
                                "last ten minutes"));
}

}  // namespace trireme::dynamodb
