#include "server/streams/consumers/subscribe_operations.h"

#include <forward_list>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/dry_run.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

// Points the request's views at copies, and returns those.
std::forward_list<std::string> CopyViewedStrings(
    SubscribeToShardRequest* request) {
  std::forward_list<std::string> copies;
  for (absl::string_view* view :
       {&request->stream.name, &request->stream.arn, &request->stream.id,
        &request->shard_id, &request->position.sequence_number,
        &request->consumer_arn})
    *view = copies.emplace_front(*view);
  return copies;
}

}  // namespace

absl::StatusOr<std::shared_ptr<Subscription>> SubscribeOperations::Subscribe(
    const SubscribeToShardRequest& request, SubscriptionSink* sink,
    RequestContext context) {
  absl::StatusOr<std::shared_ptr<Subscription>> subscription =
      parts_.subscriptions->Add(sink);
  // It has no caller, because the search for the position may outlive the call.
  const RequestContext search(parts_.clock, context.TimeLeft());
  if (subscription.ok()) Start(Begin(request, *subscription, search));
  return subscription;
}

Task<> SubscribeOperations::Begin(SubscribeToShardRequest request,
                                  std::shared_ptr<Subscription> subscription,
                                  RequestContext context) {
  // The caller's strings are valid only until the first wait.
  const std::forward_list<std::string> copies = CopyViewedStrings(&request);
  absl::StatusOr<ShardPosition> position;
  if (request.consumer_arn.empty()) {
    position = co_await FindPosition(request.stream, request, context);
  } else {
    position = co_await ClaimPosition(request, subscription, context);
  }
  subscription->Begin(std::move(position));
}

Task<absl::StatusOr<ShardPosition>> SubscribeOperations::FindPosition(
    StreamAddress stream, const SubscribeToShardRequest& request,
    RequestContext context) {
  const GetShardIteratorRequest wanted{stream, request.shard_id,
                                       request.position};
  CO_ASSIGN_OR_RETURN(ShardPosition position,
                      co_await parts_.reads->FindPosition(
                          wanted, kSubscribeToShardNames, context));
  if (request.dry_run) co_return DryRunSucceeded();
  co_return co_await parts_.reads->Confirm(std::move(position), context);
}

Task<absl::StatusOr<ShardPosition>> SubscribeOperations::ClaimPosition(
    const SubscribeToShardRequest& request,
    std::weak_ptr<Subscription> subscription, RequestContext context) {
  const Account& account = parts_.router->account();
  const ConsumerAddress address{
      {request.stream.name, request.stream.arn}, "", request.consumer_arn};
  CO_ASSIGN_OR_RETURN(const ConsumerName named,
                      ResolveConsumer(address, account));
  CO_ASSIGN_OR_RETURN(const Registration registration,
                      co_await FindRegistration(named, context));
  const StreamAddress stream{named.stream, ""};
  CO_ASSIGN_OR_RETURN(ShardPosition position,
                      co_await FindPosition(stream, request, context));
  position.consumer = named.name;
  const Shard& shard = *position.shard;
  // A consumer calls so often for each shard.
  CO_RETURN_IF_ERROR(co_await parts_.rates->EnterSubscribe(
      *position.stream, shard, named.name, context));
  if (position.stream->id != registration.stream)  // Another one of its name.
    co_return ConsumerNotFound(named, account);

  WantedShard wanted;
  wanted.key = {{registration.stream, shard.index}, registration.consumer};
  wanted.group = shard.group;
  wanted.subscription = requests_.NewSubscription();
  wanted.what = absl::StrCat("consumer ", named.name, ", shard ",
                             ShardIdToString(shard.index), " in stream ",
                             named.stream, " under account ", account.id);
  CO_RETURN_IF_ERROR(co_await requests_.Claim(std::move(wanted), named,
                                              subscription, context));
  co_return position;
}

Task<absl::StatusOr<SubscribeOperations::Registration>>
SubscribeOperations::FindRegistration(const ConsumerName& named,
                                      RequestContext context) {
  const auto find = [&]() -> absl::StatusOr<Registration> {
    const Account& account = parts_.router->account();
    const StreamPtr stream = parts_.router->FindHere(named.stream);
    if (stream == nullptr) return StreamNotFound(named.stream, account);
    const ConsumerRow* const consumer = FindConsumer(*stream, named);
    if (consumer == nullptr) return ConsumerNotFound(named, account);
    return Registration{stream->id, consumer->second.number};
  };
  const auto local = [&]() -> std::optional<Registration> {
    const absl::StatusOr<Registration> here = find();
    if (!here.ok()) return std::nullopt;
    return *here;
  };
  co_return co_await parts_.router->LocalOrFresh(local, find, context);
}

}  // namespace trireme
