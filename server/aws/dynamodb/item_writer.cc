#include "server/aws/dynamodb/item_writer.h"

#include <set>
#include <utility>

#include "server/aws/dynamodb/expressions/item_bytes.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme::dynamodb {
namespace {

// Each lost race is another's won; so many in a row, and the item is hot.
constexpr int kTriesMax = 64;

TableWrite WriteOf(const PlannedWrite& planned, const Table& table,
                   const std::string& key, ItemVersion version,
                   const std::optional<Item>& after) {
  TableWrite write;
  write.table = table.found.number;
  write.key = key;
  if (!planned.is_blind()) write.version = version;
  if (planned.kind == PlannedWrite::Kind::kCheck) return write;
  write.action = after.has_value() ? WriteAction::kPut : WriteAction::kRemove;
  if (after.has_value()) write.item = EncodeItem(*after);
  return write;
}

}  // namespace

Task<absl::StatusOr<ItemWriter::Outcomes>> ItemWriter::Run(
    RequestContext context) {
  if (token_.has_value())
    CO_RETURN_IF_ERROR(co_await RequestToken::MakeTable(tables_, context));
  absl::StatusOr<Outcomes> outcomes = co_await Attempt(context);
  if (!needs_refresh_) co_return std::move(outcomes);
  CO_RETURN_IF_ERROR(co_await tables_->Refresh(context));
  co_return co_await Attempt(context);
}

Task<absl::StatusOr<ItemWriter::Outcomes>> ItemWriter::Attempt(
    RequestContext context) {
  if (token_.has_value()) {
    CO_ASSIGN_OR_RETURN(const bool has_happened, token_->HasHappened(*tables_));
    if (has_happened) co_return OfRepetition();
  }
  absl::Status found = FindItems();
  if (found.ok()) found = ReadAll();
  if (!found.ok()) co_return Reject(std::move(found));
  while (true) {
    Outcomes outcomes;
    if (!EvaluateAll(&outcomes)) co_return Reject(std::move(outcomes));
    if (++tries_ > kTriesMax || context.TimeLeft() <= absl::ZeroDuration()) {
      co_return MakeError(
          ErrorReason::kOverloaded,
          "too many concurrent writes to the same item; retry later");
    }
    CO_ASSIGN_OR_RETURN(std::vector<TableWrite> writes, WritesOf(outcomes));
    const absl::StatusOr<std::vector<WriteConflict>> conflicts =
        co_await tables_->Write(std::move(writes), context);
    if (ReasonOf(conflicts.status()) == ErrorReason::kResourceNotFound)
      co_return Reject(ResourceNotFound());
    CO_RETURN_IF_ERROR(conflicts.status());
    if (conflicts->empty()) co_return std::move(outcomes);
    CO_ASSIGN_OR_RETURN(const bool has_happened, TakeConflicts(*conflicts));
    if (has_happened) co_return OfRepetition();
  }
}

absl::Status ItemWriter::FindItems() {
  seen_.clear();
  std::set<std::pair<TableNumber, std::string>> named;
  for (const PlannedWrite& write : writes_) {
    Seen seen;
    ASSIGN_OR_RETURN(seen.table, reader_.Find(write.table_name));
    ASSIGN_OR_RETURN(seen.key, KeyBytesOf(write, *seen.table));
    if (!named.emplace(seen.table->found.number, seen.key).second) {
      return ValidationError(
          "Transaction request cannot include multiple operations on one item");
    }
    seen_.push_back(std::move(seen));
  }
  return absl::OkStatus();
}

absl::Status ItemWriter::ReadAll() {
  std::vector<std::pair<TableNumber, std::string>> wanted;
  for (const Seen& seen : seen_) {
    wanted.emplace_back(seen.table->found.number, seen.key);
  }
  const auto items = tables_->GetAll(wanted);
  for (size_t i = 0; i < items.size(); ++i) {
    if (!items[i].has_value() || writes_[i].is_blind()) continue;
    seen_[i].version = items[i]->version;
    ASSIGN_OR_RETURN(seen_[i].item, DecodeItem(*items[i]->bytes));
  }
  return absl::OkStatus();
}

bool ItemWriter::EvaluateAll(Outcomes* outcomes) {
  bool all = true;
  for (size_t i = 0; i < writes_.size(); ++i) {
    WriteOutcome& outcome = outcomes->emplace_back();
    outcome.before = seen_[i].item;
    absl::StatusOr<std::optional<Item>> after =
        Evaluate(writes_[i], *seen_[i].table, outcome.before);
    if (after.ok()) {
      outcome.after = *std::move(after);
    } else {
      outcome.status = after.status();
      all = false;
    }
  }
  return all;
}

absl::StatusOr<std::vector<TableWrite>> ItemWriter::WritesOf(
    const Outcomes& outcomes) const {
  std::vector<TableWrite> writes;
  for (size_t i = 0; i < writes_.size(); ++i) {
    writes.push_back(WriteOf(writes_[i], *seen_[i].table, seen_[i].key,
                             seen_[i].version, outcomes[i].after));
  }
  if (token_.has_value()) RETURN_IF_ERROR(token_->AddTo(*tables_, &writes));
  return writes;
}

absl::StatusOr<bool> ItemWriter::TakeConflicts(
    const std::vector<WriteConflict>& conflicts) {
  // All items are as they are told here, or as they were seen, at the one
  // moment at which the command was applied.
  is_fresh_ = true;
  for (const WriteConflict& conflict : conflicts) {
    if (conflict.write >= writes_.size()) {
      RETURN_IF_ERROR(token_->Matches(conflict.item));
      return true;
    }
    Seen& seen = seen_[conflict.write];
    seen.version = conflict.version;
    seen.item.reset();
    if (conflict.version == 0) continue;
    ASSIGN_OR_RETURN(seen.item, DecodeItem(conflict.item));
  }
  return false;
}

absl::StatusOr<ItemWriter::Outcomes> ItemWriter::Reject(
    absl::StatusOr<Outcomes> why) {
  needs_refresh_ = !is_fresh_;
  return why;
}

}  // namespace trireme::dynamodb
