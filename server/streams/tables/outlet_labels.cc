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
Task<absl::Status> OutletLabelOperations<Outlet>::Change(
    absl::string_view arn, typename OutletTable<Outlet>::Change change,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const absl::string_view id,
                      ResolveOutlet(Outlet::kKind, arn, router_->account()));
  co_return co_await outlets_->Update(std::string(id), std::move(change),
                                      context);
}

template <typename Outlet>
Task<absl::StatusOr<Outlet>> OutletLabelOperations<Outlet>::FindFresh(
    absl::string_view arn, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const absl::string_view id,
                      ResolveOutlet(Outlet::kKind, arn, router_->account()));
  CO_RETURN_IF_ERROR(co_await router_->Refresh(context));
  std::optional<Outlet> found = outlets_->Find(id);
  if (!found) co_return OutletNotFound(Outlet::kKind, arn);
  co_return *std::move(found);
}

template <typename Outlet>
Task<absl::Status> OutletLabelOperations<Outlet>::AddTags(
    AddTagsRequest request, RequestContext context) {
  Violations violations;
  CheckTags(request.tags, &violations);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto add = [&](decltype(Outlet::row)* row) {
    RETURN_IF_ERROR(CheckTagTexts(request.tags));
    for (const auto& [key, value] : request.tags)
      (*row->mutable_tags())[key] = value;
    return CheckTagCount(row->tags().size(),
                         absl::AsciiStrToLower(Outlet::kKind.title),
                         row->name(), router_->account());
  };
  co_return co_await Change(request.stream.arn, add, context);
}

template <typename Outlet>
Task<absl::Status> OutletLabelOperations<Outlet>::RemoveTags(
    RemoveTagsRequest request, RequestContext context) {
  Violations violations;
  CheckTagKeys(request.keys, &violations);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto remove = [&](decltype(Outlet::row)* row) {
    RETURN_IF_ERROR(CheckTagKeyTexts(request.keys));
    for (const std::string& key : request.keys) row->mutable_tags()->erase(key);
    return absl::OkStatus();
  };
  co_return co_await Change(request.stream.arn, remove, context);
}

template <typename Outlet>
Task<absl::StatusOr<ListTagsResponse>> OutletLabelOperations<Outlet>::ListTags(
    ListTagsRequest request, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const Outlet found,
                      co_await FindFresh(request.stream.arn, context));
  const auto& tags = found.row.tags();
  co_return ListTagsResponse{Tags(tags.begin(), tags.end()), false};
}

template <typename Outlet>
Task<absl::Status> OutletLabelOperations<Outlet>::PutPolicy(
    PutPolicyRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(CheckPolicy(request));
  const auto put = [&](decltype(Outlet::row)* row) {
    row->set_policy(std::string(request.policy));
    return absl::OkStatus();
  };
  co_return co_await Change(request.resource.arn, put, context);
}

template <typename Outlet>
Task<absl::StatusOr<std::string>> OutletLabelOperations<Outlet>::GetPolicy(
    StreamAddress resource, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const Outlet found,
                      co_await FindFresh(resource.arn, context));
  co_return PolicyOrNone(found.row.policy());
}

template <typename Outlet>
Task<absl::Status> OutletLabelOperations<Outlet>::DeletePolicy(
    StreamAddress resource, RequestContext context) {
  const auto remove = [&](decltype(Outlet::row)* row) {
    if (row->policy().empty()) return NoPolicy(resource.arn);
    row->clear_policy();
    return absl::OkStatus();
  };
  co_return co_await Change(resource.arn, remove, context);
}

template class OutletLabelOperations<Queue>;
template class OutletLabelOperations<Channel>;

}  // namespace trireme
