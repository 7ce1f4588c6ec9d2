#include "server/streams/admin/resource_operations.h"

#include <utility>

#include "server/base/api/consumer_names.h"
#include "server/streams/admin/policy_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/consumers/consumer_operations.h"
#include "server/streams/tables/outlet_labels.h"

namespace trireme {
namespace {

bool NamesConsumer(const StreamAddress& resource) {
  return resource.is_resource && IsConsumerArn(resource.arn);
}

}  // namespace

LabelOperations* ResourceOperations::LabelsOf(
    const StreamAddress& resource) const {
  if (!resource.is_resource) return nullptr;
  if (IsOutletArn(kQueueKind, resource.arn)) return parts_.queues;
  return IsOutletArn(kChannelKind, resource.arn) ? parts_.channels : nullptr;
}

Task<absl::Status> ResourceOperations::AddTags(AddTagsRequest request,
                                               RequestContext context) const {
  if (LabelOperations* const labels = LabelsOf(request.stream))
    co_return co_await labels->AddTags(std::move(request), context);
  if (NamesConsumer(request.stream))
    co_return co_await parts_.consumers->AddTags(std::move(request), context);
  co_return co_await parts_.settings->AddTags(std::move(request), context);
}

Task<absl::Status> ResourceOperations::RemoveTags(
    RemoveTagsRequest request, RequestContext context) const {
  if (LabelOperations* const labels = LabelsOf(request.stream))
    co_return co_await labels->RemoveTags(std::move(request), context);
  if (NamesConsumer(request.stream))
    co_return co_await parts_.consumers->RemoveTags(std::move(request),
                                                    context);
  co_return co_await parts_.settings->RemoveTags(std::move(request), context);
}

Task<absl::StatusOr<ListTagsResponse>> ResourceOperations::ListTags(
    ListTagsRequest request, RequestContext context) const {
  if (LabelOperations* const labels = LabelsOf(request.stream))
    co_return co_await labels->ListTags(request, context);
  if (NamesConsumer(request.stream))
    co_return co_await parts_.consumers->ListTags(request, context);
  co_return co_await parts_.settings->ListTags(request, context);
}

Task<absl::Status> ResourceOperations::PutPolicy(PutPolicyRequest request,
                                                 RequestContext context) const {
  if (LabelOperations* const labels = LabelsOf(request.resource))
    co_return co_await labels->PutPolicy(request, context);
  if (NamesConsumer(request.resource))
    co_return co_await parts_.consumers->PutPolicy(request, context);
  co_return co_await parts_.policies->Put(request, context);
}

Task<absl::StatusOr<std::string>> ResourceOperations::GetPolicy(
    StreamAddress resource, RequestContext context) const {
  if (LabelOperations* const labels = LabelsOf(resource))
    co_return co_await labels->GetPolicy(resource, context);
  if (NamesConsumer(resource))
    co_return co_await parts_.consumers->GetPolicy(resource, context);
  co_return co_await parts_.policies->Get(resource, context);
}

Task<absl::Status> ResourceOperations::DeletePolicy(
    StreamAddress resource, RequestContext context) const {
  if (LabelOperations* const labels = LabelsOf(resource))
    co_return co_await labels->DeletePolicy(resource, context);
  if (NamesConsumer(resource))
    co_return co_await parts_.consumers->DeletePolicy(resource, context);
  co_return co_await parts_.policies->Delete(resource, context);
}

}  // namespace trireme
