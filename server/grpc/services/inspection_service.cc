#include <string>
#include <utility>

#include "server/broker/schema_access.h"
#include "server/cluster/inspection/inspection.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/messages/outlet_calls.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {
namespace {

template <typename Request, typename Response>
Done<Response> ReplyWithMessage(UnaryCallPtr<Request, Response> call) {
  return [call = std::move(call)](const absl::StatusOr<Response>& response) {
    call->Reply(response);
  };
}

void OnListAccessibleResources(UnaryCallPtr<v1::ListAccessibleResourcesRequest,
                                            v1::ListAccessibleResourcesResponse>
                                   call,
                               absl::Duration timeout) {
  const auto& running = *call;
  running.broker().inspection().ListAccessibleResources(
      running.request(), running.caller(), timeout,
      ReplyWithMessage(std::move(call)));
}

void OnGetStreamMetrics(
    UnaryCallPtr<v1::GetStreamMetricsRequest, v1::GetStreamMetricsResponse>
        call,
    absl::Duration timeout) {
  const auto& running = *call;
  running.broker().inspection().GetStreamMetrics(
      running.request(), timeout, ReplyWithMessage(std::move(call)));
}

void OnGetReaderLag(
    UnaryCallPtr<v1::GetReaderLagRequest, v1::GetReaderLagResponse> call,
    absl::Duration timeout) {
  const auto& running = *call;
  running.broker().inspection().GetReaderLag(running.request(), timeout,
                                             ReplyWithMessage(std::move(call)));
}

void OnSearchRecords(
    UnaryCallPtr<v1::SearchRecordsRequest, v1::SearchRecordsResponse> call,
    absl::Duration timeout) {
  const auto& running = *call;
  const auto may_read_schema = [&running](const SchemaId& id) {
    Authorizer& authorizer = running.broker().authorizer();
    return authorizer.IsOpenToAll() ||
           authorizer.Allows(running.caller(), "glue:GetSchemaVersion",
                             SchemaResource(running.broker(), id));
  };
  running.broker().inspection().SearchRecords(
      running.request(), may_read_schema, timeout,
      ReplyWithMessage(std::move(call)));
}

void OnSampleHotKeys(
    UnaryCallPtr<v1::SampleHotKeysRequest, v1::SampleHotKeysResponse> call,
    absl::Duration timeout) {
  const auto& running = *call;
  running.broker().inspection().SampleHotKeys(
      running.request(), timeout, ReplyWithMessage(std::move(call)));
}

// Passes the call to `run` with the channel that it names.
template <typename Call, typename Run>
void WithInspectedChannel(Call call, absl::Duration timeout, Run run) {
  const auto describe = [run](Call named, const std::string& arn,
                              absl::Duration left) {
    const ChannelOperations& channels = named->broker().channels();
    channels.Describe(arn, left,
                      [named = std::move(named),
                       run](absl::StatusOr<FoundChannel> found) mutable {
                        if (!found.ok()) return named->Reply(found.status());
                        run(std::move(named), *std::move(found));
                      });
  };
  const auto& running = *call;
  WithOutletArn(running.broker().channels(), running.request().channel(),
                std::move(call), timeout, describe);
}

using ChannelLagCall =
    UnaryCallPtr<v1::GetChannelLagRequest, v1::GetChannelLagResponse>;

void OnGetChannelLag(ChannelLagCall call, absl::Duration timeout) {
  WithInspectedChannel(
      std::move(call), timeout,
      [timeout](ChannelLagCall found, FoundChannel channel) {
        const Inspection& inspection = found->broker().inspection();
        inspection.GetChannelLag(std::move(channel), timeout,
                                 ReplyWithMessage(std::move(found)));
      });
}

void OnReadRejectedRecords(UnaryCallPtr<v1::ReadRejectedRecordsRequest,
                                        v1::ReadRejectedRecordsResponse>
                               call,
                           absl::Duration timeout) {
  WithInspectedChannel(std::move(call), timeout,
                       [timeout](auto found, FoundChannel channel) {
                         const auto& running = *found;
                         running.broker().inspection().ReadRejectedRecords(
                             running.request(), std::move(channel.outlet),
                             timeout, ReplyWithMessage(std::move(found)));
                       });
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
