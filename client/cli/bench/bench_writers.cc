#include "client/cli/bench/bench_writers.h"

#include <utility>

#include "client/producer.h"

namespace trireme::cli {

BenchWriters::BenchWriters(client::Client& client, std::string stream,
                           const BenchOptions& options, absl::Duration timeout,
                           BenchTally& tally)
    : client_(client),
      stream_(std::move(stream)),
      options_(options),
      timeout_(timeout),
      tally_(tally),
      samples_(options.data == "json" ? SampleKind::kJson : SampleKind::kRandom,
               options.record_bytes) {
  uint64_t threads = 1;
  if (options.is_single())
    threads = options.in_flight > 0 ? options.in_flight : kSinglePutsInFlight;
  running_ = threads;
  tally_.Start();
  for (uint64_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this] {
      options_.is_single() ? PutSingleRecords() : PutBatches();
      --running_;
    });
  }
}

std::optional<BenchWriters::Turn> BenchWriters::NextTurn() {
  const uint64_t number = next_++;
  const absl::Duration now = tally_.elapsed();
  const absl::Duration due =
      options_.records_per_s == 0
          ? now
          : absl::Seconds(number) / options_.records_per_s;
  if (tally_.has_failed() || now >= tally_.end() || due >= tally_.end())
    return std::nullopt;
  if (due > now && !client_.cancellation().WaitFor(due - now))
    return std::nullopt;
  return Turn{number, due};
}

void BenchWriters::PutBatches() {
  client::ProducerOptions options;
  options.stream_name = stream_;
  options.delivery_timeout = timeout_;
  options.answer_timeout = timeout_;
  if (options_.in_flight > 0)
    options.unanswered_records_max = options_.in_flight;
  client::Producer producer(client_, options);
  while (const std::optional<Turn> turn = NextTurn()) {
    const absl::Status accepted = producer.Put(
        {tally_.KeyFor(turn->due), std::string(samples_[turn->number])},
        // A Duration would make it too large to go without an allocation.
        [this, due_ns = absl::ToInt64Nanoseconds(turn->due)](
            const absl::StatusOr<client::PutOutcome>& put) {
          put.ok() ? tally_.OnAcknowledged(absl::Nanoseconds(due_ns))
                   : tally_.OnFailure(put.status());
        });
    if (!accepted.ok()) tally_.OnFailure(accepted);
  }
  if (tally_.has_failed()) producer.Abandon();
}

void BenchWriters::PutSingleRecords() {
  v1::PutRecordRequest request;
  request.set_stream_name(stream_);
  while (const std::optional<Turn> turn = NextTurn()) {
    request.set_partition_key(tally_.KeyFor(turn->due));
    const absl::string_view data = samples_[turn->number];
    request.set_data(data.data(), data.size());
    const absl::Status put = client_.PutRecord(request).status();
    put.ok() ? tally_.OnAcknowledged(turn->due) : tally_.OnFailure(put);
  }
}

}  // namespace trireme::cli
