#include "server/streams/writing/producer_releases.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/base/api/replica_tasks.h"
#include "server/base/api/when_all.h"
#include "server/streams/writing/put_checks.h"
#include "storage/base/errors.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

Task<absl::Status> ProducerReleases::Release(ReleaseProducerRequest request,
                                             RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_RETURN_IF_ERROR(CheckProducerId(request.producer_id));
  if (!parts_.gate->HasReached(kProducerArchiveFormatLevel)) {
    CO_RETURN_IF_ERROR(
        parts_.gate->Check("release producers", kProducerArchiveFormatLevel));
    co_return MakeError(ErrorReason::kResourceInUse,
                        "cannot release producers until the cluster has "
                        "finished its upgrade; retry in a few seconds");
  }
  CO_ASSIGN_OR_RETURN(
      const Ticket ticket,
      parts_.admission->Admit(ref.name, request.producer_id.size()));
  // This node's catalog may lack the shards of the last reshard.
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(ref, context));
  std::map<GroupId, v1::Command> commands;
  for (const Shard& shard : stream->shards) {
    if (shard.end.has_value()) continue;
    commands[shard.group].mutable_release_producer()->add_shards(
        shard.NewestExtent().log.value());
  }
  std::vector<Task<ProposalOutcome>> proposals;
  for (auto& [group, command] : commands) {
    v1::ReleaseProducerCommand& release = *command.mutable_release_producer();
    release.set_stream_id(stream->id.value());
    release.set_producer(std::string(request.producer_id));
    release.set_epoch(request.epoch);
    proposals.push_back(
        ProposeCommand(parts_.replicas, group, std::move(command), context));
  }
  const std::vector<ProposalOutcome> outcomes =
      co_await WhenAll(std::move(proposals));
  for (const ProposalOutcome& outcome : outcomes)
    CO_RETURN_IF_ERROR(outcome.status);
  co_return absl::OkStatus();
}

}  // namespace trireme
