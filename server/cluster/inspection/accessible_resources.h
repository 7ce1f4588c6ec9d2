// AccessibleResources lists what one caller may describe
// (ListAccessibleResources), from the state that this node has applied.
//
// It lives for one call.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_ACCESSIBLE_RESOURCES_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_ACCESSIBLE_RESOURCES_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "server/access/authorizer.h"
#include "server/access/caller.h"
#include "server/base/metrics/history.h"
#include "server/cluster/inspection/inspection_parts.h"
#include "trireme/v1/cluster.pb.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

class AccessibleResources {
 public:
  // Both must outlive it.
  AccessibleResources(const InspectionParts* parts, const Caller* caller);

  v1::ListAccessibleResourcesResponse List(
      const v1::ListAccessibleResourcesRequest& request);
  // See Inspection::AddReaderProblems.
  void AddProblems(v1::ProblemList* problems) const;

 private:
  bool Allows(absl::string_view action, const AccessTarget& target) const;
  bool Allows(absl::string_view action, const Stream& stream) const;
  bool MayDescribe(const Stream& stream) const;
  bool MayDescribe(const History::Series& reader) const;
  std::optional<double> Newest(const History::Series& series) const;
  void AddStream(const Stream& stream);
  void AddReaders(const Stream& stream);
  void AddReader(const Stream& stream, v1::ReaderKind kind,
                 const std::string& name, size_t workers);
  template <typename Outlet>
  void AddOutlets(
      const OutletTable<Outlet>& table, History::Kind kind,
      absl::string_view stream_name,
      google::protobuf::RepeatedPtrField<v1::AccessibleOutlet>* outlets) const;

  // Set at construction.
  const InspectionParts* const parts_;
  const Caller* const caller_;
  const std::shared_ptr<const StreamHistory::Measurement> newest_;

  v1::ListAccessibleResourcesResponse response_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_ACCESSIBLE_RESOURCES_H_
