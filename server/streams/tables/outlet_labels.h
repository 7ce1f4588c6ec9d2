// OutletLabelOperations keeps the tags and the policies of queues and channels
// (docs/reference/grpc-api.md#streams-service). As those of streams
// they say who may do what; so the Authorizer looks here too.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_OUTLET_LABELS_H_
#define TRIREME_SERVER_STREAMS_TABLES_OUTLET_LABELS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/access/resource_finder.h"
#include "server/base/api/api.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/streams/tables/outlet_table.h"

namespace trireme {

// Those of queues, or those of channels.
class LabelOperations {
 public:
  using StatusDone = TableOperations::StatusDone;

  virtual ~LabelOperations() = default;

  // As this node knows them, of one by its ARN or its name.
  virtual std::optional<OutletLabels> Find(absl::string_view name) const = 0;

  // By ARN, all below.
  virtual void AddTags(const AddTagsRequest& request, absl::Duration timeout,
                       StatusDone done) = 0;
  virtual void RemoveTags(const RemoveTagsRequest& request,
                          absl::Duration timeout, StatusDone done) = 0;
  virtual void ListTags(const ListTagsRequest& request, absl::Duration timeout,
                        Done<ListTagsResponse> done) = 0;
  virtual void PutPolicy(const PutPolicyRequest& request,
                         absl::Duration timeout, StatusDone done) = 0;
  // "{}" for one that has none.
  virtual void GetPolicy(const StreamAddress& resource, absl::Duration timeout,
                         Done<std::string> done) = 0;
  virtual void DeletePolicy(const StreamAddress& resource,
                            absl::Duration timeout, StatusDone done) = 0;
};

// `Outlet`: Queue or Channel.
template <typename Outlet>
class OutletLabelOperations : public LabelOperations {
 public:
  // Both must outlive it.
  OutletLabelOperations(const OutletTable<Outlet>* outlets, Router* router)
      : outlets_(outlets), router_(router) {}

  std::optional<OutletLabels> Find(absl::string_view name) const override;
  void AddTags(const AddTagsRequest& request, absl::Duration timeout,
               StatusDone done) override;
  void RemoveTags(const RemoveTagsRequest& request, absl::Duration timeout,
                  StatusDone done) override;
  void ListTags(const ListTagsRequest& request, absl::Duration timeout,
                Done<ListTagsResponse> done) override;
  void PutPolicy(const PutPolicyRequest& request, absl::Duration timeout,
                 StatusDone done) override;
  void GetPolicy(const StreamAddress& resource, absl::Duration timeout,
                 Done<std::string> done) override;
  void DeletePolicy(const StreamAddress& resource, absl::Duration timeout,
                    StatusDone done) override;

 private:
  void Change(const StreamAddress& outlet, absl::Duration timeout,
              typename OutletTable<Outlet>::Change change, StatusDone done);
  void FindFresh(const StreamAddress& outlet, absl::Duration timeout,
                 Done<Outlet> done);

  // Set at construction.
  const OutletTable<Outlet>* const outlets_;
  Router* const router_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_OUTLET_LABELS_H_
