// Inspection is the read-only operations behind the console
// (proto/trireme/v1/inspection.proto). Only gRPC offers them, so they take its
// messages. They run on their own small pool, and cannot starve consumers.
//
// Owned by the Broker; thread-safe. Only MeasureLags blocks.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/access/caller.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/base/limits/memory_budget.h"
#include "server/cluster/inspection/inspection_parts.h"
#include "server/cluster/inspection/lag_meter.h"
#include "server/cluster/inspection/record_decoder.h"
#include "trireme/v1/cluster.pb.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

class Inspection {
 public:
  explicit Inspection(InspectionParts parts);

  Task<absl::StatusOr<v1::ListAccessibleResourcesResponse>>
  ListAccessibleResources(v1::ListAccessibleResourcesRequest request,
                          RequestContext context) const;
  Task<absl::StatusOr<v1::GetStreamMetricsResponse>> GetStreamMetrics(
      v1::GetStreamMetricsRequest request, RequestContext context) const;
  Task<absl::StatusOr<v1::GetReaderLagResponse>> GetReaderLag(
      v1::GetReaderLagRequest request, RequestContext context) const;
  Task<absl::StatusOr<v1::GetChannelLagResponse>> GetChannelLag(
      FoundChannel channel, RequestContext context) const;
  Task<absl::StatusOr<v1::SearchRecordsResponse>> SearchRecords(
      v1::SearchRecordsRequest request,
      RecordDecoder::MayReadSchema may_read_schema,
      RequestContext context) const;
  Task<absl::StatusOr<v1::SampleHotKeysResponse>> SampleHotKeys(
      v1::SampleHotKeysRequest request, RequestContext context) const;
  Task<absl::StatusOr<v1::ReadRejectedRecordsResponse>> ReadRejectedRecords(
      v1::ReadRejectedRecordsRequest request, Channel channel,
      RequestContext context) const;

  // It names only the readers that the caller may describe, and counts the
  // rest.
  void AddReaderProblems(const Caller& caller, v1::ProblemList* problems) const;

  // One call at a time.
  std::vector<ReaderLag> MeasureLags(const std::vector<KclTable>& tables) {
    return lag_meter_.MeasureAll(tables);
  }

 private:
  // Continues on the pool, or fails if too many calls are waiting.
  Task<absl::Status> EnterPool() const;
  // Precedes work that decodes records. Blocks.
  absl::Status AwaitMemory(MemoryBudget::Share* share) const;
  Task<absl::StatusOr<StreamPtr>> FindStream(const std::string& name,
                                             RequestContext context) const;
  // The same, but it continues on the pool, once all acknowledged records can
  // be read.
  Task<absl::StatusOr<StreamPtr>> FindReadable(const std::string& name,
                                               RequestContext context) const;
  absl::StatusOr<std::vector<const Shard*>> FindShards(
      const Stream& stream,
      const google::protobuf::RepeatedPtrField<std::string>& ids) const;
  absl::StatusOr<v1::GetReaderLagResponse> Summarize(
      const History::Series& reader) const;
  // Becomes true when `budget` has passed.
  std::function<bool()> Deadline(absl::Duration budget) const;

  // Set at construction.
  const InspectionParts parts_;

  LagMeter lag_meter_{&parts_};
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_H_
