// OutletOperations is what clients do with the definitions of queues, and of
// channels: they are in a table of the meta group.
//
// The Broker's queues and channels are such. Thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_OUTLET_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_TABLES_OUTLET_OPERATIONS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/api/api.h"
#include "server/base/api/outlets.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/tables/outlet_table.h"
#include "storage/base/clock.h"

namespace trireme {

template <typename Outlet>
class OutletOperations {
 public:
  using Found = FoundOutlet<Outlet>;

  // All must outlive it.
  OutletOperations(const OutletTable<Outlet>* outlets, Router* router,
                   const ShardLogs* logs, Clock* clock)
      : outlets_(outlets), router_(router), clock_(clock), logs_(logs) {}

  Task<absl::StatusOr<Found>> Describe(absl::string_view arn,
                                       RequestContext context) const;
  Task<absl::StatusOr<ListOutletsResponse<Outlet>>> List(
      ListOutletsRequest request, RequestContext context) const;
  // It is DELETING then, and gone soon.
  Task<absl::Status> Delete(absl::string_view arn,
                            RequestContext context) const;
  // Of one that is named by that, or by its name.
  Task<absl::StatusOr<std::string>> FindArn(std::string name,
                                            RequestContext context) const;
  // The same for frequent calls: it has no read barrier while this node knows
  // the name, which may belong to a newer one by now.
  Task<absl::StatusOr<std::string>> FindKnownArn(std::string name,
                                                 RequestContext context) const;

  // As this node knows them:
  std::string NameOf(absl::string_view id) const;  // Empty: it is gone.
  std::vector<std::string> NamesOn(StreamId stream) const;

 protected:
  // Makes one over the stream. `check` is asked with that, and with all there
  // are of the kind. With `only_new_records` it begins after the records that
  // were acknowledged before the call, and before all that are put after it.
  using Check =
      std::function<absl::Status(const Stream&, const std::vector<Outlet>&)>;
  Task<absl::StatusOr<Found>> Add(Outlet outlet, StreamAddress stream,
                                  bool only_new_records, Check check,
                                  RequestContext context) const;
  // UPDATING then, if it was ACTIVE.
  Task<absl::StatusOr<Found>> Change(
      absl::string_view arn, typename OutletTable<Outlet>::Change change,
      RequestContext context) const;

  absl::StatusOr<std::string> Resolve(absl::string_view arn) const;

  // Set at construction.
  const OutletTable<Outlet>* const outlets_;
  Router* const router_;
  Clock* const clock_;

 private:
  absl::StatusOr<std::string> ArnOfNamed(absl::string_view name) const;
  Found WithStream(Outlet outlet) const;

  const ShardLogs* const logs_;  // Set at construction.
};

// ResourceInUse, which names them, while any reads the stream.
absl::Status CheckIsNotRead(const Stream& stream,
                            const OutletOperations<Queue>& queues,
                            const OutletOperations<Channel>& channels);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_OUTLET_OPERATIONS_H_
