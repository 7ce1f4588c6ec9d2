// ConsumeAccess authorizes the steps of a Consume call. Each needs the action
// of the call that does the same (docs/reference/policies.md).
//
// Part of a ConsumeScope; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_ACCESS_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_ACCESS_H_

#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/access/authorizer.h"
#include "server/base/api/consumer_group_api.h"
#include "server/streams/consuming/consume_parts.h"
#include "trireme/v1/consume.pb.h"

namespace trireme {

class ConsumeAccess {
 public:
  // Both pointers must outlive it.
  ConsumeAccess(const ConsumeParts* parts, const v1::ConsumeOpen* open,
                Caller caller)
      : parts_(*parts), open_(*open), caller_(std::move(caller)) {}

  const Caller& caller() const { return caller_; }
  std::optional<GroupUser> user() const;

  // The caller may read the stream, and write to those of its outputs.
  Task<absl::Status> CheckOpen(RequestContext context) const;
  // Joins the group if the caller may.
  Task<absl::StatusOr<JoinedGroup>> Join(JoinGroupRequest request,
                                         RequestContext context) const;

  // These are for a call that is open. If its credentials are no longer valid,
  // the error is Unavailable, because a new call can bring new ones.
  absl::Status CheckReading() const;
  absl::Status CheckWriting(absl::string_view stream_name) const;
  absl::Status CheckWorker(absl::string_view action,
                           const WorkerHandle& worker) const;

 private:
  const ApiOperation& reading() const;
  AccessTarget InputTarget() const;
  Task<absl::Status> CheckFirst(const ApiOperation& operation,
                                AccessTarget target,
                                RequestContext context) const;
  absl::Status CheckAgain(const ApiOperation& operation,
                          const AccessTarget& target) const;

  // Set at construction.
  const ConsumeParts& parts_;
  const v1::ConsumeOpen& open_;
  const Caller caller_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_ACCESS_H_
