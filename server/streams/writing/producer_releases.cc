#include "server/streams/writing/producer_releases.h"

#include <map>
#include <utility>

#include "server/base/api/barriers.h"
#include "server/streams/writing/put_checks.h"
#include "storage/base/errors.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

void ProducerReleases::Release(const ReleaseProducerRequest& request,
                               absl::Duration timeout,
                               absl::AnyInvocable<void(absl::Status)> done) {
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(request.stream, router_->account());
  absl::Status allowed = ref.status();
  allowed.Update(CheckProducerId(request.producer_id));
  if (!gate_->HasReached(kProducerArchiveFormatLevel)) {
    allowed.Update(
        gate_->Check("release producers", kProducerArchiveFormatLevel));
    allowed.Update(MakeError(ErrorReason::kResourceInUse,
                             "cannot release producers until the cluster has "
                             "finished its upgrade; retry in a few seconds"));
  }
  if (!allowed.ok()) return done(allowed);
  absl::StatusOr<Ticket> ticket =
      admission_->Admit(ref->name, request.producer_id.size());
  if (!ticket.ok()) return done(ticket.status());
  auto finish = [ticket = *std::move(ticket),
                 done = std::move(done)](absl::Status status) mutable {
    ticket = Ticket();
    done(std::move(status));
  };
  // This node's catalog may lack the shards of the last reshard.
  router_->FindFresh(
      *ref, timeout,
      [this, id = std::string(request.producer_id), epoch = request.epoch,
       timeout, finish = std::move(finish)](
          const absl::StatusOr<StreamPtr>& stream) mutable {
        if (!stream.ok()) return finish(stream.status());
        ProposeRelease(**stream, id, epoch, timeout, std::move(finish));
      });
}

void ProducerReleases::ProposeRelease(
    const Stream& stream, const std::string& producer_id, uint64_t epoch,
    absl::Duration timeout, absl::AnyInvocable<void(absl::Status)> done) {
  std::map<GroupId, v1::Command> commands;
  for (const Shard& shard : stream.shards) {
    if (shard.end.has_value()) continue;
    commands[shard.group].mutable_release_producer()->add_shards(
        shard.NewestExtent().log.value());
  }
  if (commands.empty()) return done(absl::OkStatus());
  const auto on_outcome = AfterAll(commands.size(), std::move(done));
  for (auto& [group, command] : commands) {
    v1::ReleaseProducerCommand& release = *command.mutable_release_producer();
    release.set_stream_id(stream.id.value());
    release.set_producer(producer_id);
    release.set_epoch(epoch);
    replicas_->Propose(
        ProposalOfCommand(group, command.SerializeAsString(), timeout,
                          [on_outcome](const ProposalOutcome& outcome) {
                            on_outcome(outcome.status);
                          }));
  }
}

}  // namespace trireme
