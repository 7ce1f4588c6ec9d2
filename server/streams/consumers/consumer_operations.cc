#include "server/streams/consumers/consumer_operations.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/text/quantity.h"
#include "server/access/resource_policy.h"
#include "server/base/api/page_size.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/tags.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/validation.h"
#include "storage/catalog/account_settings.h"
#include "storage/catalog/tag_rows.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

absl::Status ConsumerExists(absl::string_view name, absl::string_view stream,
                            const Account& account) {
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("Consumer ", name, " of stream ", stream, " under account ",
                   account.id, " already exists."));
}

// Consumers come and go while a stream is resharded too.
absl::Status CheckIsThere(const Stream& stream, const Account& account) {
  if (stream.status == StreamStatus::kActive ||
      stream.status == StreamStatus::kUpdating) {
    return absl::OkStatus();
  }
  return StreamNotActive(stream.name, StreamStatusName(stream.status), account);
}

v1::Command RegistrationOf(const Stream& stream, const std::string& name,
                           const Tags& tags, uint32_t consumers_max) {
  v1::Command command;
  v1::RegisterConsumerCommand& registration =
      *command.mutable_register_consumer();
  registration.set_stream_id(stream.id.value());
  registration.set_name(name);
  registration.set_consumers_max(consumers_max);
  AppendTags(tags, registration.mutable_tags());
  return command;
}

// The consumer that an operation on resources names.
ConsumerAddress ResourceOf(const StreamAddress& address) {
  return {{}, "", address.arn, /*is_resource=*/true};
}

v1::Command TagCommandFor(const Stream& stream, const ConsumerRow& consumer) {
  v1::Command command;
  command.mutable_tag_consumer()->set_stream_id(stream.id.value());
  command.mutable_tag_consumer()->set_consumer(consumer.second.number);
  return command;
}

v1::Command PolicyCommandFor(const Stream& stream, const ConsumerRow& consumer,
                             const std::string& policy) {
  v1::Command command;
  v1::SetPolicyCommand& set = *command.mutable_set_policy();
  set.set_stream_id(stream.id.value());
  set.set_consumer(consumer.second.number);
  set.set_policy(policy);
  return command;
}

// What a registration came to, in the words that all operations use.
absl::StatusOr<FoundConsumer> ResultOf(const ProposalOutcome& outcome,
                                       const Stream& stream,
                                       const std::string& name,
                                       const Account& account) {
  if (!outcome.status.ok()) {
    switch (ReasonOf(outcome.status)) {
      case ErrorReason::kResourceInUse:  // Somebody was faster.
        return ConsumerExists(name, stream.name, account);
      case ErrorReason::kResourceNotFound:
        return StreamNotFound(stream.name, account);
      default:
        return outcome.status;
    }
  }
  v1::RegisterConsumerReply reply;
  if (!reply.ParseFromString(outcome.reply)) {
    return absl::DataLossError("malformed reply to a consumer registration");
  }
  return FoundConsumer{stream.name, name, reply.created_s()};
}

}  // namespace

Task<absl::StatusOr<FoundConsumer>> ConsumerOperations::Register(
    RegisterConsumerRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kRegisterStreamConsumer, request.stream, context));
  Violations violations;
  violations.CheckResourceName("consumerName", request.name);
  if (!request.tags.empty()) CheckTags(request.tags, &violations);
  if (!violations.empty()) co_return violations.ToStatus();
  const Account& account = parts_.router->account();
  const std::string name(request.name);
  CO_RETURN_IF_ERROR(
      CheckTagCount(request.tags.size(), "consumer", name, account));
  CO_ASSIGN_OR_RETURN(const absl::string_view stream_name,
                      ResolveStreamName(request.stream, account));

  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(stream_name, context));
  CO_RETURN_IF_ERROR(CheckTagTexts(request.tags));
  CO_RETURN_IF_ERROR(CheckRoomFor(*stream, name));
  const uint32_t queues =
      std::min(CountQueues(parts_.queues->List(), *stream), ConsumersMax() - 1);
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup,
      RegistrationOf(*stream, name, request.tags, ConsumersMax() - queues),
      context);
  co_return ResultOf(outcome, *stream, name, account);
}

absl::Status ConsumerOperations::CheckRoomFor(const Stream& stream,
                                              absl::string_view name) const {
  const Account& account = parts_.router->account();
  absl::Status there = CheckIsThere(stream, account);
  if (!there.ok()) return there;
  if (stream.consumers.by_name.contains(name)) {
    return ConsumerExists(name, stream.name, account);
  }
  const size_t count = stream.consumers.by_name.size();
  const uint32_t max = ConsumersMax();
  const uint32_t queues = CountQueues(parts_.queues->List(), stream);
  if (count + queues < max) return absl::OkStatus();
  return MakeError(
      ErrorReason::kLimitExceeded,
      absl::StrCat("Stream ", stream.name, " under account ", account.id,
                   " has ", count, " registered consumers",
                   queues == 0 ? "" : " and " + Quantity(queues, "queue"),
                   "; the limit is ", max,
                   ". Deregister one that is not needed."));
}

uint32_t ConsumerOperations::ConsumersMax() const {
  return IsOn(parts_.router->catalog().account().commitment,
              parts_.clock->WallNow())
             ? kConsumersMaxCommitted
             : kConsumersMax;
}

Task<absl::StatusOr<ConsumerOperations::Found>> ConsumerOperations::Find(
    ConsumerAddress consumer, RequestContext context) {
  const Account& account = parts_.router->account();
  CO_ASSIGN_OR_RETURN(const ConsumerName named,
                      ResolveConsumer(consumer, account));
  Found found;
  CO_ASSIGN_OR_RETURN(found.stream,
                      co_await parts_.router->FindFresh(named.stream, context));
  found.consumer = FindConsumer(*found.stream, named);
  if (found.consumer == nullptr) co_return ConsumerNotFound(named, account);
  co_return found;
}

Task<absl::Status> ConsumerOperations::Change(const Found& found,
                                              v1::Command command,
                                              RequestContext context) {
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(command), context);
  // It, or its stream, was there a moment ago.
  const ErrorReason reason = ReasonOf(outcome.status);
  if (reason == ErrorReason::kResourceNotFound ||
      reason == ErrorReason::kResourceInUse) {
    const ConsumerName named{found.stream->name, found.consumer->first,
                             found.consumer->second.created_s};
    co_return ConsumerNotFound(named, parts_.router->account());
  }
  if (outcome.status.ok()) co_await parts_.router->AwaitCommitted(context);
  co_return outcome.status;
}

Task<absl::Status> ConsumerOperations::Deregister(ConsumerAddress consumer,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kDeregisterStreamConsumer, consumer, context));
  CO_ASSIGN_OR_RETURN(const Found found, co_await Find(consumer, context));
  v1::Command command;
  v1::DeregisterConsumerCommand& deregistration =
      *command.mutable_deregister_consumer();
  deregistration.set_stream_id(found.stream->id.value());
  deregistration.set_consumer(found.consumer->second.number);
  co_return co_await Change(found, std::move(command), context);
}

Task<absl::StatusOr<FoundConsumer>> ConsumerOperations::Describe(
    ConsumerAddress consumer, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kDescribeStreamConsumer, consumer, context));
  CO_ASSIGN_OR_RETURN(const Found found, co_await Find(consumer, context));
  FoundConsumer described{found.stream->name, found.consumer->first,
                          found.consumer->second.created_s};
  co_return described;
}

Task<absl::StatusOr<ListConsumersResponse>> ConsumerOperations::List(
    ListConsumersRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kListStreamConsumers, request.stream, context));
  CO_ASSIGN_OR_RETURN(
      const size_t page,
      PageSize("maxResults", request.max_results, kListConsumersPage));
  const Account& account = parts_.router->account();
  CO_ASSIGN_OR_RETURN(const absl::string_view name,
                      ResolveStreamName(request.stream, account));
  const bool continues = !request.next_token.empty();
  const std::optional<absl::Time> created = request.stream_creation_timestamp;
  ListPosition from;
  if (continues) {
    if (created.has_value()) {
      co_return MakeError(ErrorReason::kInvalidArgument,
                          "NextToken and StreamCreationTimestamp cannot be "
                          "provided together.");
    }
    CO_ASSIGN_OR_RETURN(
        from,
        DecodeNextToken(*parts_.signer, ListOperation::kListStreamConsumers,
                        request.next_token, parts_.clock->WallNow()));
  }

  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(name, context));
  const bool is_another =
      continues
          ? from.stream != stream->id
          : created.has_value() && absl::ToUnixSeconds(*created) !=
                                       absl::ToUnixSeconds(stream->created);
  if (is_another) co_return StreamNotFound(stream->name, account);
  CO_RETURN_IF_ERROR(CheckIsThere(*stream, account));
  co_return ListFrom(*stream, from.name, page);
}

absl::StatusOr<ListConsumersResponse> ConsumerOperations::ListFrom(
    const Stream& stream, const std::string& after, size_t limit) const {
  const auto& all = stream.consumers.by_name;
  ListConsumersResponse response;
  for (auto row = all.upper_bound(after); row != all.end(); ++row) {
    if (response.consumers.size() == limit) {
      ListPosition last;
      last.stream = stream.id;
      last.name = response.consumers.back().name;
      response.next_token =
          EncodeNextToken(*parts_.signer, ListOperation::kListStreamConsumers,
                          last, parts_.clock->WallNow());
      break;
    }
    response.consumers.push_back(
        {stream.name, row->first, row->second.created_s});
  }
  return response;
}

Task<absl::Status> ConsumerOperations::AddTags(AddTagsRequest request,
                                               RequestContext context) {
  Violations violations;
  CheckTags(request.tags, &violations);
  if (!violations.empty()) co_return violations.ToStatus();
  CO_ASSIGN_OR_RETURN(const Found found,
                      co_await Find(ResourceOf(request.stream), context));
  CO_RETURN_IF_ERROR(CheckTagTexts(request.tags));
  Tags all = request.tags;
  const Tags& held = found.consumer->second.tags;
  all.insert(held.begin(), held.end());
  CO_RETURN_IF_ERROR(CheckTagCount(
      all.size(), "consumer", found.consumer->first, parts_.router->account()));
  v1::Command command = TagCommandFor(*found.stream, *found.consumer);
  command.mutable_tag_consumer()->set_tags_max(kTagsMax);
  AppendTags(request.tags, command.mutable_tag_consumer()->mutable_add());
  co_return co_await Change(found, std::move(command), context);
}

Task<absl::Status> ConsumerOperations::RemoveTags(RemoveTagsRequest request,
                                                  RequestContext context) {
  Violations violations;
  CheckTagKeys(request.keys, &violations);
  if (!violations.empty()) co_return violations.ToStatus();
  CO_ASSIGN_OR_RETURN(const Found found,
                      co_await Find(ResourceOf(request.stream), context));
  CO_RETURN_IF_ERROR(CheckTagKeyTexts(request.keys));
  v1::Command command = TagCommandFor(*found.stream, *found.consumer);
  for (const std::string& key : request.keys)
    command.mutable_tag_consumer()->add_remove_keys(key);
  co_return co_await Change(found, std::move(command), context);
}

Task<absl::StatusOr<ListTagsResponse>> ConsumerOperations::ListTags(
    ListTagsRequest request, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const Found found,
                      co_await Find(ResourceOf(request.stream), context));
  ListTagsResponse response{found.consumer->second.tags, false};
  co_return response;
}

Task<absl::Status> ConsumerOperations::PutPolicy(PutPolicyRequest request,
                                                 RequestContext context) {
  CO_RETURN_IF_ERROR(CheckPolicy(request));
  CO_ASSIGN_OR_RETURN(const Found found,
                      co_await Find(ResourceOf(request.resource), context));
  const std::string policy(request.policy);
  co_return co_await Change(
      found, PolicyCommandFor(*found.stream, *found.consumer, policy), context);
}

Task<absl::StatusOr<std::string>> ConsumerOperations::GetPolicy(
    StreamAddress resource, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const Found found,
                      co_await Find(ResourceOf(resource), context));
  co_return PolicyOrNone(found.consumer->second.policy);
}

Task<absl::Status> ConsumerOperations::DeletePolicy(StreamAddress resource,
                                                    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const Found found,
                      co_await Find(ResourceOf(resource), context));
  if (found.consumer->second.policy.empty()) co_return NoPolicy(resource.arn);
  co_return co_await Change(
      found, PolicyCommandFor(*found.stream, *found.consumer, ""), context);
}

}  // namespace trireme
