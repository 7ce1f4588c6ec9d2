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
#include "server/access/resource_finder.h"
#include "server/base/api/api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/base/api/task.h"
#include "server/streams/tables/outlet_table.h"

namespace trireme {

// Those of queues, or those of channels.
class LabelOperations {
 public:
  virtual ~LabelOperations() = default;

  // As this node knows them, of one by its ARN or its name.
  virtual std::optional<OutletLabels> Find(absl::string_view name) const = 0;

  // By ARN, all below.
  virtual Task<absl::Status> AddTags(AddTagsRequest request,
                                     RequestContext context) = 0;
  virtual Task<absl::Status> RemoveTags(RemoveTagsRequest request,
                                        RequestContext context) = 0;
  virtual Task<absl::StatusOr<ListTagsResponse>> ListTags(
      ListTagsRequest request, RequestContext context) = 0;
  virtual Task<absl::Status> PutPolicy(PutPolicyRequest request,
                                       RequestContext context) = 0;
  // "{}" for one that has none.
  virtual Task<absl::StatusOr<std::string>> GetPolicy(
      StreamAddress resource, RequestContext context) = 0;
  virtual Task<absl::Status> DeletePolicy(StreamAddress resource,
                                          RequestContext context) = 0;
};

// `Outlet`: Queue or Channel.
template <typename Outlet>
class OutletLabelOperations : public LabelOperations {
 public:
  // Both must outlive it.
  OutletLabelOperations(const OutletTable<Outlet>* outlets, Router* router)
      : outlets_(outlets), router_(router) {}

  std::optional<OutletLabels> Find(absl::string_view name) const override;
  Task<absl::Status> AddTags(AddTagsRequest request,
                             RequestContext context) override;
  Task<absl::Status> RemoveTags(RemoveTagsRequest request,
                                RequestContext context) override;
  Task<absl::StatusOr<ListTagsResponse>> ListTags(
      ListTagsRequest request, RequestContext context) override;
  Task<absl::Status> PutPolicy(PutPolicyRequest request,
                               RequestContext context) override;
  Task<absl::StatusOr<std::string>> GetPolicy(StreamAddress resource,
                                              RequestContext context) override;
  Task<absl::Status> DeletePolicy(StreamAddress resource,
                                  RequestContext context) override;

 private:
  Task<absl::Status> Change(absl::string_view arn,
                            typename OutletTable<Outlet>::Change change,
                            RequestContext context);
  Task<absl::StatusOr<Outlet>> FindFresh(absl::string_view arn,
                                         RequestContext context);

  // Set at construction.
  const OutletTable<Outlet>* const outlets_;
  Router* const router_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_OUTLET_LABELS_H_
