#include "client/consumer.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <list>
#include <thread>
#include <utility>

#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "client/error.h"
#include "client/internal/consumer/consume_link.h"
#include "client/internal/consumer/shard_consumer.h"

namespace trireme::client {
namespace {

constexpr int kRecordsMax = 10'000;

ConsumerOptions WithWorkerId(ConsumerOptions options) {
  if (!options.worker_id.empty()) return options;
  char host[256] = "worker";
  gethostname(host, sizeof(host) - 1);
  options.worker_id = absl::StrCat(
      host, "-", getpid(), "-", absl::Hex(absl::BitGen()(), absl::kZeroPad16));
  return options;
}

// The node checks the rest. It would take 0 for its default.
std::string ProblemOf(const ConsumerOptions& options, bool has_handler) {
  const ReadingOptions& reading = options.reading;
  if (options.group_name.empty() != options.without_group)
    return "set either group_name or without_group";
  if (reading.records_max < 1 || reading.records_max > kRecordsMax) {
    return absl::StrCat("records_max is ", reading.records_max,
                        "; it must be 1 to ", kRecordsMax);
  }
  if (absl::ToInt64Milliseconds(options.lease_duration) == 0) {
    return absl::StrCat("lease_duration is ",
                        absl::FormatDuration(options.lease_duration),
                        "; it must be 1s to 1h");
  }
  if (reading.poll_interval <= absl::ZeroDuration())
    return "poll_interval must be greater than zero";
  if (reading.checkpoint_interval <= absl::ZeroDuration())
    return "checkpoint_interval must be greater than zero";
  if (std::min(reading.stall_warning, reading.stall_timeout) <=
      absl::ZeroDuration())
    return "stall_warning and stall_timeout must be greater than zero";
  if (options.max_attempts < 0) {
    return absl::StrCat("max_attempts is ", options.max_attempts,
                        "; it must not be negative");
  }
  if (has_handler && reading.checkpoint == CheckpointMode::kExplicit)
    return "explicit checkpoints need a RecordProcessor";
  if (!has_handler &&
      (options.max_attempts > 0 || !options.output_stream_name.empty() ||
       !options.dead_letter_stream_name.empty())) {
    return "output_stream_name, dead_letter_stream_name and max_attempts need "
           "a RecordHandler";
  }
  return "";
}

int64_t MillisecondsUpTo(absl::Duration limit, absl::Duration duration) {
  return std::max<int64_t>(
      1, absl::ToInt64Milliseconds(std::min(limit, duration)));
}

void SetReading(const ReadingOptions& reading, v1::ConsumeOpen* open) {
  open->set_accepts_blocks(true);
  open->set_raw(!reading.unpack);
  open->set_decompress_all(reading.decompress_all);
  open->set_consumer_arn(reading.consumer_arn);
  open->set_window_bytes(static_cast<uint32_t>(
      std::clamp<size_t>(reading.buffer_bytes_max, 64U << 10U, 256U << 20U)));
  open->set_checkpoint_interval_ms(
      MillisecondsUpTo(absl::Hours(1), reading.checkpoint_interval));
  constexpr absl::Duration kNever = absl::Hours(24 * 365 * 100);
  open->set_stall_warning_ms(MillisecondsUpTo(kNever, reading.stall_warning));
  open->set_stall_timeout_ms(MillisecondsUpTo(kNever, reading.stall_timeout));
  if (reading.mode == ReadMode::kPoll) {
    open->clear_consumer_arn();
    open->set_poll_interval_ms(
        MillisecondsUpTo(absl::Seconds(5), reading.poll_interval));
  }
  open->set_until_end(reading.until_end);
  if (reading.until != absl::InfiniteFuture())
    *open->mutable_until() = FromTime(reading.until).timestamp();
  v1::RecordFilter& filter = *open->mutable_filter();
  for (const std::string& key : reading.filter.partition_keys)
    filter.add_partition_keys(key);
  for (const std::string& pattern : reading.filter.patterns)
    filter.add_patterns(pattern);
  for (const Header& header : reading.filter.headers) {
    v1::RecordHeader& message = *filter.add_headers();
    message.set_name(header.name);
    message.set_value(header.value);
  }
}

v1::ConsumeOpen OpenOf(const ConsumerOptions& options, bool has_handler) {
  v1::ConsumeOpen open;
  open.set_stream_name(options.stream_name);
  open.set_group_name(options.group_name);
  open.set_worker_id(options.worker_id);
  open.set_instance(absl::BitGen()() | 1U);
  v1::ConsumerGroupSettings& settings = *open.mutable_settings();
  settings.set_lease_duration_ms(
      absl::ToInt64Milliseconds(options.lease_duration));
  settings.set_hand_off_timeout_ms(
      absl::ToInt64Milliseconds(options.hand_off_timeout));
  *settings.mutable_starting_position() = options.from;
  open.set_shard_id(options.shard_id);
  open.mutable_positions()->insert(options.positions.begin(),
                                   options.positions.end());
  // Each processor decides whether it checkpoints itself.
  open.set_manual_checkpoints(!has_handler);
  open.set_chooses_positions(options.choose_position != nullptr);
  open.set_output_stream_name(options.output_stream_name);
  open.set_dead_letter_stream_name(options.dead_letter_stream_name);
  SetReading(options.reading, &open);
  return open;
}

void Count(const ShardConsumer& consumer, const ShardProgress& progress,
           ConsumerMetrics* metrics) {
  metrics->leases_lost += consumer.shard().was_taken() ? 1 : 0;
  metrics->records += progress.records;
  metrics->bytes += progress.bytes;
  metrics->process_errors += progress.process_errors;
  metrics->skips += progress.skips;
  metrics->resent_records += progress.resent_records;
  metrics->filtered_records += progress.filtered_records;
  metrics->outputs += progress.outputs;
  metrics->dead_letters += progress.dead_letters;
}

}  // namespace

class Consumer::Core {
 public:
  Core(Client& client, ConsumerOptions options, RecordProcessorFactory factory,
       RecordHandler handler)
      : context_{client,
                 WithWorkerId(std::move(options)),
                 std::move(factory),
                 std::move(handler),
                 std::bind_front(&Core::Report, this),
                 [this](const absl::Status& why) { link_.RequestStop(why); },
                 {}},
        link_(client, OpenOf(context_.options, context_.handler != nullptr),
              {std::bind_front(&Core::OnOpened, this),
               std::bind_front(&Core::OnBroken, this),
               std::bind_front(&Core::OnAssigned, this), context_.on_error}) {
    past_.worker_id = context_.options.worker_id;
  }
  ~Core() { thread_.join(); }

  void Start() {
    thread_ = std::thread([this] { Run(); });
  }
  ConsumeLink& link() { return link_; }

  absl::Status Wait() {
    over_.WaitForNotification();
    return result_;
  }

  ConsumerMetrics metrics() const {
    const absl::MutexLock lock(&mu_);
    ConsumerMetrics metrics = past_;
    for (const ShardConsumer& consumer : consumers_) {
      ShardProgress progress = consumer.progress();
      Count(consumer, progress, &metrics);
      if (!consumer.shard().has_ended())
        metrics.shards.push_back(std::move(progress));
    }
    std::ranges::sort(metrics.shards, {}, &ShardProgress::shard_id);
    return metrics;
  }

 private:
  void Run() {
    const ConsumerOptions& options = context_.options;
    const std::string problem = ProblemOf(options, context_.handler != nullptr);
    result_ = problem.empty()
                  ? link_.Run()
                  : MakeError(absl::StatusCode::kInvalidArgument,
                              "InvalidArgumentException", "Consumer", problem);
    if (!result_.ok() && options.on_error) options.on_error("", result_);
    // Only this thread changes the list.
    for (const ShardConsumer& consumer : consumers_)
      consumer.shard().AwaitEnd();
    over_.Notify();
  }

  void OnOpened() const {
    if (context_.options.on_connect) context_.options.on_connect();
  }

  void OnBroken() {
    const absl::MutexLock lock(&mu_);
    ++past_.broken_calls;
    for (ShardConsumer& consumer : consumers_) consumer.ForgetLag();
  }

  void OnAssigned(std::shared_ptr<HeldShard> shard) {
    const absl::MutexLock lock(&mu_);
    consumers_.remove_if([this](const ShardConsumer& consumer) {
      if (!consumer.shard().has_ended()) return false;
      Count(consumer, consumer.progress(), &past_);
      return true;
    });
    consumers_.emplace_back(&context_, std::move(shard));
    ++past_.leases_gained;
  }

  void Report(absl::string_view shard_id, const absl::Status& status) {
    const ConsumerOptions& options = context_.options;
    if (options.on_error) return options.on_error(shard_id, status);
    if (absl::IsCancelled(status)) return;
    const std::string line = absl::StrCat(
        "trireme: ",
        options.without_group ? "" : "group '" + options.group_name + "', ",
        shard_id, shard_id.empty() ? "" : " of ", "stream '",
        options.stream_name, "': ", status.message(), "\n");
    const absl::MutexLock lock(&mu_);
    if (std::exchange(last_line_, line) != line) std::cerr << line;
  }

  ShardContext context_;
  ConsumeLink link_;

  mutable absl::Mutex mu_;
  std::list<ShardConsumer> consumers_;         // Changed under the lock.
  ConsumerMetrics past_ ABSL_GUARDED_BY(mu_);  // Of the removed consumers.
  std::string last_line_ ABSL_GUARDED_BY(mu_);

  absl::Status result_;  // Set before the notification.
  absl::Notification over_;
  std::thread thread_;
};

Consumer::Consumer(Client& client, ConsumerOptions options,
                   RecordProcessorFactory factory)
    : core_(new Core(client, std::move(options), std::move(factory), nullptr)) {
  core_->Start();  // Its callbacks may use this object.
}

Consumer::Consumer(Client& client, ConsumerOptions options,
                   RecordHandler handler)
    : core_(new Core(client, std::move(options), nullptr, std::move(handler))) {
  core_->Start();
}

Consumer::~Consumer() {
  Stop();
  delete core_;
}

void Consumer::Stop() {
  RequestStop();
  (void)Wait();
}

void Consumer::RequestStop() { core_->link().RequestStop(absl::OkStatus()); }
absl::Status Consumer::Wait() { return core_->Wait(); }
ConsumerMetrics Consumer::metrics() const { return core_->metrics(); }

absl::Status Consumer::AwaitCaughtUp(absl::Duration timeout) {
  return core_->link().AwaitCaughtUp(timeout);
}

std::map<std::string, std::string> Consumer::positions() const {
  return core_->link().positions();
}

}  // namespace trireme::client
