#include "server/streams/tables/outlet_labels.h"

#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "server/access/resource_policy.h"
#include "server/base/api/tags.h"
#include "storage/base/status_macros.h"

namespace trireme {

template <typename Outlet>
std::optional<OutletLabels> OutletLabelOperations<Outlet>::Find(
    absl::string_view name) const {
  const Account& account = router_->account();
  std::optional<Outlet> found;
  if (IsOutletArn(Outlet::kKind, name)) {
    const auto id = ResolveOutlet(Outlet::kKind, name, account);
    if (id.ok()) found = outlets_->Find(*id);
  } else {
    found = outlets_->FindNamed(name);
  }
  if (!found) return std::nullopt;
  const auto& tags = found->row.tags();
  OutletLabels labels{OutletArn(Outlet::kKind, account, found->id),
                      Tags(tags.begin(), tags.end()), found->row.policy(),
                      found->row.name(), StreamId(found->row.stream_id())};
  if constexpr (std::is_same_v<Outlet, Channel>) {
    labels.is_delivery_stream = found->row.has_firehose();
    labels.is_direct_put = found->is_direct_put();
  }
  return labels;
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::Change(
    const StreamAddress& outlet, absl::Duration timeout,
    typename OutletTable<Outlet>::Change change, StatusDone done) {
  const auto id = ResolveOutlet(Outlet::kKind, outlet.arn, router_->account());
  if (!id.ok()) return done(id.status());
  outlets_->Update(std::string(*id), std::move(change), timeout,
                   std::move(done));
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::FindFresh(const StreamAddress& outlet,
                                              absl::Duration timeout,
                                              Done<Outlet> done) {
  const auto id = ResolveOutlet(Outlet::kKind, outlet.arn, router_->account());
  if (!id.ok()) return done(id.status());
  router_->Refresh(timeout,
                   [this, id = std::string(*id), arn = std::string(outlet.arn),
                    done = std::move(done)](const absl::Status& fresh) mutable {
                     if (!fresh.ok()) return done(fresh);
                     std::optional<Outlet> found = outlets_->Find(id);
                     if (!found)
                       return done(OutletNotFound(Outlet::kKind, arn));
                     done(*std::move(found));
                   });
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::AddTags(const AddTagsRequest& request,
                                            absl::Duration timeout,
                                            StatusDone done) {
  Violations violations;
  CheckTags(request.tags, &violations);
  if (!violations.empty()) return done(violations.ToStatus());
  Change(
      request.stream, timeout,
      [tags = request.tags,
       account = router_->account()](decltype(Outlet::row)* row) {
        RETURN_IF_ERROR(CheckTagTexts(tags));
        for (const auto& [key, value] : tags)
          (*row->mutable_tags())[key] = value;
        return CheckTagCount(row->tags().size(),
                             absl::AsciiStrToLower(Outlet::kKind.title),
                             row->name(), account);
      },
      std::move(done));
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::RemoveTags(const RemoveTagsRequest& request,
                                               absl::Duration timeout,
                                               StatusDone done) {
  Violations violations;
  CheckTagKeys(request.keys, &violations);
  if (!violations.empty()) return done(violations.ToStatus());
  Change(
      request.stream, timeout,
      [keys = request.keys](decltype(Outlet::row)* row) {
        RETURN_IF_ERROR(CheckTagKeyTexts(keys));
        for (const std::string& key : keys) row->mutable_tags()->erase(key);
        return absl::OkStatus();
      },
      std::move(done));
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::ListTags(const ListTagsRequest& request,
                                             absl::Duration timeout,
                                             Done<ListTagsResponse> done) {
  FindFresh(request.stream, timeout,
            [done = std::move(done)](absl::StatusOr<Outlet> found) mutable {
              if (!found.ok()) return done(found.status());
              const auto& tags = found->row.tags();
              done(ListTagsResponse{Tags(tags.begin(), tags.end()), false});
            });
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::PutPolicy(const PutPolicyRequest& request,
                                              absl::Duration timeout,
                                              StatusDone done) {
  absl::Status checked = CheckPolicy(request);
  if (!checked.ok()) return done(std::move(checked));
  Change(
      request.resource, timeout,
      [policy = std::string(request.policy)](decltype(Outlet::row)* row) {
        row->set_policy(policy);
        return absl::OkStatus();
      },
      std::move(done));
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::GetPolicy(const StreamAddress& resource,
                                              absl::Duration timeout,
                                              Done<std::string> done) {
  FindFresh(resource, timeout,
            [done = std::move(done)](absl::StatusOr<Outlet> found) mutable {
              if (!found.ok()) return done(found.status());
              done(PolicyOrNone(found->row.policy()));
            });
}

template <typename Outlet>
void OutletLabelOperations<Outlet>::DeletePolicy(const StreamAddress& resource,
                                                 absl::Duration timeout,
                                                 StatusDone done) {
  Change(
      resource, timeout,
      [arn = std::string(resource.arn)](decltype(Outlet::row)* row) {
        if (row->policy().empty()) return NoPolicy(arn);
        row->clear_policy();
        return absl::OkStatus();
      },
      std::move(done));
}

template class OutletLabelOperations<Queue>;
template class OutletLabelOperations<Channel>;

}  // namespace trireme
