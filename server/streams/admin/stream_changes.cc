#include "server/streams/admin/stream_changes.h"

#include <utility>

#include "server/base/api/replica_tasks.h"
#include "storage/base/errors.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// Shards that are being moved have arrived within milliseconds.
constexpr absl::Duration kTryAgain = absl::Milliseconds(5);

}  // namespace

Task<absl::StatusOr<ChangedStream>> StreamChanges::Change(
    StreamAddress address, Plan plan, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(address, router_->account()));
  while (true) {
    CO_ASSIGN_OR_RETURN(StreamPtr stream,
                        co_await router_->FindFresh(ref, context));
    if (stream->status != StreamStatus::kActive) {
      co_return StreamNotActive(stream->name, StreamStatusName(stream->status),
                                router_->account());
    }
    CO_ASSIGN_OR_RETURN(v1::Command command, plan(*stream));
    ProposalOutcome outcome = co_await ProposeCommand(
        replicas_, kMetaGroup, std::move(command), context);
    if (outcome.status.ok()) {
      co_await router_->AwaitCommitted(context);
      co_return ChangedStream{std::move(stream), std::move(outcome.reply)};
    }
    if (ReasonOf(outcome.status) == ErrorReason::kResourceNotFound)
      co_return StreamNotFound(stream->name, router_->account());
    if (ReasonOf(outcome.status) != ErrorReason::kResourceInUse)
      co_return outcome.status;
    // Somebody was faster, and is seen by now; or a shard is being moved, which
    // no client is to notice.
    if (context.TimeLeft() <= kTryAgain) {
      co_return StreamNotActive(stream->name,
                                StreamStatusName(StreamStatus::kUpdating),
                                router_->account());
    }
    co_await timers_->Sleep(kTryAgain);
  }
}

Task<absl::Status> StreamChanges::Apply(StreamAddress address, Plan plan,
                                        RequestContext context) {
  const absl::StatusOr<ChangedStream> changed =
      co_await Change(address, plan, context);
  co_return changed.status();
}

}  // namespace trireme
