#include "server/streams/tables/outlet_operations.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/base/limits/limits.h"
#include "server/streams/reading/shard_extents.h"
#include "server/streams/reading/start_positions.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {

template <typename Outlet>
absl::StatusOr<std::string> OutletOperations<Outlet>::Resolve(
    absl::string_view arn) const {
  ASSIGN_OR_RETURN(const absl::string_view id,
                   ResolveOutlet(Outlet::kKind, arn, router_->account()));
  return std::string(id);
}

template <typename Outlet>
FoundOutlet<Outlet> OutletOperations<Outlet>::WithStream(Outlet outlet) const {
  const StreamPtr stream =
      router_->catalog().Find(StreamId(outlet.row.stream_id()));
  if (stream == nullptr) return {std::move(outlet), "", absl::Time()};
  return {std::move(outlet), stream->name, stream->created};
}

template <typename Outlet>
Task<absl::StatusOr<FoundOutlet<Outlet>>> OutletOperations<Outlet>::Add(
    Outlet outlet, StreamAddress address, bool only_new_records, Check check,
    RequestContext context) const {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(address, router_->account()));
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await router_->FindFresh(ref, context));
  if (only_new_records) {
    CO_RETURN_IF_ERROR(co_await logs_->AwaitFresh(LogsOf(*stream), context));
    *outlet.row.mutable_start_positions() = NewestPositions(*logs_, *stream);
  }
  outlet.row.set_stream_id(stream->id.value());
  outlet.row.set_created_ms(absl::ToUnixMillis(clock_->WallNow()));
  const auto check_all = [&](const std::vector<Outlet>& outlets) {
    return check(*stream, outlets);
  };
  CO_RETURN_IF_ERROR(co_await outlets_->Add(outlet, check_all, context));
  co_return Found{std::move(outlet), stream->name, stream->created};
}

template <typename Outlet>
Task<absl::StatusOr<FoundOutlet<Outlet>>> OutletOperations<Outlet>::Change(
    absl::string_view arn, typename OutletTable<Outlet>::Change change,
    RequestContext context) const {
  Outlet changed;
  CO_ASSIGN_OR_RETURN(changed.id, Resolve(arn));
  const auto update = [&](decltype(Outlet::row)* row) {
    if (row->status() == static_cast<uint32_t>(OutletStatus::kDeleting)) {
      return MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat("cannot change ",
                       absl::AsciiStrToLower(Outlet::kKind.title), " '",
                       row->name(), "': it is being deleted"));
    }
    RETURN_IF_ERROR(change(row));
    if (row->status() == static_cast<uint32_t>(OutletStatus::kActive))
      row->set_status(static_cast<uint32_t>(OutletStatus::kUpdating));
    changed.row = *row;
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await outlets_->Update(changed.id, update, context));
  co_return WithStream(std::move(changed));
}

template <typename Outlet>
Task<absl::Status> OutletOperations<Outlet>::Delete(
    absl::string_view arn, RequestContext context) const {
  CO_ASSIGN_OR_RETURN(const std::string id, Resolve(arn));
  const auto mark = [](decltype(Outlet::row)* row) {
    row->set_status(static_cast<uint32_t>(OutletStatus::kDeleting));
    return absl::OkStatus();
  };
  co_return co_await outlets_->Update(id, mark, context);
}

template <typename Outlet>
Task<absl::StatusOr<FoundOutlet<Outlet>>> OutletOperations<Outlet>::Describe(
    absl::string_view arn, RequestContext context) const {
  CO_ASSIGN_OR_RETURN(const std::string id, Resolve(arn));
  CO_RETURN_IF_ERROR(co_await router_->Refresh(context));
  std::optional<Outlet> outlet = outlets_->Find(id);
  if (!outlet) co_return OutletNotFound(Outlet::kKind, arn);
  co_return WithStream(*std::move(outlet));
}

template <typename Outlet>
absl::StatusOr<std::string> OutletOperations<Outlet>::ArnOfNamed(
    absl::string_view name) const {
  const std::optional<Outlet> found = outlets_->FindNamed(name);
  if (!found) return OutletNotFound(Outlet::kKind, name);
  return OutletArn(Outlet::kKind, router_->account(), found->id);
}

template <typename Outlet>
Task<absl::StatusOr<std::string>> OutletOperations<Outlet>::FindArn(
    std::string name, RequestContext context) const {
  if (!IsResourceName(name)) co_return name;
  CO_RETURN_IF_ERROR(co_await router_->Refresh(context));
  co_return ArnOfNamed(name);
}

template <typename Outlet>
Task<absl::StatusOr<std::string>> OutletOperations<Outlet>::FindKnownArn(
    std::string name, RequestContext context) const {
  if (!IsResourceName(name)) co_return name;
  const auto local = [&]() -> std::optional<std::string> {
    const std::optional<Outlet> known = outlets_->FindNamed(name);
    if (!known || known->status() == OutletStatus::kDeleting)
      return std::nullopt;
    return OutletArn(Outlet::kKind, router_->account(), known->id);
  };
  const auto fresh = [&] { return ArnOfNamed(name); };
  co_return co_await router_->LocalOrFresh(local, fresh, context);
}

template <typename Outlet>
std::string OutletOperations<Outlet>::NameOf(absl::string_view id) const {
  const std::optional<Outlet> outlet = outlets_->Find(id);
  return outlet ? outlet->row.name() : "";
}

template <typename Outlet>
std::vector<std::string> OutletOperations<Outlet>::NamesOn(
    StreamId stream) const {
  std::vector<std::string> names;
  for (const Outlet& outlet : outlets_->List()) {
    if (outlet.row.stream_id() == stream.value())
      names.push_back(outlet.row.name());
  }
  return names;
}

template <typename Outlet>
Task<absl::StatusOr<ListOutletsResponse<Outlet>>>
OutletOperations<Outlet>::List(ListOutletsRequest request,
                               RequestContext context) const {
  std::map<std::string, std::optional<absl::Time>> streams;
  for (const OutletStream& wanted : request.streams) {
    CO_ASSIGN_OR_RETURN(const auto name,
                        ResolveStreamName(wanted.stream, router_->account()));
    streams.emplace(name, wanted.created);
  }
  const size_t limit = request.max_results == 0
                           ? kListLimitMax
                           : static_cast<size_t>(request.max_results);
  const auto is_wanted = [&streams](const Found& found) {
    if (streams.empty()) return true;
    const auto wanted = streams.find(found.stream_name);
    return wanted != streams.end() &&
           absl::ToUnixSeconds(wanted->second.value_or(found.stream_created)) ==
               absl::ToUnixSeconds(found.stream_created);
  };
  CO_RETURN_IF_ERROR(co_await router_->Refresh(context));
  ListOutletsResponse<Outlet> response;
  for (Outlet& outlet : outlets_->List()) {
    if (outlet.id <= request.next_token) continue;
    Found found = WithStream(std::move(outlet));
    if (!is_wanted(found)) continue;
    if (response.outlets.size() == limit) {
      response.next_token = response.outlets.back().outlet.id;
      break;
    }
    response.outlets.push_back(std::move(found));
  }
  co_return response;
}

absl::Status CheckIsNotRead(const Stream& stream,
                            const OutletOperations<Queue>& queues,
                            const OutletOperations<Channel>& channels) {
  std::vector<std::string> names;
  for (const std::string& name : queues.NamesOn(stream.id))
    names.push_back(absl::StrCat("queue '", name, "'"));
  for (const std::string& name : channels.NamesOn(stream.id))
    names.push_back(absl::StrCat("channel '", name, "'"));
  if (names.empty()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("stream '", stream.name, "' is in use by ",
                   absl::StrJoin(names, ", "), "; delete ",
                   names.size() == 1 ? "that" : "those", " first"));
}

template class OutletOperations<Queue>;
template class OutletOperations<Channel>;

}  // namespace trireme
