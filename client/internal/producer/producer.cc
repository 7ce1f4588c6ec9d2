#include "client/producer.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/hash/hash.h"
#include "absl/random/random.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/hash_key.h"
#include "client/internal/format/aggregation.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/producer_core.h"
#include "client/internal/rpc/client_routing.h"
#include "client/status_macros.h"
#include "proto/common/text/utf8.h"

namespace trireme::client {
namespace {

constexpr uint64_t kRecordBytesMax = 10 << 20;
constexpr size_t kKeyCharactersMax = 256;
constexpr uint64_t kAggregateBytesMin = 64;
constexpr int kLanesMax = 1'000;
constexpr int kRequestsInFlightMax = 10'000;
constexpr int kCompressionLevelMax = 19;
// A backlog of so many small records for each shard makes batches that are
// worth compressing. A longer one would only add latency.
constexpr uint64_t kBacklogRecordsPerShard = 128;
constexpr absl::Duration kWatchInterval = absl::Seconds(1);
// How long Put waits for a moment at which no record is under way, unless
// shards have changed, and how much later again.
constexpr absl::Duration kQuietWait = absl::Seconds(1);
constexpr absl::Duration kQuietPeriod = absl::Seconds(30);
// A lane that has more of them under way, on average, is better off with less
// to carry.
constexpr int kBusyRequests = 2;

// A malformed record would fail its whole request; stop it at the door.
absl::Status CheckRecord(const ProducerRecord& record, bool key_is_optional) {
  if (!IsUtf8(record.partition_key)) {
    return MakeError(absl::StatusCode::kInvalidArgument, "ValidationException",
                     "PutRecords", "the partition key is not valid UTF-8");
  }
  const size_t characters_min = key_is_optional ? 0 : 1;
  // A character has at least one byte, so a short key need not be counted.
  const size_t characters = record.partition_key.size() <= kKeyCharactersMax
                                ? record.partition_key.size()
                                : Utf8Characters(record.partition_key);
  if (characters < characters_min || characters > kKeyCharactersMax) {
    return MakeError(absl::StatusCode::kInvalidArgument, "ValidationException",
                     "PutRecords",
                     absl::StrCat("the partition key has ", characters,
                                  " characters; it must have ", characters_min,
                                  " to ", kKeyCharactersMax));
  }
  if (!record.explicit_hash_key.empty() &&
      !ParseHashKey(record.explicit_hash_key).has_value()) {
    return MakeError(
        absl::StatusCode::kInvalidArgument, "InvalidArgumentException",
        "PutRecords",
        absl::StrCat("the explicit hash key is '",
                     absl::CHexEscape(record.explicit_hash_key.substr(0, 50)),
                     "'; it must be a decimal number from 0 to 2^128 - 1"));
  }
  const uint64_t bytes = record.bytes();
  if (bytes > kRecordBytesMax) {
    return MakeError(absl::StatusCode::kInvalidArgument, "ValidationException",
                     "PutRecords",
                     absl::StrCat("the record is ", bytes,
                                  " bytes including its partition key",
                                  record.headers.empty() ? "" : " and headers",
                                  "; the limit is ", kRecordBytesMax));
  }
  return absl::OkStatus();
}

absl::Status BadOption(absl::string_view message) {
  return MakeError(absl::StatusCode::kInvalidArgument,
                   "InvalidArgumentException", "PutRecords", message);
}

absl::Status Closed() {
  return MakeError(absl::StatusCode::kCancelled, kCancelled, "PutRecords",
                   "the producer is closed");
}

// 90 random bits. Each node copies the id several times for each shard of each
// request, and a string holds 15 characters without an allocation.
std::string NewProducerId() {
  constexpr size_t kCharacters = 15;
  absl::BitGen random;
  const std::array<uint64_t, 2> bits = {random(), random()};
  return absl::WebSafeBase64Escape(
             {reinterpret_cast<const char*>(bits.data()), sizeof(bits)})
      .substr(0, kCharacters);
}

ProducerOptions Completed(ProducerOptions options) {
  if (!options.identity.has_value()) options.identity = {NewProducerId(), 1, 1};
  return options;
}

absl::Status CheckIdentity(const ProducerIdentity& identity) {
  if (!identity.id.empty() && identity.epoch > 0 && identity.first_number > 0)
    return absl::OkStatus();
  return BadOption(absl::StrCat("invalid producer identity (id '", identity.id,
                                "', epoch ", identity.epoch, ", first_number ",
                                identity.first_number,
                                "): id must not be empty, and epoch and "
                                "first_number must be at least 1"));
}

absl::Status CheckAggregation(const ProducerOptions& options) {
  const AggregationOptions& aggregation = *options.aggregation;
  if (options.identity.has_value()) {
    return BadOption(
        "cannot use aggregation with a producer identity: an identity numbers "
        "each user record, but an aggregated record has only one number");
  }
  if (options.keys_optional) {
    return BadOption(
        "cannot use aggregation with keys_optional: a stream whose record "
        "distribution strategy is AUTO does not support aggregated records");
  }
  if (aggregation.aggregate_bytes_max < kAggregateBytesMin ||
      aggregation.aggregate_bytes_max >= kRecordBytesMax) {
    return BadOption(absl::StrCat(
        "aggregate_bytes_max is ", aggregation.aggregate_bytes_max,
        "; it must be ", kAggregateBytesMin, " to ", kRecordBytesMax - 1));
  }
  if (aggregation.aggregate_records_max < 1 ||
      aggregation.aggregate_records_max > kAggregateRecordsMax) {
    return BadOption(absl::StrCat("aggregate_records_max is ",
                                  aggregation.aggregate_records_max,
                                  "; it must be 1 to ", kAggregateRecordsMax));
  }
  if (!Md5("").has_value()) {
    return BadOption(
        "cannot use aggregation: it needs MD5, which is disabled in this "
        "system's OpenSSL");
  }
  return absl::OkStatus();
}

absl::Status CheckRequests(const ProducerOptions& options) {
  struct Range {
    const char* name;
    int value;
    int max;
  };
  for (const Range& range :
       {Range{"lanes", options.lanes, kLanesMax},
        Range{"request_records_max", options.request_records_max,
              kRequestRecordsMax},
        Range{"requests_in_flight_max", options.requests_in_flight_max,
              kRequestsInFlightMax}}) {
    if (range.value >= 1 && range.value <= range.max) continue;
    return BadOption(absl::StrCat(range.name, " is ", range.value,
                                  "; it must be 1 to ", range.max));
  }
  return absl::OkStatus();
}

absl::Status CheckOptions(const ProducerOptions& options) {
  CLIENT_RETURN_IF_ERROR(CheckRequests(options));
  if (options.identity.has_value()) {
    CLIENT_RETURN_IF_ERROR(CheckIdentity(*options.identity));
  }
  if (options.aggregation.has_value()) {
    CLIENT_RETURN_IF_ERROR(CheckAggregation(options));
  }
  if (!options.compression.has_value()) return absl::OkStatus();
  const int level = options.compression->level;
  if (1 <= level && level <= kCompressionLevelMax) return absl::OkStatus();
  return BadOption(absl::StrCat("the compression level is ", level,
                                "; it must be 1 to ", kCompressionLevelMax));
}

absl::Status Full() {
  return MakeError(absl::StatusCode::kResourceExhausted, kProducerFull,
                   "PutRecords",
                   "the producer's buffer is full of unacknowledged records; "
                   "call WaitForRoom, or use Put, which blocks");
}

// Several times faster than absl::Now, and up to 10 ms behind it.
absl::Time CoarseNow() {
  timespec now = {};
  clock_gettime(CLOCK_REALTIME_COARSE, &now);
  return absl::TimeFromTimespec(now);
}

}  // namespace

Producer::Core::Core(Client& client, ProducerOptions options)
    : options_status_(CheckOptions(options)),
      client_(client),
      shared_(Completed(options), options.identity.has_value(), [this] {
        for (ProducerLane* const lane : AllLanes()) lane->Wake();
      }) {
  watch_ = std::thread([this] { Watch(); });
  on_cancel_.emplace(client.cancellation(), [this] { Abort(); });
  on_exit_.emplace([this] { DeliverAtExit(); });
}

Producer::Core::~Core() {
  on_exit_.reset();
  on_cancel_.reset();
  Abort();
  stop_watch_.Cancel();
  watch_.join();
}

void Producer::Core::Abort() {
  shared_.budget.Close();
  shared_.numbers.Close();
  for (ProducerLane* const lane : AllLanes()) lane->Abort();
}

void Producer::Core::Watch() {
  is_producer_thread = true;
  while (stop_watch_.WaitFor(kWatchInterval)) {
    LeaveSilentNodes();
    if (shared_.budget.count() > 0) {
      ClientRouting::topology(client_).LearnLeaders(absl::Now(),
                                                    absl::InfiniteFuture());
    }
  }
}

// A node that waits for a leader or for disk space still answers a probe.
void Producer::Core::LeaveSilentNodes() {
  const absl::Time now = absl::Now();
  absl::flat_hash_set<const Endpoint*> slow;
  for (ProducerLane* const lane : AllLanes()) slow.insert(lane->Watch(now));
  slow.erase(nullptr);
  for (const Endpoint* const endpoint : slow) {
    if (!ClientRouting::endpoints(client_).IsSilent(*endpoint, stop_watch_))
      continue;
    for (ProducerLane* const lane : AllLanes()) lane->Leave(*endpoint, now);
  }
}

absl::Status Producer::Core::Check(const ProducerRecord& record,
                                   std::string& headers) const {
  CLIENT_RETURN_IF_ERROR(options_status_);
  CLIENT_RETURN_IF_ERROR(CheckProcess());
  if (is_exiting_) return Closed();
  if (!record.headers.empty()) {
    const absl::Status fits = EncodeCheckedHeaders(record.headers, headers);
    if (!fits.ok()) {
      return MakeError(fits.code(), "ValidationException", "PutRecords",
                       fits.message());
    }
  }
  return CheckRecord(record, shared_.options.keys_optional);
}

absl::Status Producer::Core::Put(ProducerRecord&& record, PutCallback&& done) {
  std::string headers;
  CLIENT_RETURN_IF_ERROR(Check(record, headers));
  absl::Time now = CoarseNow();
  if (LearningIsDue(now)) {
    AwaitQuiet(absl::InfiniteFuture());
    now = CoarseNow();
  }
  const uint64_t bytes = record.bytes();
  auto half = shared_.budget.TryAcquire(bytes);
  if (!half.has_value()) {
    const Waiting waiting(shared_);
    SealAwaited();
    half = shared_.budget.Acquire(bytes);
    now = CoarseNow();
  }
  if (!half.has_value()) return Closed();
  return Enqueue({record, done, headers, now, *half}, Wait::kYes);
}

absl::Status Producer::Core::TryPut(ProducerRecord&& record,
                                    PutCallback&& done) {
  std::string headers;
  CLIENT_RETURN_IF_ERROR(Check(record, headers));
  if (LearningIsDue(CoarseNow()) && !LearnShards(absl::InfiniteFuture())) {
    const absl::Time now = absl::Now();
    if (now < QuietUntil(now)) {
      SealAll();
      return Full();
    }
  }
  const auto half = shared_.budget.TryAcquire(record.bytes());
  if (!half.has_value()) return shared_.budget.closed() ? Closed() : Full();
  return Enqueue({record, done, headers, CoarseNow(), *half}, Wait::kNo);
}

absl::Status Producer::Core::WaitForRoom(absl::Time deadline) {
  CLIENT_RETURN_IF_ERROR(options_status_);
  CLIENT_RETURN_IF_ERROR(CheckProcess());
  AwaitQuiet(deadline);
  const Waiting waiting(shared_);
  SealAwaited();
  if (shared_.budget.AwaitRoom(deadline) &&
      (!shared_.numbers_at_put() || shared_.numbers.AwaitRoom(deadline))) {
    return shared_.budget.closed() ? Closed() : absl::OkStatus();
  }
  return MakeError(absl::StatusCode::kDeadlineExceeded, kProducerFull,
                   "PutRecords",
                   "the producer's buffer is still full at the deadline");
}

absl::Status Producer::Core::Enqueue(NewRecord added, Wait wait) {
  added.shard = ShardOf(added.record);
  if (shared_.numbers_at_put()) {
    added.number =
        wait == Wait::kYes ? shared_.numbers.Take() : shared_.numbers.TryTake();
    if (added.number == 0) {
      ByteBudget::Counts one = {};
      one[added.half] = 1;
      shared_.budget.Release(added.record.bytes(), one);
      return shared_.budget.closed() ? Closed() : Full();
    }
  }
  // Before an outcome can be counted.
  ++shared_.records_received;
  LaneOf(added).Add(added);
  return absl::OkStatus();
}

void Producer::Core::SealAwaited() {
  if (!shared_.options.aggregation.has_value()) return;
  for (ProducerLane* const lane : AllLanes()) lane->Wake();
}

bool Producer::Core::LearningIsDue(absl::Time now) {
  if (shared_.shards_changed) return true;
  const Topology& topology = ClientRouting::topology(client_);
  const uint64_t changes = topology.changes();
  if (changes == due_as_of_ && absl::ToUnixNanos(now) < due_at_ns_) {
    return false;
  }
  absl::MutexLock lock(&mu_);
  const absl::Time due_at =
      topology.DueAt(shared_.options.stream_name, shards_.get());
  due_at_ns_ = absl::ToUnixNanos(due_at);
  due_as_of_ = changes;
  return now >= due_at;
}

absl::Time Producer::Core::QuietUntil(absl::Time now) {
  const bool changed = shared_.shards_changed;
  absl::MutexLock lock(&mu_);
  if (now >= quiet_at_ || (changed && !change_seen_)) {
    // After a reshard, every new aggregate would be rejected.
    const absl::Duration wait =
        changed && shared_.options.aggregation.has_value()
            ? shared_.options.delivery_timeout
            : kQuietWait;
    quiet_until_ = now + wait;
    quiet_at_ = quiet_until_ + kQuietPeriod;
    change_seen_ = changed;
  }
  return quiet_until_;
}

void Producer::Core::AwaitQuiet(absl::Time deadline) {
  const uint64_t learned = times_learned_;
  absl::Time now = absl::Now();
  if (!LearningIsDue(now) || LearnShards(deadline)) return;
  const absl::Time until = std::min(QuietUntil(now), deadline);
  if (until <= now) return;
  const Waiting waiting(shared_);
  SealAll();
  for (; now < until && LearningIsDue(now); now = absl::Now()) {
    shared_.budget.WaitUntilEmpty(until,
                                  [&] { return times_learned_ != learned; });
    if (times_learned_ != learned || LearnShards(deadline)) return;
  }
}

bool Producer::Core::LearnShards(absl::Time deadline) {
  if (shared_.budget.count() > 0) return false;
  {
    absl::MutexLock lock(&mu_);
    if (learning_) {
      mu_.AwaitWithDeadline(absl::Condition(this, &Producer::Core::NotLearning),
                            deadline);
      return true;
    }
    // Records under way hold their keys to the lanes they are on. One that
    // comes in from here on waits for what is learned.
    learning_ = true;
    if (shared_.budget.count() > 0) {
      learning_ = false;
      return false;
    }
  }
  // What lanes find from here on, they find with these shards.
  const bool changed = shared_.shards_changed.exchange(false);
  const absl::Time now = absl::Now();
  const std::string& stream = shared_.options.stream_name;
  deadline = std::min(deadline, now + shared_.options.delivery_timeout);
  if (changed)
    ClientRouting::topology(client_).LearnShards(stream, now, deadline);
  std::shared_ptr<const ShardMap> shards =
      ClientRouting::topology(client_).ShardsOf(stream, now, deadline);
  absl::MutexLock lock(&mu_);
  if (changed) change_seen_ = false;
  keys_.reset();
  shards_ = std::move(shards);
  if (shards_ != nullptr) keys_.emplace(*shards_);
  due_at_ns_ = 0;
  ChooseHomes();
  LimitBacklog();
  ++times_learned_;
  learning_ = false;
  return true;
}

void Producer::Core::LimitBacklog() {
  if (!shared_.is_numbered() || shared_.options.aggregation.has_value()) return;
  const uint64_t shards = shards_ == nullptr ? 0 : shards_->open_shards();
  shared_.budget.set_count_max(std::min<uint64_t>(
      shared_.options.unanswered_records_max,
      std::max(NumberWindow::kSize, kBacklogRecordsPerShard * shards)));
}

void Producer::Core::ChooseHomes() {
  const bool is_busy = IsBusy();
  homes_.clear();
  if (shards_ == nullptr || shards_->groups().empty()) return;
  const std::vector<uint32_t>& groups = shards_->groups();
  // Other producers choose others.
  const uint32_t common =
      groups[absl::HashOf(shared_.options.identity->id) % groups.size()];
  absl::flat_hash_map<const Endpoint*, uint32_t> by_leader;
  for (const uint32_t group : groups) {
    const Endpoint* const leader =
        &ClientRouting::endpoints(client_).LeaderOf(group);
    homes_[group] = &LanesOf(
        is_busy ? by_leader.try_emplace(leader, group).first->second : common);
  }
}

bool Producer::Core::IsBusy() {
  absl::flat_hash_set<const Lanes*> homes;
  for (const auto& [group, home] : homes_) homes.insert(home);
  const size_t lanes = std::max<size_t>(homes.size(), 1) * LaneCount();
  const Sent now = {absl::Now(), shared_.counters.Sum().request_time.total};
  const Sent before = std::exchange(sent_, now);
  return now.request_time - before.request_time >
         kBusyRequests * static_cast<int64_t>(lanes) * (now.at - before.at);
}

const Producer::Core::Lanes& Producer::Core::LanesOf(Group home) {
  Lanes& lanes = lanes_[home];
  while (lanes.size() < LaneCount()) {
    lanes.push_back(std::make_unique<ProducerLane>(client_, shared_, home));
  }
  return lanes;
}

const ShardMap::Shard* Producer::Core::ShardOf(const ProducerRecord& record) {
  if (learning_) {
    const absl::MutexLock lock(
        &mu_, absl::Condition(this, &Producer::Core::NotLearning));
  }
  if (shards_ == nullptr) return nullptr;
  return record.explicit_hash_key.empty()
             ? keys_->ShardOf(record.partition_key)
             : shards_->ShardOf(record.partition_key, record.explicit_hash_key);
}

ProducerLane& Producer::Core::LaneOf(const NewRecord& added) {
  const Lanes* lanes = nullptr;
  if (added.shard != nullptr) {
    lanes = homes_.at(added.shard->group);
  } else {
    const absl::MutexLock lock(&mu_);
    lanes = &LanesOf(std::nullopt);
  }
  if (lanes->size() == 1) return *lanes->front();
  // Aggregates are of a shard.
  const bool by_shard =
      shared_.options.aggregation.has_value() && added.shard != nullptr;
  const size_t hash = by_shard ? absl::HashOf(added.shard->range.first)
                               : absl::HashOf(added.record.partition_key);
  return *(*lanes)[hash % lanes->size()];
}

void Producer::Core::SealAll() {
  if (!shared_.options.aggregation.has_value()) return;
  for (ProducerLane* const lane : AllLanes()) lane->Seal();
}

ProducerMetrics Producer::Core::metrics() const {
  ProducerMetrics metrics = shared_.counters.Sum();
  metrics.user_records_received = shared_.records_received;
  metrics.user_records_pending = metrics.user_records_received -
                                 metrics.user_records_put -
                                 metrics.user_records_failed;
  metrics.pending_bytes = shared_.budget.bytes();
  return metrics;
}

std::vector<ProducerLane*> Producer::Core::AllLanes() {
  absl::MutexLock lock(&mu_);
  std::vector<ProducerLane*> all;
  for (const auto& [group, lanes] : lanes_) {
    for (const auto& lane : lanes) all.push_back(lane.get());
  }
  return all;
}

}  // namespace trireme::client
