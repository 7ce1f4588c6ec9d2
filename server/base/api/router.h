// Router finds streams: in this node's catalogue, or, because this replica of
// it may lag, there again after a read barrier on the meta group
// (docs/internals/replication.md#forwarding: any node takes any request).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BASE_API_ROUTER_H_
#define TRIREME_SERVER_BASE_API_ROUTER_H_

#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/task.h"
#include "server/base/api/work_pool.h"
#include "storage/base/hash_key.h"
#include "storage/catalog/catalog.h"

namespace trireme {

using StreamPtr = std::shared_ptr<const Stream>;

class Router {
 public:
  // All pointers must outlive the router.
  Router(const Account& account, const Catalog* catalog, Replicas* replicas,
         WorkPool* pool)
      : account_(account),
        catalog_(catalog),
        replicas_(replicas),
        pool_(pool) {}

  const Account& account() const { return account_; }
  const Catalog& catalog() const { return *catalog_; }

  // Null when it is not known here (yet).
  StreamPtr FindHere(absl::string_view name) const;
  // The same when it is not what the reference says.
  StreamPtr FindHere(const StreamRef& ref) const;
  // The same with the errors of FindFresh, for use after a barrier.
  absl::StatusOr<StreamPtr> Lookup(const StreamRef& ref) const;

  // Finds a stream by one of its shards, with LocalOrFresh.
  // ResourceNotFoundException when the stream does not exist; the shard may
  // still be none of it.
  Task<absl::StatusOr<StreamPtr>> Find(StreamRef ref,
                                       absl::string_view shard_id,
                                       RequestContext context);
  Task<absl::StatusOr<StreamPtr>> Find(ShardKey shard, RequestContext context);
  // By its name or number alone, always after a barrier: nothing acknowledged
  // anywhere is missed. InvalidArgumentException for a reference whose name is
  // not that of its id.
  Task<absl::StatusOr<StreamPtr>> FindFresh(StreamRef ref,
                                            RequestContext context);
  Task<absl::StatusOr<StreamPtr>> FindFresh(absl::string_view name,
                                            RequestContext context);
  Task<absl::StatusOr<StreamPtr>> FindFresh(StreamId id,
                                            RequestContext context);

  // Decides from this node's replica of the meta group, which may lag. `local`
  // returns an optional result, and nothing if the lag could matter. The result
  // is then that of `fresh` after Refresh, or Refresh's error.
  template <typename Local, typename Fresh>
  Task<std::invoke_result_t<Fresh>> LocalOrFresh(Local local, Fresh fresh,
                                                 RequestContext context) {
    std::optional<std::invoke_result_t<Fresh>> result = local();
    if (result.has_value()) co_return *std::move(result);
    CO_RETURN_IF_ERROR(co_await Refresh(context));
    co_return fresh();
  }

  // Continues on the pool once the catalog here is fresh.
  Task<absl::Status> Refresh(RequestContext context);
  // Continues on the pool once this node has applied a change that was just
  // committed. Authorization reads this node's replica, so the caller's next
  // call is then subject to the change. It does not fail if the node cannot
  // catch up in time, because the change stands.
  Task<> AwaitCommitted(RequestContext context);

 private:
  absl::StatusOr<StreamPtr> Lookup(absl::string_view name) const;
  absl::StatusOr<StreamPtr> Lookup(StreamId id) const;

  // Set at construction.
  const Account account_;
  const Catalog* const catalog_;
  Replicas* const replicas_;
  WorkPool* const pool_;
};

// The open shard that owns the record: by the explicit hash key when there is
// one, else by the key's MD5. InvalidArgumentException for a hash key out of
// range. The stream must have shards.
absl::StatusOr<const Shard*> ShardOf(const Stream& stream,
                                     absl::string_view partition_key,
                                     absl::string_view explicit_hash_key);

// The shard a request names; ResourceNotFoundException otherwise.
absl::StatusOr<const Shard*> FindShard(const Stream& stream,
                                       absl::string_view shard_id,
                                       const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_ROUTER_H_
