#include "server/streams/writing/put_operations.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "server/base/api/dry_run.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/when_all.h"
#include "server/streams/writing/batch_encryption.h"
#include "server/streams/writing/encoded_batches.h"
#include "server/streams/writing/put_checks.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// A record that meets a reshard is routed again: at once, then with pauses,
// because a shard is sealed a little before its children are known.
constexpr Backoff kRerouteBackoff(absl::Milliseconds(5),
                                  absl::Milliseconds(100));

// Whatever has happened to the key's own write, no record was written.
absl::Status NoDataKey(const Stream& stream, const absl::Status& why) {
  const ErrorReason reason = ReasonOf(why);
  if (reason == ErrorReason::kDiskFull || reason == ErrorReason::kKmsNotFound)
    return why;
  return MakeError(
      ErrorReason::kNoLeader,
      absl::StrCat("cannot create a new data key for stream '", stream.name,
                   "': ", why.ok() ? "the request timed out" : why.message(),
                   "; nothing was written, so retry"));
}

}  // namespace

Task<absl::StatusOr<PutResult>> PutOperations::PutRecord(
    PutRecordRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(CheckPutRecordShape(request));
  PutRecordsRequest batch;
  batch.stream = request.stream;
  batch.records.push_back(request.record);
  batch.dry_run = request.dry_run;
  batch.producer = request.producer;
  const PutOptions options{.ordering = request.sequence_number_for_ordering};
  CO_ASSIGN_OR_RETURN(PutRecordsResponse response,
                      co_await Put(batch, options, context));
  PutResult& result = response.records[0];
  CO_RETURN_IF_ERROR(result.status);
  result.encrypted = response.encrypted;
  co_return std::move(result);
}

Task<absl::StatusOr<PutRecordsResponse>> PutOperations::PutRecords(
    PutRecordsRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(CheckPutRecordsShape(request));
  PutOptions options{.is_batch = true};
  if (request.sequence != nullptr) options.turn = request.sequence->Enter();
  absl::StatusOr<PutRecordsResponse> response =
      co_await Put(request, options, context);
  // A put that a stopping node drops never leaves, so that none overtakes it.
  if (request.sequence != nullptr) request.sequence->Leave(options.turn);
  co_return response;
}

Task<absl::StatusOr<PutRecordsResponse>> PutOperations::Put(
    PutRecordsRequest& request, const PutOptions& options,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_ASSIGN_OR_RETURN(const Ticket ticket, Admit(ref, request));
  CO_RETURN_IF_ERROR(OpenEncodedBatches(&request));
  CO_RETURN_IF_ERROR(CheckStoresHeaders(request));
  CO_ASSIGN_OR_RETURN(StreamPtr stream,
                      co_await FindWritable(ref, request, options, context));
  PendingPut put(&request);
  if (stream->size_limit_bytes != 0) {
    const absl::Status fits = co_await CheckSizeLimit(stream);
    if (!fits.ok()) {
      put.FailUnplaced(fits);
      co_return put.TakeResponse(*stream);
    }
  }
  if (!options.ordering.empty()) {
    CO_ASSIGN_OR_RETURN(stream,
                        co_await CheckOrdering(stream, request.records[0],
                                               options.ordering, context));
  }
  PutSequence* const sequence = request.sequence.get();
  for (int attempt = 0;; ++attempt) {
    const absl::StatusOr<Encryption> key = co_await GetKey(*stream, context);
    if (!key.ok()) {
      put.FailRequest(key.status());
      break;
    }
    // Later puts proceed at the next wait, so that must be for the proposals.
    if (sequence != nullptr)
      co_await sequence->AwaitTurn(options.turn, RoutingOf(*stream));
    CO_ASSIGN_OR_RETURN(std::vector<GroupPut> groups, Route(put, *stream));
    if (request.dry_run) co_return DryRunSucceeded();
    Encode(request, *stream, *key, groups);
    std::vector<Task<>> proposals;
    proposals.reserve(groups.size());
    for (GroupPut& group : groups) {
      proposals.push_back(ProposeToGroup(put, *stream, group,
                                         /*is_independent=*/sequence == nullptr,
                                         context));
    }
    co_await WhenAll(std::move(proposals));

    if (!put.KeepRecordsToReroute(*stream)) break;
    if (sequence != nullptr) sequence->Recall(options.turn);
    StreamPtr resharded =
        co_await FindNewShards(put, *stream, request.stream, attempt, context);
    if (resharded == nullptr) break;
    stream = std::move(resharded);
  }
  if (request.producer.has_value()) {
    const ReusedNumbers::Put numbered{stream, *request.producer,
                                      request.records, put.results()};
    co_await parts_.reused_numbers->Check(numbered, context);
  }
  co_return put.TakeResponse(*stream);
}

absl::StatusOr<Ticket> PutOperations::Admit(
    const StreamRef& ref, const PutRecordsRequest& request) const {
  // One that is named by its number and not known here shares with the like.
  const StreamPtr stream =
      ref.id.has_value() ? parts_.router->FindHere(ref) : nullptr;
  return parts_.admission->Admit(stream == nullptr ? ref.name : stream->name,
                                 EncodedBytesOf(request));
}

absl::Status PutOperations::CheckStoresHeaders(
    const PutRecordsRequest& request) const {
  const auto has_headers = [](const PutEntry& entry) {
    return !entry.headers.empty();
  };
  if (parts_.gate->HasReached(kHeadersFormatLevel) ||
      std::ranges::none_of(request.records, has_headers))
    return absl::OkStatus();
  return parts_.gate->CheckStoresHeaders();
}

Task<absl::StatusOr<StreamPtr>> PutOperations::FindWritable(
    const StreamRef& ref, const PutRecordsRequest& request,
    const PutOptions& options, RequestContext context) const {
  const auto check = [&](const Stream& stream) {
    if (stream.status == StreamStatus::kCreating)
      return StreamNotFound(stream.name, parts_.router->account());
    RETURN_IF_ERROR(CheckKeysGiven(stream, request.records, options.is_batch));
    RETURN_IF_ERROR(CheckRecordSizes(stream, request.records));
    return request.producer.has_value() ? CheckTakesNumbers(stream)
                                        : absl::OkStatus();
  };
  // What this node knows of the stream may be old: it takes a put by it, but
  // does not refuse one.
  const auto local = [&]() -> std::optional<StreamPtr> {
    StreamPtr stream = parts_.router->FindHere(ref);
    if (stream == nullptr || !check(*stream).ok() ||
        MayNameUnknownShard(options.ordering, *stream))
      return std::nullopt;
    return stream;
  };
  const auto fresh = [&]() -> absl::StatusOr<StreamPtr> {
    ASSIGN_OR_RETURN(StreamPtr stream, parts_.router->Lookup(ref));
    RETURN_IF_ERROR(check(*stream));
    return stream;
  };
  co_return co_await parts_.router->LocalOrFresh(local, fresh, context);
}

Task<absl::Status> PutOperations::CheckSizeLimit(
    const StreamPtr& stream) const {
  for (;;) {
    std::optional<absl::Status> fits = parts_.size_limits->CheckPut(*stream);
    if (fits.has_value()) co_return *std::move(fits);
    co_await parts_.size_limits->MeasureFirst(stream);
  }
}

Task<absl::StatusOr<StreamPtr>> PutOperations::CheckOrdering(
    StreamPtr stream, const PutEntry& record, absl::string_view ordering,
    RequestContext context) const {
  const Account& account = parts_.router->account();
  if (stream->distribution == RecordDistribution::kAuto) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("SequenceNumberForOrdering cannot be used with stream ",
                     stream->name, " under account ", account.id,
                     ": its record distribution strategy is AUTO"));
  }
  CO_ASSIGN_OR_RETURN(
      const Shard* const shard,
      ShardOf(*stream, record.partition_key, record.explicit_hash_key));
  CO_ASSIGN_OR_RETURN(const std::optional<Counter> after,
                      OrderingCounter(ordering, *stream, *shard,
                                      parts_.clock->WallNow(), account));
  const Counter counter = after.value_or(0);
  const ShardIndex index = shard->index;
  const auto is_known = [&] {
    const Shard* const now = stream->FindShard(index);
    return now != nullptr &&
           counter < StateOfShard(*parts_.logs, stream->id, *now).next;
  };
  if (counter == 0 || is_known()) co_return stream;
  // This replica may lag behind the record the number was given to, or not know
  // where the shard has moved; after a barrier a number that is still ahead was
  // never given to anyone.
  CO_ASSIGN_OR_RETURN(stream, co_await parts_.fresh_shards->Find(
                                  stream, index, counter, context));
  if (!is_known()) co_return BadOrderingNumber(ordering, *stream, account);
  co_return stream;
}

Task<absl::StatusOr<Encryption>> PutOperations::GetKey(
    const Stream& stream, RequestContext context) const {
  if (!IsEncrypted(stream)) co_return Encryption();
  for (;;) {
    absl::StatusOr<Encryption> found = parts_.keys->EncryptionFor(stream);
    if (!found.ok() || found->key != nullptr) co_return found;
    const absl::Status renewed = co_await parts_.keys->Renew(stream.id);
    if (!renewed.ok() || context.TimeLeft() <= absl::ZeroDuration())
      co_return NoDataKey(stream, renewed);
  }
}

absl::StatusOr<std::vector<GroupPut>> PutOperations::Route(
    PendingPut& put, const Stream& stream) {
  return put.Route(
      stream, auto_turn_.fetch_add(1, std::memory_order_relaxed),
      parts_.router->catalog().format_level() >= kProducerArchiveFormatLevel);
}

void PutOperations::Encode(const PutRecordsRequest& request,
                           const Stream& stream, const Encryption& encryption,
                           const std::vector<GroupPut>& groups) const {
  if (encryption.key == nullptr || groups.empty()) {
    // To throttle a frame, the leader's event loop would have to expand it.
    const bool passes_frames =
        parts_.gate->HasReached(kPassedFramesFormatLevel) &&
        !(parts_.rates->limit_any() && parts_.rates->LimitsStream(stream.name));
    return EncodeBatches(request, groups, passes_frames);
  }
  std::vector<BatchToEncrypt> batches;
  for (const GroupPut& group : groups) {
    for (size_t i = 0; i < group.batches.size(); ++i) {
      batches.push_back({group.batches[i], &group.body->puts[i],
                         FindEncodedBatch(request, group.batches[i])});
    }
  }
  // The requests of a sequence come one at a time, so they would use one core.
  const EncryptionWork work =
      EncryptBatches(encryption, request.records, batches,
                     request.sequence == nullptr ? nullptr : parts_.packers);
  parts_.keys->CountUses(stream.id, *encryption.key, work.key_uses);
  if (work.bytes_before == 0) return;
  parts_.traffic->AddCompression(stream.id, work.bytes_before,
                                 work.bytes_after);
}

Task<> PutOperations::ProposeToGroup(PendingPut& put, const Stream& stream,
                                     GroupPut& group, bool is_independent,
                                     RequestContext context) const {
  Proposal proposal{.group = group.group,
                    .body = std::move(group.body),
                    .timeout = context.TimeLeft(),
                    .is_independent = is_independent};
  ProposalOutcome outcome =
      co_await Propose(parts_.replicas, std::move(proposal));
  put.NoteOutcome(stream, group, std::move(outcome), parts_.router->account(),
                  parts_.traffic);
}

Task<StreamPtr> PutOperations::FindNewShards(PendingPut& put,
                                             const Stream& stream,
                                             const StreamAddress& address,
                                             int attempt,
                                             RequestContext context) const {
  const absl::Duration pause =
      attempt == 0 ? absl::ZeroDuration() : kRerouteBackoff.Delay(attempt - 1);
  if (context.TimeLeft() <= pause) {
    put.FailUnplaced(MakeError(
        ErrorReason::kNoLeader,
        absl::StrCat("the request timed out while the shards of stream '",
                     stream.name,
                     "' were changing; nothing was written, so retry")));
    co_return nullptr;
  }
  if (attempt > 0) co_await parts_.timers->Sleep(pause);
  absl::StatusOr<StreamPtr> found =
      co_await parts_.router->FindFresh(stream.name, context);
  if (!found.ok()) {
    put.FailRequest(found.status());
    co_return nullptr;
  }
  // A stream made again under its name is another one: a call that named the
  // old one by its id, or was partly written to it, must not go on there.
  const Stream& now = **found;
  const bool is_bound = !address.id.empty() || put.is_partly_placed();
  if ((is_bound && now.id != stream.id) ||
      now.status == StreamStatus::kDeleting ||
      now.status == StreamStatus::kCreating) {
    put.FailRequest(StreamNotFound(now.name, parts_.router->account()));
    co_return nullptr;
  }
  co_return *std::move(found);
}

}  // namespace trireme
