// OutletOperations is what clients do with the definitions of queues, and of
// channels: they are in a table of the meta group.
//
// The Broker's queues and channels are such. Thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_OUTLET_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_TABLES_OUTLET_OPERATIONS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/outlets.h"
#include "server/base/api/router.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/tables/outlet_table.h"
#include "storage/base/clock.h"

namespace trireme {

template <typename Outlet>
class OutletOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;
  using Found = FoundOutlet<Outlet>;

  // All must outlive it.
  OutletOperations(const OutletTable<Outlet>* outlets, Router* router,
                   const ShardLogs* logs, Clock* clock)
      : outlets_(outlets), router_(router), clock_(clock), logs_(logs) {}

  void Describe(absl::string_view arn, absl::Duration timeout,
                Done<Found> done) const;
  void List(const ListOutletsRequest& request, absl::Duration timeout,
            Done<ListOutletsResponse<Outlet>> done) const;
  // It is DELETING then, and gone soon.
  void Delete(absl::string_view arn, absl::Duration timeout,
              StatusDone done) const;
  // Of one that is named by that, or by its name.
  void FindArn(const std::string& name, absl::Duration timeout,
               Done<std::string> done) const;
  // The same for frequent calls: it has no read barrier while this node knows
  // the name, which may belong to a newer one by now.
  void FindKnownArn(const std::string& name, absl::Duration timeout,
                    Done<std::string> done) const;

  // As this node knows them:
  std::string NameOf(absl::string_view id) const;  // Empty: it is gone.
  std::vector<std::string> NamesOn(StreamId stream) const;

 protected:
  // Makes one over the stream. `check` is asked with that, and with all there
  // are of the kind. With `only_new_records` it begins after the records that
  // were acknowledged before the call, and before all that are put after it.
  using Check =
      std::function<absl::Status(const Stream&, const std::vector<Outlet>&)>;
  void Add(Outlet outlet, const StreamAddress& stream, bool only_new_records,
           Check check, absl::Duration timeout, Done<Found> done) const;
  // UPDATING then, if it was ACTIVE.
  void Change(absl::string_view arn,
              typename OutletTable<Outlet>::Change change,
              absl::Duration timeout, Done<Found> done) const;

  absl::StatusOr<std::string> Resolve(absl::string_view arn) const;

  // Set at construction.
  const OutletTable<Outlet>* const outlets_;
  Router* const router_;
  Clock* const clock_;

 private:
  void AddTo(const StreamPtr& stream, Outlet outlet, Check check,
             absl::Duration timeout, Done<Found> done) const;
  Found WithStream(Outlet outlet) const;

  const ShardLogs* const logs_;  // Set at construction.
};

// ResourceInUse, which names them, while any reads the stream.
absl::Status CheckIsNotRead(const Stream& stream,
                            const OutletOperations<Queue>& queues,
                            const OutletOperations<Channel>& channels);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_OUTLET_OPERATIONS_H_
