#include "client/internal/producer/producer_lane.h"

#include <algorithm>
#include <utility>

#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/producer/process_exit.h"
#include "client/internal/rpc/client_routing.h"
#include "client/internal/rpc/encoded_puts.h"

namespace trireme::client {
namespace {

// Between two looks for expired records, each of which goes through all.
constexpr absl::Duration kSweepPauseMin = absl::Milliseconds(20);

constexpr absl::Duration kSlowAnswer = absl::Milliseconds(500);

// Records that take so much are worth a request of their own.
constexpr uint64_t kGatheredBytes = 64 << 10;

// A request that is worth compressing waits so long to learn whether it may be.
constexpr absl::Duration kMetadataWait = absl::Seconds(1);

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
    compressor_.emplace(kCompressedBatchBytesMin, options_.compression->level);
  }
  thread_ = std::thread([this] { Run(); });
}

ProducerLane::~ProducerLane() {
  Abort();
  if (thread_.joinable()) thread_.join();
}

void ProducerLane::Add(const NewRecord& added) {
  const uint32_t group = added.shard == nullptr ? 0 : added.shard->group;
  const uint64_t bytes = kEntryFieldBytes + added.record.bytes();
  {
    absl::MutexLock lock(&mu_);
    if (!aborted_) {
      Strand& strand = strands_.try_emplace(group, shared_).first->second;
      const absl::Time expires = strand.Add(added);
      expire_at_ = std::min(expire_at_, expires);
      SealHeldUp();
      --slack_.records;
      slack_.bytes -= static_cast<int64_t>(bytes);
      if (slack_.records <= 0 || slack_.bytes <= 0 || expires < wakes_at_) {
        Stir();
      }
      return;
    }
  }
  Outcomes outcomes;
  Member member = added.ToMember(added.coarse_now, options_.delivery_timeout);
  outcomes.Add(member, Cancelled());
  outcomes.Release(member);
  outcomes.Settle(added.number);
  Tell(outcomes);
}

void ProducerLane::Seal() {
  absl::MutexLock lock(&mu_);
  SealAll();
  Stir();
}

void ProducerLane::Wake() {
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
        sent_.empty() ? waits_since_ : sent_.front().sent_at, answered_at_);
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
    waits_since_ = absl::InfiniteFuture();
    gathering_ = Gathering();
  }
  call->Start(connection);
  std::thread reader([&] { ReadAnswers(endpoint, *call); });
  const bool has_withheld = SendUntilBroken(endpoint, *call);
  {
    absl::MutexLock lock(&mu_);
    waits_since_ = absl::Now();
  }
  call->WritesDone();
  reader.join();
  absl::Status status = FromGrpc(call->Finish(), kPutStreamCall);
  {
    absl::MutexLock lock(&mu_);
    context_ = nullptr;
    if (has_withheld && status.ok() && sent_.size() == 1)
      status = FromGrpc(NodeTakesNoHeaders(), kPutStreamCall);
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
  return !sent_.empty() &&
         gathering_.WaitsForAnswer(
             {.requests = sent_.size(),
              .records = sent_.back().count,
              .batches = sent_.back().records.batches().size(),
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
  const uint64_t records = std::min(times * options_.request_records_max,
                                    shared_.request_records_max());
  const uint64_t bytes =
      std::min(times * kGatheredBytes, options_.request_bytes_max);
  return {static_cast<int64_t>(records - backlog.records),
          static_cast<int64_t>(bytes - backlog.bytes)};
}

bool ProducerLane::SendUntilBroken(const Endpoint& endpoint, Call& call) {
  // If the group's leader has moved, what was sent here is answered here, and
  // the rest goes there.
  while (AwaitTurn() && &Destination() == &endpoint) {
    Sent sent = TakeRequest();
    if (sent.count == 0) continue;
    const BatchForm form = FormFor(sent, endpoint, call);
    sent.Fill(shared_, form, call.request());
    sent.OnSending(shared_);
    const bool withholds = sent.has_headers && !form.is_encoded;
    const bool is_large = sent.wire_bytes >= kLargeRequestBytes;
    {
      absl::MutexLock lock(&mu_);
      if (shared_.is_ordered()) sent.NamePredecessors(strands_, call.request());
      // Known as sent before it is, so that an answer always finds it.
      sent_.push_back(std::move(sent));
      waits_since_ = absl::InfiniteFuture();
    }
    if (withholds || !call.Write(is_large)) return withholds;
  }
  return false;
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

LaneRequest ProducerLane::TakeRequest() {
  absl::MutexLock lock(&mu_);
  if (broken_ || aborted_) return {};
  Sent sent = Sent::Gather(strands_, shared_);
  if (sent.has_headers) waits_since_ = absl::Now();
  return sent;
}

// Every node takes the older form, so a small request waits for no round trip.
BatchForm ProducerLane::FormFor(const Sent& sent, const Endpoint& endpoint,
                                Call& call) {
  BatchCompressor* const compressor =
      compressor_.has_value() ? &*compressor_ : nullptr;
  const bool waits = sent.has_headers ||
                     (compressor != nullptr && compressor->Takes(sent.bytes));
  std::optional<bool> takes =
      call.TakesEncoded(waits ? kMetadataWait : absl::ZeroDuration());
  if (takes.has_value() || !sent.has_headers)
    return {takes.value_or(false), compressor};
  // With TLS, nginx holds the response headers back until a response follows.
  grpc::ClientContext limit;
  limit.set_deadline(absl::ToChronoTime(absl::Now() + kMetadataWait));
  const grpc::Status asked =
      CheckTakesHeaders(endpoint, limit, client_.cancellation());
  if (asked.ok() || asked.error_code() == grpc::FAILED_PRECONDITION)
    return {asked.ok(), compressor};
  takes = call.TakesEncoded(absl::InfiniteDuration());
  return {takes.value_or(false), compressor};
}

Backlog ProducerLane::Sendable() const {
  Backlog backlog;
  for (const auto& [group, strand] : strands_) strand.AddTo(backlog);
  return backlog;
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
