// Inspection is the read-only operations behind the console
// (proto/trireme/v1/inspection.proto). Only gRPC offers them, so they take its
// messages. They run on their own small pool, and cannot starve consumers.
//
// Owned by the Broker; thread-safe. Only MeasureLags blocks. A request must
// stay valid until its callback has been called.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/access/caller.h"
#include "server/base/api/api.h"
#include "server/cluster/inspection/inspection_parts.h"
#include "server/cluster/inspection/lag_meter.h"
#include "server/cluster/inspection/record_decoder.h"
#include "trireme/v1/cluster.pb.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

class Inspection {
 public:
  explicit Inspection(InspectionParts parts);

  void ListAccessibleResources(
      const v1::ListAccessibleResourcesRequest& request, const Caller& caller,
      absl::Duration timeout,
      Done<v1::ListAccessibleResourcesResponse> done) const;
  void GetStreamMetrics(const v1::GetStreamMetricsRequest& request,
                        absl::Duration timeout,
                        Done<v1::GetStreamMetricsResponse> done) const;
  void GetReaderLag(const v1::GetReaderLagRequest& request,
                    absl::Duration timeout,
                    Done<v1::GetReaderLagResponse> done) const;
  void GetChannelLag(FoundChannel channel, absl::Duration timeout,
                     Done<v1::GetChannelLagResponse> done) const;
  void SearchRecords(const v1::SearchRecordsRequest& request,
                     RecordDecoder::MayReadSchema may_read_schema,
                     absl::Duration timeout,
                     Done<v1::SearchRecordsResponse> done) const;
  void SampleHotKeys(const v1::SampleHotKeysRequest& request,
                     absl::Duration timeout,
                     Done<v1::SampleHotKeysResponse> done) const;
  void ReadRejectedRecords(const v1::ReadRejectedRecordsRequest& request,
                           Channel channel, absl::Duration timeout,
                           Done<v1::ReadRejectedRecordsResponse> done) const;

  // It names only the readers that the caller may describe, and counts the
  // rest.
  void AddReaderProblems(const Caller& caller, v1::ProblemList* problems) const;

  // One call at a time.
  std::vector<ReaderLag> MeasureLags(const std::vector<KclTable>& tables) {
    return lag_meter_.MeasureAll(tables);
  }

 private:
  // Runs `work` on the pool, or fails the call if too many are waiting.
  template <typename Response, typename Work>
  void Schedule(Work work, Done<Response> done) const;
  // Wraps work that decodes records, so that it first waits for memory.
  template <typename Work>
  auto InBudget(Work work) const;
  // Calls `done` with the result of `work`, which gets the current stream.
  template <typename Response, typename Work>
  void WithStream(const std::string& name, absl::Duration timeout, Work work,
                  Done<Response> done) const;
  // The same on the pool, once all acknowledged records can be read.
  template <typename Response, typename Work>
  void WithRecords(const std::string& name, absl::Duration timeout, Work work,
                   Done<Response> done) const;
  void FindStream(const std::string& name, absl::Duration timeout,
                  FoundStream found) const;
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
