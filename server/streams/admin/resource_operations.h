// ResourceOperations has the tags and the policies of every kind of resource:
// streams, consumers, queues and channels. The ARN tells the kind.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_RESOURCE_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_RESOURCE_OPERATIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/settings_api.h"
#include "server/base/api/task.h"

namespace trireme {

class ConsumerOperations;
class LabelOperations;
class PolicyOperations;
class SettingsOperations;

// All must outlive it.
struct ResourceOperationsParts {
  SettingsOperations* settings = nullptr;
  PolicyOperations* policies = nullptr;
  ConsumerOperations* consumers = nullptr;
  LabelOperations* queues = nullptr;
  LabelOperations* channels = nullptr;
};

class ResourceOperations {
 public:
  explicit ResourceOperations(const ResourceOperationsParts& parts)
      : parts_(parts) {}

  Task<absl::Status> AddTags(AddTagsRequest request,
                             RequestContext context) const;
  Task<absl::Status> RemoveTags(RemoveTagsRequest request,
                                RequestContext context) const;
  Task<absl::StatusOr<ListTagsResponse>> ListTags(ListTagsRequest request,
                                                  RequestContext context) const;
  Task<absl::Status> PutPolicy(PutPolicyRequest request,
                               RequestContext context) const;
  // "{}" for a resource that has none.
  Task<absl::StatusOr<std::string>> GetPolicy(StreamAddress resource,
                                              RequestContext context) const;
  Task<absl::Status> DeletePolicy(StreamAddress resource,
                                  RequestContext context) const;

 private:
  // Null unless the resource is a queue or a channel.
  LabelOperations* LabelsOf(const StreamAddress& resource) const;

  const ResourceOperationsParts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_RESOURCE_OPERATIONS_H_
