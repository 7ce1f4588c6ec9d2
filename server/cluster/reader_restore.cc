#include "server/cluster/reader_restore.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "server/base/api/await.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/tables/system_tables.h"

namespace trireme {
namespace {

constexpr absl::Duration kReaderTimeout = absl::Seconds(30);
// Of one command.
constexpr size_t kProgressRowsMax = 100;
constexpr size_t kProgressBytes = 1u << 20;

absl::Status CheckCount(const std::vector<Queue>& queues, const Queue& added) {
  const auto count = absl::c_count_if(queues, [&](const Queue& queue) {
    return queue.row.stream_id() == added.row.stream_id();
  });
  if (static_cast<size_t>(count) < kConsumersMaxCommitted)
    return absl::OkStatus();
  return MakeError(ErrorReason::kLimitExceeded,
                   absl::StrCat("the stream already has ", count,
                                " queues, which is the limit"));
}

absl::Status CheckCount(const std::vector<Channel>& channels, const Channel&) {
  if (channels.size() < kChannelsMax) return absl::OkStatus();
  return MakeError(ErrorReason::kLimitExceeded,
                   absl::StrCat("the cluster already has ", channels.size(),
                                " channels, which is the limit"));
}

absl::Status MayCreate(const MayCreateReader& may_create, const Queue& queue) {
  return may_create(kQueueKind, queue.row.name(), nullptr);
}

absl::Status MayCreate(const MayCreateReader& may_create,
                       const Channel& channel) {
  return may_create(
      channel.row.has_firehose() ? kDeliveryStreamKind : kChannelKind,
      channel.row.name(), &channel);
}

}  // namespace

std::vector<RestoredReader> ReaderRestore::RestoreQueues(
    const Request& request) const {
  return RestoreAll(
      *queues_, request, QueueStatePrefix, [](const Queue& queue) {
        if (queue.row.journals().empty())
          return CheckResourceName("queueName", queue.row.name());
        return MakeError(ErrorReason::kInvalidArgument,
                         "the client did not send the queue's progress; use "
                         "`trireme backup restore` of this release");
      });
}

std::vector<RestoredReader> ReaderRestore::RestoreChannels(
    const Request& request) const {
  return RestoreAll(*channels_, request, ChannelPositionPrefix,
                    [this](const Channel& channel) {
                      return channel_rules_->Check({.name = channel.row.name(),
                                                    .settings = channel.row});
                    });
}

template <typename Outlet, typename Check>
std::vector<RestoredReader> ReaderRestore::RestoreAll(
    const OutletTable<Outlet>& table, const Request& request,
    std::string (*prefix_of)(absl::string_view), Check check) const {
  const OutletKind& kind = Outlet::kKind;
  std::vector<RestoredReader> restored;
  for (const auto& [key, item] :
       ItemsWithPrefix(*request.backup, kind.table, kind.resource)) {
    Outlet outlet{std::string(absl::StripPrefix(key, kind.resource)), {}};
    if (!outlet.row.ParseFromString(*item.bytes) ||
        outlet.row.stream_id() != request.backed_up_stream.value() ||
        outlet.status() == OutletStatus::kDeleting)
      continue;
    outlet.row.set_stream_id(request.stream.value());
    absl::Status outcome = MayCreate(request.may_create, outlet);
    if (outcome.ok()) outcome = CheckResourceName("id", outlet.id);
    if (outcome.ok()) outcome = check(outlet);
    if (outcome.ok()) {
      outcome = Restore(
          table, outlet,
          ItemsWithPrefix(*request.backup, kind.table, prefix_of(outlet.id)));
    }
    restored.push_back({outlet.row.name(), std::move(outcome)});
  }
  return restored;
}

template <typename Outlet>
absl::Status ReaderRestore::Restore(const OutletTable<Outlet>& table,
                                    const Outlet& outlet,
                                    const KeyedItems& progress) const {
  RETURN_IF_ERROR(Await(tables_->Refresh(NewContext())));
  if (table.Find(outlet.id) || table.FindNamed(outlet.row.name())) {
    return MakeError(ErrorReason::kResourceInUse,
                     absl::StrCat(absl::AsciiStrToLower(Outlet::kKind.title),
                                  " '", outlet.row.name(), "' already exists"));
  }
  // First, because it is served as soon as its row exists.
  absl::Status restored =
      Write(Outlet::kKind.table, progress, WriteAction::kPut);
  if (restored.ok()) {
    const auto check = [&outlet](const std::vector<Outlet>& all) {
      return CheckCount(all, outlet);
    };
    restored = Await(table.Add(outlet, check, NewContext()));
  }
  const bool may_exist = ReasonOf(restored) == ErrorReason::kOutcomeUnknown ||
                         table.Find(outlet.id).has_value();
  if (!restored.ok() && !may_exist)
    Write(Outlet::kKind.table, progress, WriteAction::kRemove).IgnoreError();
  return restored;
}

absl::Status ReaderRestore::Write(absl::string_view table,
                                  const KeyedItems& items,
                                  WriteAction action) const {
  for (auto item = items.begin(); item != items.end();) {
    std::vector<TableWrite> writes;
    for (size_t bytes = 0; item != items.end() && bytes < kProgressBytes &&
                           writes.size() < kProgressRowsMax;
         ++item) {
      writes.push_back(
          {0, item->first, std::nullopt, action,
           action == WriteAction::kPut ? *item->second.bytes : ""});
      bytes += writes.back().item.size();
    }
    const auto plan = [&writes](const FoundTable&) { return writes; };
    RETURN_IF_ERROR(Await(tables_->ChangeOwn(table, plan, NewContext())));
  }
  return absl::OkStatus();
}

RequestContext ReaderRestore::NewContext() const {
  return {tables_->clock(), kReaderTimeout};
}

}  // namespace trireme
