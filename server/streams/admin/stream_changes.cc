#include "server/streams/admin/stream_changes.h"

#include <memory>
#include <string>
#include <utility>

#include "storage/base/errors.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// Shards that are being moved have arrived within milliseconds.
constexpr absl::Duration kTryAgain = absl::Milliseconds(5);

}  // namespace

struct StreamChanges::Call {
  std::string name;
  std::optional<StreamId> id;
  absl::Duration deadline;  // Monotonic.
  Plan plan;
  Done<ChangedStream> done;
};

void StreamChanges::Change(const StreamAddress& address, absl::Duration timeout,
                           Plan plan, Done<ChangedStream> done) {
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(address, router_->account());
  if (!ref.ok()) return done(ref.status());
  auto call = std::make_shared<Call>();
  call->name = std::string(ref->name);
  call->id = ref->id;
  call->deadline = clock_->MonotonicNow() + timeout;
  call->plan = std::move(plan);
  call->done = std::move(done);
  Try(call);
}

void StreamChanges::Try(const CallPtr& call) {
  router_->FindFresh(
      StreamRef{call->name, call->id}, call->deadline - clock_->MonotonicNow(),
      [this, call](absl::StatusOr<StreamPtr> found) {
        if (!found.ok()) return call->done(found.status());
        const Stream& stream = **found;
        if (stream.status != StreamStatus::kActive) {
          return call->done(StreamNotActive(stream.name,
                                            StreamStatusName(stream.status),
                                            router_->account()));
        }
        const absl::StatusOr<v1::Command> command = call->plan(stream);
        if (!command.ok()) return call->done(command.status());
        replicas_->Propose(ProposalOfCommand(
            kMetaGroup, command->SerializeAsString(),
            call->deadline - clock_->MonotonicNow(),
            [this, call,
             stream = *std::move(found)](ProposalOutcome outcome) mutable {
              OnOutcome(call, std::move(stream), std::move(outcome));
            }));
      });
}

void StreamChanges::OnOutcome(const CallPtr& call, StreamPtr stream,
                              ProposalOutcome outcome) {
  if (outcome.status.ok()) {
    return router_->AwaitCommitted(
        call->deadline - clock_->MonotonicNow(),
        [call,
         changed = ChangedStream{std::move(stream), std::move(outcome.reply)}](
            const absl::Status&) { call->done(changed); });
  }
  // Somebody was faster, and is seen by now; or a shard is being moved, which
  // no client is to notice.
  if (ReasonOf(outcome.status) == ErrorReason::kResourceInUse) {
    if (clock_->MonotonicNow() + kTryAgain < call->deadline)
      return timers_->After(kTryAgain, [this, call] { Try(call); });
    return call->done(StreamNotActive(stream->name,
                                      StreamStatusName(StreamStatus::kUpdating),
                                      router_->account()));
  }
  if (ReasonOf(outcome.status) == ErrorReason::kResourceNotFound)
    return call->done(StreamNotFound(stream->name, router_->account()));
  call->done(std::move(outcome.status));
}

void StreamChanges::Apply(const StreamAddress& address, absl::Duration timeout,
                          Plan plan,
                          absl::AnyInvocable<void(absl::Status)> done) {
  Change(address, timeout, std::move(plan),
         [done = std::move(done)](
             const absl::StatusOr<ChangedStream>& changed) mutable {
           done(changed.status());
         });
}

}  // namespace trireme
