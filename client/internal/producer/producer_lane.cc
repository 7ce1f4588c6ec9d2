#include "client/internal/producer/producer_lane.h"

#include <algorithm>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/producer/process_exit.h"
#include "client/internal/rpc/client_routing.h"

namespace trireme::client {
namespace {

// Between two looks for expired records, each of which goes through all.
constexpr absl::Duration kSweepPauseMin = absl::Milliseconds(20);

constexpr absl::Duration kSlowAnswer = absl::Milliseconds(500);

// Records that take so much are worth a request of their own.
constexpr uint64_t kGatheredBytes = 64 << 10;

// The nodes' limit on a request that has batches (records.proto).
constexpr size_t kRecordsOfBatchesMax = 5'000;

absl::Status Cancelled() {
  return MakeError(
      absl::StatusCode::kCancelled, kCancelled, kPutStreamCall,
      "the producer was stopped before the record was acknowledged");
}

}  // namespace

ProducerLane::ProducerLane(Client& client, ProducerShared& shared,
                           std::optional<uint32_t> home)
    : client_(client), shared_(shared), options_(shared.options), home_(home) {
  if (options_.compression.has_value()) {
    compressor_.emplace(options_.compression->level);
  }
  thread_ = std::thread([this] { Run(); });
}

ProducerLane::~ProducerLane() {
  Abort();
  if (thread_.joinable()) thread_.join();
}

bool ProducerLane::Add(UserPut& put, const ShardMap::Shard* shard,
                       uint64_t& number) {
  const uint32_t group = shard == nullptr ? 0 : shard->group;
  {
    absl::MutexLock lock(&mu_);
    const absl::Time expires = put.member.expires;
    const uint64_t bytes = kEntryFieldBytes + put.record.bytes();
    if (!aborted_) {
      Strand& strand = strands_.try_emplace(group, shared_).first->second;
      if (!strand.Add(put, shard, number)) return false;
      expire_at_ = std::min(expire_at_, expires);
      SealHeldUp();
      --slack_.records;
      slack_.bytes -= static_cast<int64_t>(bytes);
      if (slack_.records <= 0 || slack_.bytes <= 0 || expires < wakes_at_) {
        Stir();
      }
      return true;
    }
  }
  Outcomes outcomes;
  Container::Fail(Container(std::move(put)), Cancelled(), outcomes);
  Tell(outcomes);
  return true;
}

void ProducerLane::Seal() {
  absl::MutexLock lock(&mu_);
  SealAll();
  Stir();
}

void ProducerLane::SealIfAwaited() {
  absl::MutexLock lock(&mu_);
  SealHeldUp();
  Stir();
}

void ProducerLane::Stir() {
  if (awaited_ == nullptr) return;
  if ((this->*awaited_)() || NextWake() < wakes_at_) {
    awaited_ = nullptr;
    stirred_.Signal();
  } else {
    slack_ = SlackNow();
  }
}

ProducerLane::Slack ProducerLane::SlackNow() const {
  // Any record may fill an aggregate, or begin one that has a time of its own.
  if (options_.aggregation.has_value()) return {};
  if (!MayHaveMoreUnderWay()) return {INT64_MAX, INT64_MAX};
  const Backlog backlog = Sendable();
  if (backlog.records == 0) return {};
  Slack slack = Lacking(backlog);
  if (sent_.empty()) {
    slack.records =
        std::min(slack.records, static_cast<int64_t>(gathering_.expected()) -
                                    static_cast<int64_t>(backlog.records));
  }
  return slack;
}

void ProducerLane::SealDue(absl::Time now) {
  for (auto& [group, strand] : strands_) strand.SealDue(now);
}

void ProducerLane::SealHeldUp() {
  if (shared_.waiting > 0 && sent_.empty() && IsEmpty()) SealAll();
}

bool ProducerLane::IsEmpty() const {
  return std::all_of(strands_.begin(), strands_.end(),
                     [](const auto& one) { return one.second.is_empty(); });
}

void ProducerLane::Close() {
  {
    absl::MutexLock lock(&mu_);
    SealAll();
    closing_ = true;
    Stir();
  }
  if (thread_.joinable()) thread_.join();
}

void ProducerLane::Abort() {
  absl::MutexLock lock(&mu_);
  aborted_ = true;
  Stir();
  if (context_ != nullptr) context_->TryCancel();
}

const Endpoint* ProducerLane::Watch(absl::Time now) {
  const Endpoint* slow = nullptr;
  {
    absl::MutexLock lock(&mu_);
    // A request waits on the link for those before it.
    const absl::Time waits_since = std::max(
        sent_.empty() ? half_closed_at_ : sent_.front().sent_at, answered_at_);
    const absl::Duration limit =
        options_.answer_timeout + upload_time_.Of(OldestBytes());
    if (context_ != nullptr && now - waits_since > limit) {
      upload_time_.OnTimeout(OldestBytes());
      BreakCall();
    } else if (context_ != nullptr && now - waits_since > kSlowAnswer) {
      slow = endpoint_;
    }
  }
  SettleExpired(absl::OkStatus());
  return slow;
}

void ProducerLane::Leave(const Endpoint& endpoint, absl::Time since) {
  absl::MutexLock lock(&mu_);
  if (context_ == nullptr || endpoint_ != &endpoint || answered_at_ > since)
    return;
  BreakCall();
}

void ProducerLane::BreakCall() {
  ClientRouting::endpoints(client_).Leave(*endpoint_);
  endpoint_->RetireUploads(*connection_);
  context_->TryCancel();
}

// --- the lane's thread ---

void ProducerLane::Run() {
  is_producer_thread = true;
  while (WaitForWork()) {
    const Endpoint& endpoint = Destination();
    const std::shared_ptr<const Endpoint> connection = endpoint.ForUploads();
    const absl::Status connected =
        connection->Connect(kPutStreamCall, kConnectAttempt);
    if (!connected.ok()) {
      ClientRouting::endpoints(client_).Leave(endpoint);
      SettleExpired(connected);
      WaitBeforeRetry(connected);
      continue;
    }
    RunCall(endpoint, *connection);
  }
  SettleAllCancelled();
}

// False when the lane ends.
bool ProducerLane::WaitForWork() {
  if (client_.cancellation().cancelled()) Abort();
  for (;;) {
    {
      absl::MutexLock lock(&mu_);
      if (AwaitOrExpire(&ProducerLane::HasWorkOrEnds)) {
        return !aborted_ && !IsEmpty();
      }
    }
    SettleExpired(absl::OkStatus());
  }
}

absl::Time ProducerLane::NextWake() const {
  absl::Time next = std::min(expire_at_, SendAt());
  for (const auto& [group, strand] : strands_) {
    next = std::min({next, strand.seal_at(), strand.resumes_at()});
  }
  return next;
}

bool ProducerLane::AwaitOrExpire(Condition holds) {
  for (;;) {
    const absl::Time now = absl::Now();
    if (now >= expire_at_) return false;
    SealDue(now);
    if ((this->*holds)()) return true;
    wakes_at_ = NextWake();
    slack_ = SlackNow();
    awaited_ = holds;
    stirred_.WaitWithDeadline(&mu_, wakes_at_);
    awaited_ = nullptr;
  }
}

void ProducerLane::RunCall(const Endpoint& endpoint,
                           const Endpoint& connection) {
  const auto call = std::make_shared<PutCall>();
  endpoint.Identify(&call->context());
  {
    absl::MutexLock lock(&mu_);
    if (aborted_) return;
    context_ = &call->context();
    endpoint_ = &endpoint;
    connection_ = &connection;
    broken_ = false;
    enforces_order_ = false;
    half_closed_at_ = absl::InfiniteFuture();
    gathering_ = Gathering();
  }
  call->Start(connection);
  std::thread reader([&] { ReadAnswers(endpoint, *call); });
  SendUntilBroken(endpoint, *call);
  {
    absl::MutexLock lock(&mu_);
    half_closed_at_ = absl::Now();
  }
  call->WritesDone();
  reader.join();
  const absl::Status status = FromGrpc(call->Finish(), kPutStreamCall);
  {
    absl::MutexLock lock(&mu_);
    context_ = nullptr;
    if (std::exchange(is_answered_, false)) backoff_.Reset();
  }
  // Whoever puts again as soon as he is told goes by it.
  if (absl::IsUnavailable(status))
    ClientRouting::endpoints(client_).Leave(endpoint);
  if (absl::IsNotFound(status)) {
    ClientRouting::topology(client_).Forget(options_.stream_name);
  }
  OnBroken(status);
  WaitBeforeRetry(status);
}

bool ProducerLane::MaySendOrEnds() const {
  if (broken_ || aborted_) return true;
  const absl::Time now = absl::Now();
  const bool resumes = std::any_of(
      strands_.begin(), strands_.end(),
      [&](const auto& one) { return one.second.resumes_at() <= now; });
  return resumes || SendAt() <= now || (closing_ && sent_.empty() && IsEmpty());
}

bool ProducerLane::WaitsForAnswer() const {
  return !sent_.empty() && gathering_.WaitsForAnswer(
                               {.requests = sent_.size(),
                                .records = sent_.back().count,
                                .batches = sent_.back().records.batch_count(),
                                .longest = absl::Now() - sent_.front().sent_at,
                                .bytes = sent_.back().bytes});
}

absl::Time ProducerLane::SendAt() const {
  if (!MayHaveMoreUnderWay()) return absl::InfiniteFuture();
  const Backlog backlog = Sendable();
  if (backlog.records == 0) return absl::InfiniteFuture();
  const Slack lacking = Lacking(backlog);
  // An aggregate has waited for others already.
  if (closing_ || backlog.has_aggregate || lacking.records <= 0 ||
      lacking.bytes <= 0) {
    return absl::InfinitePast();
  }
  return gathering_.SendAt(!sent_.empty(), backlog.records, backlog.put_at);
}

ProducerLane::Slack ProducerLane::Lacking(const Backlog& backlog) const {
  // The more are under way, the less one more of them helps.
  const uint64_t times = (sent_.size() + 1) * (sent_.size() + 1);
  const uint64_t records =
      std::min(times * options_.request_records_max, RecordsMax());
  const uint64_t bytes =
      std::min(times * kGatheredBytes, options_.request_bytes_max);
  return {static_cast<int64_t>(records - backlog.records),
          static_cast<int64_t>(bytes - backlog.bytes)};
}

void ProducerLane::SendUntilBroken(const Endpoint& endpoint, Call& call) {
  while (AwaitTurn()) {
    // The group's leader moved: what was sent here is answered here, and the
    // rest goes there.
    if (&Destination() != &endpoint) return;
    const uint64_t bytes = TakeRequest(call.request());
    if (bytes > 0 && !call.Write(bytes >= kLargeRequestBytes)) return;
  }
}

// Until there is something that may be sent; false when the call is to end.
bool ProducerLane::AwaitTurn() {
  for (;;) {
    bool is_any_to_be_placed = false;
    {
      absl::MutexLock lock(&mu_);
      if (AwaitOrExpire(&ProducerLane::MaySendOrEnds)) {
        if (broken_ || aborted_) return false;
        const absl::Time now = absl::Now();
        for (auto& [group, strand] : strands_) {
          is_any_to_be_placed |= strand.Resume(now);
        }
        if (!is_any_to_be_placed && SendAt() <= now) return true;
        if (closing_ && sent_.empty() && IsEmpty()) return false;
      }
    }
    if (is_any_to_be_placed) PlaceAll();
    SettleExpired(absl::OkStatus());
  }
}

uint64_t ProducerLane::TakeRequest(v1::PutRecordsRequest& request) {
  Sent sent;
  {
    absl::MutexLock lock(&mu_);
    if (broken_ || aborted_) return 0;
    GatherRequest(sent);
  }
  if (sent.count == 0) return 0;
  if (!sent.containers.empty()) sent.Unpack(/*attempts=*/0);
  // Not under the lock: to compress takes a while.
  FillRequest(sent, request);
  CountSending(sent);
  TellSending(sent);
  absl::MutexLock lock(&mu_);
  if (shared_.is_ordered()) NamePredecessors(sent, request);
  // Known as sent before it is, so that an answer always finds it.
  sent_.push_back(std::move(sent));
  return sent_.back().bytes;
}

// Of all groups, each time from another one on: where much waits, requests are
// of few groups, which is less work for the cluster. A strand keeps its turn
// until its ordered packs are sent, so that the others gather large batches.
void ProducerLane::GatherRequest(Sent& sent) {
  auto first = strands_.find(first_group_);
  if (first == strands_.end() || !first->second.has_ordered())
    first = strands_.upper_bound(first_group_);
  if (first == strands_.end()) first = strands_.begin();
  for (auto at = first; at != strands_.end(); ++at) Gather(at->second, sent);
  for (auto at = strands_.begin(); at != first; ++at) Gather(at->second, sent);
  if (first != strands_.end()) first_group_ = first->first;
}

void ProducerLane::Gather(Strand& strand, Sent& sent) {
  if (strand.WaitsForAnswer()) return;
  strand.BeginRequest();
  while (const Container* const next = strand.next_container()) {
    if (!HasRoom(sent, *next)) return;
    ++sent.count;
    sent.bytes += next->EntryBytes();
    if (!next->may_be_batched()) ++sent.single_records;
    strand.MoveTo(sent.containers);
    sent.strands.push_back(&strand);
  }
  if (const Pack* const next = strand.next_pack();
      next == nullptr ||
      !HasRoom(sent, next->size().records, next->EntryBytes()))
    return;
  strand.OrderBacklog({RecordsMax(), options_.request_bytes_max});
  const bool is_ordered = strand.has_ordered();
  while (const Pack* const next = strand.next_pack()) {
    // Later records gather until it is this strand's turn again.
    if (is_ordered && !strand.has_ordered()) return;
    if (!HasRoom(sent, next->size().records, next->EntryBytes())) return;
    sent.count += next->size().records;
    sent.bytes += next->EntryBytes();
    strand.MoveTo(sent.packs);
    sent.pack_strands.push_back(&strand);
  }
}

void ProducerLane::Sent::Unpack(int attempts) {
  for (size_t i = 0; i < packs.size(); ++i) {
    for (Container& container : std::move(packs[i]).ToContainers()) {
      container.attempts = attempts;
      containers.push_back(std::move(container));
      strands.push_back(pack_strands[i]);
    }
  }
  packs.clear();
  pack_strands.clear();
}

Backlog ProducerLane::Sendable() const {
  Backlog backlog;
  for (const auto& [group, strand] : strands_) strand.AddTo(backlog);
  return backlog;
}

// Who has not asked for less gets all that goes into a request.
size_t ProducerLane::RecordsMax() const {
  const auto asked = static_cast<size_t>(options_.request_records_max);
  return asked == kRequestRecordsMax ? kRecordsOfBatchesMax : asked;
}

bool ProducerLane::HasRoom(const Sent& sent, size_t records,
                           uint64_t bytes) const {
  if (sent.count == 0) return true;
  return (sent.containers.empty() || !sent.containers.back().alone) &&
         sent.count + records <= RecordsMax() &&
         sent.bytes + bytes <= options_.request_bytes_max;
}

bool ProducerLane::HasRoom(const Sent& sent, const Container& next) const {
  if (sent.count == 0) return true;
  return HasRoom(sent, 1, next.EntryBytes()) && !next.alone &&
         (next.may_be_batched() ||
          sent.single_records <
              static_cast<size_t>(options_.request_records_max)) &&
         (sent.containers.empty() ||
          next.stream_id() == sent.containers.back().stream_id());
}

void ProducerLane::FillRequest(Sent& sent, v1::PutRecordsRequest& request) {
  request.Clear();
  request.set_stream_name(options_.stream_name);
  if (shared_.is_numbered()) {
    // Its numbers are taken, and not settled before it is answered.
    v1::Producer& producer = *request.mutable_producer();
    producer.set_producer_id(options_.identity->id);
    producer.set_epoch(options_.identity->epoch);
    producer.set_oldest_number(shared_.numbers.oldest());
    // Nodes of release 0.4 reject a reused number only on request.
    const bool rejects = options_.identity->reject_reused_numbers;
    producer.set_reject_reused_numbers(rejects && shared_.is_named);
    producer.set_keep_first_copy(!rejects);
    producer.set_is_transient(!shared_.is_named);
  }
  Compressor* const compressor =
      compressor_.has_value() ? &*compressor_ : nullptr;
  if (sent.containers.empty()) {
    return sent.records.Fill(sent.packs, compressor, request);
  }
  // Another one of its name may have other ranges: aggregates are not for it.
  request.set_stream_id(sent.containers.front().stream_id());
  sent.records.Fill(sent.containers, compressor, request);
}

void ProducerLane::NamePredecessors(const Sent& sent,
                                    v1::PutRecordsRequest& request) {
  const uint64_t oldest = request.producer().oldest_number();
  int entry = 0;
  for (const uint32_t position : sent.records.singles()) {
    const Container& one = sent.containers[position];
    request.mutable_records(entry++)->set_after_number(
        sent.strands[position]->Follow(one.Chain(), one.number, one.number,
                                       oldest));
  }
  for (const auto& [shard, index] : sent.records.batch_of()) {
    v1::RecordBatch& batch = *request.mutable_batches(index);
    batch.set_after_number(strands_.at(shard->group)
                               .Follow(absl::HashOf(shard), batch.numbers(0),
                                       *batch.numbers().rbegin(), oldest));
  }
}

void ProducerLane::CountSending(Sent& sent) const {
  ProducerMetrics counts;
  counts.requests_sent = 1;
  counts.container_records_sent = sent.count;
  counts.container_bytes_sent = sent.records.bytes();
  sent.sent_at = absl::Now();
  for (Container& container : sent.containers) {
    if (container.attempts++ > 0) {
      ++counts.retries;
      continue;
    }
    for (const Member& member : container.members()) {
      counts.buffering_time.Add(sent.sent_at - member.put_at);
    }
  }
  for (const Pack& pack : sent.packs) {
    for (const Pack::Record& record : pack.records()) {
      counts.buffering_time.Add(sent.sent_at - record.member.put_at);
    }
  }
  shared_.counters.Add(counts);
}

void ProducerLane::TellSending(const Sent& sent) const {
  if (!options_.on_send) return;
  for (const Container& container : sent.containers) {
    for (const Member& member : container.members()) {
      options_.on_send(member.tag);
    }
  }
  for (const Pack& pack : sent.packs) {
    for (const Pack::Record& record : pack.records()) {
      options_.on_send(record.member.tag);
    }
  }
}

void ProducerLane::WaitBeforeRetry(const absl::Status& status) {
  {
    absl::MutexLock lock(&mu_);
    if (IsEmpty()) return;
  }
  // A refusal concerned one request, which is settled.
  if (!status.ok() && Classify(status) == Failure::kRefused) return;
  Pause(backoff_.Next(RetryDelay(status).value_or(absl::ZeroDuration())));
}

void ProducerLane::Pause(absl::Duration pause) {
  absl::MutexLock lock(&mu_);
  mu_.AwaitWithTimeout(absl::Condition(&aborted_), pause);
}

void ProducerLane::SettleExpired(const absl::Status& status) {
  Outcomes outcomes;
  {
    absl::MutexLock lock(&mu_);
    const absl::Time now = absl::Now();
    if (now < expire_at_) return;
    expire_at_ = absl::InfiniteFuture();
    const LinkProgress lane = {progressed_at_, upload_time_.Of(OldestBytes()) +
                                                   upload_time_.ForRetries()};
    for (auto& [group, strand] : strands_) {
      expire_at_ = std::min(expire_at_,
                            strand.GiveUpExpired(now, lane, status, outcomes));
    }
    // Something is sent in between, however many expire.
    expire_at_ = std::max(expire_at_, absl::Now() + kSweepPauseMin);
    SealHeldUp();
    Stir();
  }
  Tell(outcomes);
}

void ProducerLane::SettleAllCancelled() {
  Outcomes outcomes;
  {
    absl::MutexLock lock(&mu_);
    aborted_ = true;  // No record comes in behind us.
    for (auto& [group, strand] : strands_) {
      strand.FailAll(Cancelled(), outcomes);
    }
  }
  Tell(outcomes);
}

}  // namespace trireme::client
