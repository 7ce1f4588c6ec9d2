#include "tests/sim/node/scene.h"

#include <cstdio>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "server/streams/admin/stream_operations.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme::sim {
namespace {

// How often a caller looks whether its node is still there.
constexpr Micros kLivenessPeriod = 200 * kMillisecond;
// Far longer than any timeout and any pause together.
constexpr Micros kResponseLimit = 120 * kSecond;

}  // namespace

Scene::Scene(WholeCluster* cluster)
    : cluster_(cluster),
      clock_(&cluster->events(), absl::ZeroDuration()),
      machine_({.events = &cluster->events(),
                .random = &cluster->random(),
                .clock = &clock_,
                .wake_delay = [] { return Micros{1}; }}) {}

void Scene::Count(const std::string& what, uint64_t count) {
  counts_[what] += count;
  cluster_->trace().Add(what, count);
}

StreamLedger& Scene::AddStream(const std::string& name, StreamId id) {
  return streams_.emplace_back(name, id, &cluster_->history(),
                               [this] { return expired_before_; });
}

void Scene::Spawn(std::string name, Role role,
                  absl::AnyInvocable<void(Actor&)> body) {
  const auto actor = actors_.insert(actors_.end(), {std::move(name), role});
  machine_.Spawn([this, actor, body = std::move(body)]() mutable {
    body(*actor);
    actors_.erase(actor);
  });
}

void Scene::BackOff(Actor& actor, const absl::Status& error) {
  actor.last_error = error;
  cluster_->trace().Add(absl::StrCat(actor.name, ": ", ErrorNameOf(error)));
  if (cluster_->trace().prints())
    std::printf("  %s\n", std::string(error.message()).c_str());
  Sleep(50 * kMillisecond, 400 * kMillisecond);
}

// The request and the result are on the caller's stack, so the caller returns
// only once the process cannot touch them any more.
absl::Status Scene::Exchange(int node,
                             absl::FunctionRef<void(Broker&, Respond)> begin) {
  SimProcess* const process = cluster_->node(node).process();
  if (process == nullptr) return absl::UnavailableError("the node is down");
  const auto outcome = std::make_shared<std::optional<absl::Status>>();
  const auto reply = [this, outcome](const absl::Status& status) {
    machine_.After(Latency(), [outcome, status] { *outcome = status; });
  };
  process->machine().After(Latency(), [process, begin, reply] {
    if (!process->serves())
      return reply(absl::UnavailableError("the node is stopping"));
    process->BeginCall();
    begin(process->broker(), [process, reply] {
      process->EndCall();
      reply(absl::OkStatus());
    });
  });
  const Micros limit = now() + kResponseLimit;
  while (
      !machine_.Block([&] { return outcome->has_value(); }, kLivenessPeriod)) {
    if (!process->machine().is_alive())
      return absl::UnavailableError("the connection broke");
    if (now() < limit) continue;
    Fail("answered",
         absl::StrCat("node ", node + 1, " never responded to a call"));
    machine_.Block([] { return false; });
  }
  return **outcome;
}

absl::Status Scene::RunOn(int node,
                          absl::FunctionRef<absl::Status(Broker&)> work) {
  absl::Status result;
  RETURN_IF_ERROR(Exchange(node, [&](Broker& broker, Respond respond) {
    cluster_->node(node).process()->machine().Spawn(
        [work, &broker, &result, respond = std::move(respond)]() mutable {
          result = work(broker);
          respond();
        });
  }));
  return result;
}

absl::StatusOr<StreamPtr> Scene::Describe(const StreamAddress& stream) {
  return Call(cluster_->AnyMember(),
              [&](Broker& broker, RequestContext context) {
                return broker.streams().DescribeStreamSummary(stream, context);
              });
}

bool Scene::IsGone(const StreamLedger& stream, const Actor& actor,
                   const absl::Status& error) {
  if (ReasonOf(error) != ErrorReason::kResourceNotFound) return false;
  // A closed shard leaves the stream once its records have expired.
  if (!stream.is_deleted() && !has_expired())
    Fail("exists", absl::StrCat(actor.name, " was told: ", error.message()));
  return true;
}

}  // namespace trireme::sim
