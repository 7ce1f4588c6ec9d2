// A resource as authorization sees it, once the request is resolved.
#ifndef TRIREME_SERVER_ACCESS_ACCESSED_RESOURCE_H_
#define TRIREME_SERVER_ACCESS_ACCESSED_RESOURCE_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"

namespace trireme {

struct AccessedResource {
  std::string arn;  // "*" when the request is about none, or about all.
  // Other ARNs by which a policy may name it.
  std::vector<std::string> aliases;
  // The stream of a queue, a channel or a subscribed consumer, or the registry
  // of a schema. A Deny on the parent covers this resource, too.
  std::shared_ptr<const AccessedResource> parent;

  // This node does not know it. It may exist elsewhere with tags, a policy or a
  // parent, if this node lags.
  bool is_unknown = false;

  // The rest is empty unless the resource exists.
  absl::string_view name;  // Of a queue or a channel.
  const Tags* tags = nullptr;
  absl::string_view policy;           // JSON.
  std::shared_ptr<const void> owner;  // Keeps these three alive.
  // Of a channel that is one, or of the stream that holds its direct puts. A
  // Deny on it covers this resource, too.
  std::shared_ptr<const AccessedResource> delivery_stream = nullptr;

  // Of a consumer group. Other users need an Allow of the group's own ARN.
  GroupOwners group_owners = {};
  // A worker's handle names a group that does not exist.
  bool is_deleted_group = false;

  // For a resource that has tags and nothing else.
  void SetTags(Tags values) {
    auto owned = std::make_shared<const Tags>(std::move(values));
    tags = owned.get();
    owner = std::move(owned);
  }
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_ACCESSED_RESOURCE_H_
