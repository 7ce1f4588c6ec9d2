// ResourceFinder resolves the names in a request to the resources that its
// operation acts on, with their tags and policies.
//
// Owned by the Authorizer; thread-safe.
#ifndef TRIREME_SERVER_ACCESS_RESOURCE_FINDER_H_
#define TRIREME_SERVER_ACCESS_RESOURCE_FINDER_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/access_facts.h"
#include "server/access/accessed_resource.h"
#include "server/access/api_operations.h"
#include "server/base/api/consumer_names.h"
#include "server/base/api/outlets.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/router.h"
#include "server/base/api/signed_token.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/lease_table.h"
#include "storage/tables/item_table_set.h"

namespace trireme {

// The fields of a parsed request that can name a resource. The operation's
// ActsOn says which of them count. The views belong to the request.
struct AccessTarget {
  StreamAddress stream;  // Or the ARN of any resource, with is_resource.
  std::vector<StreamAddress> stream_filter;
  absl::string_view consumer_name;
  absl::string_view consumer_arn;
  absl::string_view group_name;
  ConsumerGroupId worker_group;
  WorkerNumber worker = 0;
  absl::string_view shard_iterator;
  absl::string_view next_token;
  absl::string_view outlet;  // A queue's or channel's ARN, or its name.
  absl::string_view user_name;
  absl::string_view access_key_id;
  RequestValues values;
};

// What a queue or a channel has of its own.
struct OutletLabels {
  std::string arn;
  Tags tags;
  std::string policy;  // JSON; empty: none.
  std::string name;
  StreamId stream;
  bool is_delivery_stream = false;
  bool is_direct_put = false;
};
// By ARN, or by name; nothing: there is none.
using FindOutletLabels = std::function<std::optional<OutletLabels>(
    const OutletKind& kind, absl::string_view name)>;

using AccessedResources = absl::InlinedVector<AccessedResource, 1>;

// "...:group/STREAM/GROUP" for "...:stream/STREAM". It does not continue the
// stream's ARN, because every pattern for a stream's registered consumers, or
// for a prefix of streams, would then grant all of their groups.
std::string ConsumerGroupArn(absl::string_view stream_arn,
                             absl::string_view group);

// For the ARN of an object, a function or an endpoint.
AccessedResource DestinationResource(std::string arn);
// The end of a denial, which names the built-in policy for such an ARN. It is
// empty for other ARNs.
std::string HowToAllowDestination(absl::string_view arn);

class ResourceFinder {
 public:
  // All pointers must outlive it.
  ResourceFinder(const Account& account, const Catalog* catalog,
                 const ItemTableSet* tables, const LeaseTable* leases,
                 const TokenSigner& signer, FindOutletLabels outlets)
      : account_(account),
        catalog_(catalog),
        tables_(tables),
        leases_(leases),
        signer_(signer),
        outlets_(std::move(outlets)) {}

  // Returns at least one resource, or the error that the operation itself would
  // have for a request that is malformed, or names nothing that exists by a
  // token or an id. Unavailable when this node does not know the stream yet.
  absl::StatusOr<AccessedResources> Find(ActsOn acts_on,
                                         const AccessTarget& target,
                                         absl::Time now) const;

  // `index` may be empty. `name` "*" stands for all tables.
  AccessedResource OfTable(absl::string_view name,
                           absl::string_view index) const;

  const Account& account() const { return account_; }

 private:
  absl::StatusOr<AccessedResource> FindOne(ActsOn acts_on,
                                           const AccessTarget& target,
                                           absl::Time now) const;
  AccessedResource OfStream(absl::string_view name, StreamPtr stream) const;
  absl::StatusOr<AccessedResource> OfStream(StreamId id) const;
  absl::StatusOr<AccessedResource> OfStream(const StreamAddress& address) const;
  absl::StatusOr<AccessedResource> OfListedStream(const AccessTarget& target,
                                                  absl::Time now) const;
  absl::StatusOr<AccessedResource> OfGroup(const AccessTarget& target,
                                           bool with_owners) const;
  absl::StatusOr<AccessedResource> OfWorkerGroup(
      const AccessTarget& target) const;
  absl::StatusOr<AccessedResource> OfConsumer(
      const ConsumerAddress& address) const;
  absl::StatusOr<AccessedResource> OfOutlet(const OutletKind& kind,
                                            absl::string_view name) const;
  absl::StatusOr<AccessedResource> OfNewQueue(const AccessTarget& target) const;
  absl::StatusOr<AccessedResource> OfDeliveryStream(
      const AccessTarget& target) const;
  std::shared_ptr<const AccessedResource> OwnerOfStream(
      absl::string_view name) const;
  absl::StatusOr<AccessedResource> OfArn(const StreamAddress& address) const;

  // Set at construction.
  const Account account_;
  const Catalog* const catalog_;
  const ItemTableSet* const tables_;
  const LeaseTable* const leases_;
  const TokenSigner signer_;
  const FindOutletLabels outlets_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_RESOURCE_FINDER_H_
