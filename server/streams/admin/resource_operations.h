// ResourceOperations has the tags and the policies of every kind of resource:
// streams, consumers, queues and channels. The ARN tells the kind.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_RESOURCE_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_RESOURCE_OPERATIONS_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/settings_api.h"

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
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  explicit ResourceOperations(const ResourceOperationsParts& parts)
      : parts_(parts) {}

  void AddTags(const AddTagsRequest& request, absl::Duration timeout,
               StatusDone done) const;
  void RemoveTags(const RemoveTagsRequest& request, absl::Duration timeout,
                  StatusDone done) const;
  void ListTags(const ListTagsRequest& request, absl::Duration timeout,
                Done<ListTagsResponse> done) const;
  void PutPolicy(const PutPolicyRequest& request, absl::Duration timeout,
                 StatusDone done) const;
  // "{}" for a resource that has none.
  void GetPolicy(const StreamAddress& resource, absl::Duration timeout,
                 Done<std::string> done) const;
  void DeletePolicy(const StreamAddress& resource, absl::Duration timeout,
                    StatusDone done) const;

 private:
  // Null unless the resource is a queue or a channel.
  LabelOperations* LabelsOf(const StreamAddress& resource) const;

  const ResourceOperationsParts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_RESOURCE_OPERATIONS_H_
