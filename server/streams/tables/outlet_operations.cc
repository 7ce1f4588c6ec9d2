#include "server/streams/tables/outlet_operations.h"

#include <map>
#include <memory>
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
void OutletOperations<Outlet>::Add(Outlet outlet, const StreamAddress& address,
                                   bool only_new_records, Check check,
                                   absl::Duration timeout,
                                   Done<Found> done) const {
  const auto ref = ResolveStream(address, router_->account());
  if (!ref.ok()) return done(ref.status());
  const absl::Duration deadline = clock_->MonotonicNow() + timeout;
  router_->FindFresh(
      *ref, timeout,
      [this, deadline, only_new_records, outlet = std::move(outlet),
       check = std::move(check),
       done = std::move(done)](absl::StatusOr<StreamPtr> found) mutable {
        if (!found.ok()) return done(found.status());
        const StreamPtr stream = *std::move(found);
        logs_->AwaitFresh(
            only_new_records ? LogsOf(*stream) : std::vector<LogPlace>(),
            deadline - clock_->MonotonicNow(),
            [this, deadline, only_new_records, stream,
             outlet = std::move(outlet), check = std::move(check),
             done = std::move(done)](const absl::Status& fresh) mutable {
              if (!fresh.ok()) return done(fresh);
              if (only_new_records) {
                *outlet.row.mutable_start_positions() =
                    NewestPositions(*logs_, *stream);
              }
              AddTo(stream, std::move(outlet), std::move(check),
                    deadline - clock_->MonotonicNow(), std::move(done));
            });
      });
}

template <typename Outlet>
void OutletOperations<Outlet>::AddTo(const StreamPtr& stream, Outlet outlet,
                                     Check check, absl::Duration timeout,
                                     Done<Found> done) const {
  outlet.row.set_stream_id(stream->id.value());
  outlet.row.set_created_ms(absl::ToUnixMillis(clock_->WallNow()));
  outlets_->Add(
      outlet,
      [stream, check = std::move(check)](const std::vector<Outlet>& outlets) {
        return check(*stream, outlets);
      },
      timeout,
      [stream, outlet,
       done = std::move(done)](const absl::Status& added) mutable {
        if (!added.ok()) return done(added);
        done(Found{std::move(outlet), stream->name, stream->created});
      });
}

template <typename Outlet>
void OutletOperations<Outlet>::Change(
    absl::string_view arn, typename OutletTable<Outlet>::Change change,
    absl::Duration timeout, Done<Found> done) const {
  const absl::StatusOr<std::string> id = Resolve(arn);
  if (!id.ok()) return done(id.status());
  const auto changed = std::make_shared<Outlet>(Outlet{*id, {}});
  outlets_->Update(
      *id,
      [changed, change = std::move(change)](decltype(Outlet::row)* row) {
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
        changed->row = *row;
        return absl::OkStatus();
      },
      timeout,
      [this, changed,
       done = std::move(done)](const absl::Status& done_so) mutable {
        if (!done_so.ok()) return done(done_so);
        done(WithStream(*changed));
      });
}

template <typename Outlet>
void OutletOperations<Outlet>::Delete(absl::string_view arn,
                                      absl::Duration timeout,
                                      StatusDone done) const {
  const absl::StatusOr<std::string> id = Resolve(arn);
  if (!id.ok()) return done(id.status());
  outlets_->Update(
      *id,
      [](decltype(Outlet::row)* row) {
        row->set_status(static_cast<uint32_t>(OutletStatus::kDeleting));
        return absl::OkStatus();
      },
      timeout, std::move(done));
}

template <typename Outlet>
void OutletOperations<Outlet>::Describe(absl::string_view arn,
                                        absl::Duration timeout,
                                        Done<Found> done) const {
  const absl::StatusOr<std::string> id = Resolve(arn);
  if (!id.ok()) return done(id.status());
  router_->Refresh(timeout,
                   [this, id = *id, arn = std::string(arn),
                    done = std::move(done)](const absl::Status& fresh) mutable {
                     if (!fresh.ok()) return done(fresh);
                     std::optional<Outlet> outlet = outlets_->Find(id);
                     if (!outlet)
                       return done(OutletNotFound(Outlet::kKind, arn));
                     done(WithStream(*std::move(outlet)));
                   });
}

template <typename Outlet>
void OutletOperations<Outlet>::FindArn(const std::string& name,
                                       absl::Duration timeout,
                                       Done<std::string> done) const {
  if (!IsResourceName(name)) return done(name);
  router_->Refresh(timeout, [this, name, done = std::move(done)](
                                const absl::Status& fresh) mutable {
    if (!fresh.ok()) return done(fresh);
    const auto found = outlets_->FindNamed(name);
    if (!found) return done(OutletNotFound(Outlet::kKind, name));
    done(OutletArn(Outlet::kKind, router_->account(), found->id));
  });
}

template <typename Outlet>
void OutletOperations<Outlet>::FindKnownArn(const std::string& name,
                                            absl::Duration timeout,
                                            Done<std::string> done) const {
  const std::optional<Outlet> known =
      IsResourceName(name) ? outlets_->FindNamed(name) : std::nullopt;
  if (!known || known->status() == OutletStatus::kDeleting)
    return FindArn(name, timeout, std::move(done));
  done(OutletArn(Outlet::kKind, router_->account(), known->id));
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
void OutletOperations<Outlet>::List(
    const ListOutletsRequest& request, absl::Duration timeout,
    Done<ListOutletsResponse<Outlet>> done) const {
  std::map<std::string, std::optional<absl::Time>> streams;
  for (const OutletStream& wanted : request.streams) {
    const auto name = ResolveStreamName(wanted.stream, router_->account());
    if (!name.ok()) return done(name.status());
    streams.emplace(*name, wanted.created);
  }
  const size_t limit = request.max_results == 0
                           ? kListLimitMax
                           : static_cast<size_t>(request.max_results);
  const auto is_wanted = [streams = std::move(streams)](const Found& found) {
    if (streams.empty()) return true;
    const auto wanted = streams.find(found.stream_name);
    return wanted != streams.end() &&
           absl::ToUnixSeconds(wanted->second.value_or(found.stream_created)) ==
               absl::ToUnixSeconds(found.stream_created);
  };
  router_->Refresh(
      timeout, [this, is_wanted, limit, after = std::string(request.next_token),
                done = std::move(done)](const absl::Status& fresh) mutable {
        if (!fresh.ok()) return done(fresh);
        ListOutletsResponse<Outlet> response;
        for (Outlet& outlet : outlets_->List()) {
          if (outlet.id <= after) continue;
          Found found = WithStream(std::move(outlet));
          if (!is_wanted(found)) continue;
          if (response.outlets.size() == limit) {
            response.next_token = response.outlets.back().outlet.id;
            break;
          }
          response.outlets.push_back(std::move(found));
        }
        done(std::move(response));
      });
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
