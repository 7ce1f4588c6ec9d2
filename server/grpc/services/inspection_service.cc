#include <string>
#include <utility>

#include "server/broker/schema_access.h"
#include "server/cluster/inspection/inspection.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/grpc/calls/api_services.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {
namespace {

Task<absl::StatusOr<v1::ListAccessibleResourcesResponse>>
OnListAccessibleResources(Broker& broker,
                          const v1::ListAccessibleResourcesRequest& request,
                          RequestContext context) {
  co_return co_await broker.inspection().ListAccessibleResources(request,
                                                                 context);
}

Task<absl::StatusOr<v1::GetStreamMetricsResponse>> OnGetStreamMetrics(
    Broker& broker, const v1::GetStreamMetricsRequest& request,
    RequestContext context) {
  co_return co_await broker.inspection().GetStreamMetrics(request, context);
}

Task<absl::StatusOr<v1::GetReaderLagResponse>> OnGetReaderLag(
    Broker& broker, const v1::GetReaderLagRequest& request,
    RequestContext context) {
  co_return co_await broker.inspection().GetReaderLag(request, context);
}

Task<absl::StatusOr<v1::SearchRecordsResponse>> OnSearchRecords(
    Broker& broker, const v1::SearchRecordsRequest& request,
    RequestContext context) {
  const auto may_read_schema = [&](const SchemaId& id) {
    Authorizer& authorizer = broker.authorizer();
    return authorizer.IsOpenToAll() ||
           authorizer.Allows(context.caller(), "glue:GetSchemaVersion",
                             SchemaResource(broker, id));
  };
  co_return co_await broker.inspection().SearchRecords(request, may_read_schema,
                                                       context);
}

Task<absl::StatusOr<v1::SampleHotKeysResponse>> OnSampleHotKeys(
    Broker& broker, const v1::SampleHotKeysRequest& request,
    RequestContext context) {
  co_return co_await broker.inspection().SampleHotKeys(request, context);
}

Task<absl::StatusOr<FoundChannel>> FindInspectedChannel(
    const ChannelOperations& channels, const std::string& name,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string arn,
                      co_await channels.FindArn(name, context));
  co_return co_await channels.Describe(arn, context);
}

Task<absl::StatusOr<v1::GetChannelLagResponse>> OnGetChannelLag(
    Broker& broker, const v1::GetChannelLagRequest& request,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(FoundChannel channel,
                      co_await FindInspectedChannel(
                          broker.channels(), request.channel(), context));
  co_return co_await broker.inspection().GetChannelLag(std::move(channel),
                                                       context);
}

Task<absl::StatusOr<v1::ReadRejectedRecordsResponse>> OnReadRejectedRecords(
    Broker& broker, const v1::ReadRejectedRecordsRequest& request,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(FoundChannel channel,
                      co_await FindInspectedChannel(
                          broker.channels(), request.channel(), context));
  co_return co_await broker.inspection().ReadRejectedRecords(
      request, std::move(channel.outlet), context);
}

}  // namespace

InspectionService::InspectionService(const ServedBroker* served)
    : ApiService("trireme.v1.Inspection", served) {
  Serve("ListAccessibleResources", OnListAccessibleResources);
  Serve("GetStreamMetrics", OnGetStreamMetrics);
  Serve("GetReaderLag", OnGetReaderLag);
  Serve("GetChannelLag", OnGetChannelLag);
  Serve("SearchRecords", OnSearchRecords);
  Serve("SampleHotKeys", OnSampleHotKeys);
  Serve("ReadRejectedRecords", OnReadRejectedRecords);
}

}  // namespace trireme
