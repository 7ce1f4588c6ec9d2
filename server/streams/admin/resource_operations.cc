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

void ResourceOperations::AddTags(const AddTagsRequest& request,
                                 absl::Duration timeout,
                                 StatusDone done) const {
  if (LabelOperations* const labels = LabelsOf(request.stream))
    return labels->AddTags(request, timeout, std::move(done));
  if (NamesConsumer(request.stream))
    return parts_.consumers->AddTags(request, timeout, std::move(done));
  parts_.settings->AddTags(request, timeout, std::move(done));
}

void ResourceOperations::RemoveTags(const RemoveTagsRequest& request,
                                    absl::Duration timeout,
                                    StatusDone done) const {
  if (LabelOperations* const labels = LabelsOf(request.stream))
    return labels->RemoveTags(request, timeout, std::move(done));
  if (NamesConsumer(request.stream))
    return parts_.consumers->RemoveTags(request, timeout, std::move(done));
  parts_.settings->RemoveTags(request, timeout, std::move(done));
}

void ResourceOperations::ListTags(const ListTagsRequest& request,
                                  absl::Duration timeout,
                                  Done<ListTagsResponse> done) const {
  if (LabelOperations* const labels = LabelsOf(request.stream))
    return labels->ListTags(request, timeout, std::move(done));
  if (NamesConsumer(request.stream))
    return parts_.consumers->ListTags(request, timeout, std::move(done));
  parts_.settings->ListTags(request, timeout, std::move(done));
}

void ResourceOperations::PutPolicy(const PutPolicyRequest& request,
                                   absl::Duration timeout,
                                   StatusDone done) const {
  if (LabelOperations* const labels = LabelsOf(request.resource))
    return labels->PutPolicy(request, timeout, std::move(done));
  if (NamesConsumer(request.resource))
    return parts_.consumers->PutPolicy(request, timeout, std::move(done));
  parts_.policies->Put(request, timeout, std::move(done));
}

void ResourceOperations::GetPolicy(const StreamAddress& resource,
                                   absl::Duration timeout,
                                   Done<std::string> done) const {
  if (LabelOperations* const labels = LabelsOf(resource))
    return labels->GetPolicy(resource, timeout, std::move(done));
  if (NamesConsumer(resource))
    return parts_.consumers->GetPolicy(resource, timeout, std::move(done));
  parts_.policies->Get(resource, timeout, std::move(done));
}

void ResourceOperations::DeletePolicy(const StreamAddress& resource,
                                      absl::Duration timeout,
                                      StatusDone done) const {
  if (LabelOperations* const labels = LabelsOf(resource))
    return labels->DeletePolicy(resource, timeout, std::move(done));
  if (NamesConsumer(resource))
    return parts_.consumers->DeletePolicy(resource, timeout, std::move(done));
  parts_.policies->Delete(resource, timeout, std::move(done));
}

}  // namespace trireme
