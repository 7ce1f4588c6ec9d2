// What a Producer and its lanes share. Each field is set at construction or has
// a lock of its own.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_SHARED_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_SHARED_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "client/internal/producer/byte_budget.h"
#include "client/internal/producer/failure_ledger.h"
#include "client/internal/producer/number_window.h"
#include "client/internal/producer/producer_counters.h"
#include "client/internal/producer/spare_packs.h"
#include "client/producer_options.h"

namespace trireme::client {

// The call that writes records, as errors name it.
inline constexpr char kPutStreamCall[] = "PutRecordsStream";

struct ProducerShared {
  // The options have an identity. `named`: it is the user's. `on_numbers` is
  // called when lanes can take numbers again.
  ProducerShared(ProducerOptions with, bool named,
                 std::function<void()> on_numbers)
      : options(std::move(with)),
        is_named(named),
        budget(options.unanswered_bytes_max, options.unanswered_records_max),
        numbers(std::max<uint64_t>(options.identity->first_number, 1),
                std::move(on_numbers)) {}

  bool is_numbered() const {
    return options.delivery == Delivery::kExactlyOnce;
  }
  bool is_ordered() const { return is_numbered() && options.ordered; }
  // Only an identity needs numbers in the order of Put. Otherwise a record gets
  // its number when it is first sent, so that the window of numbers does not
  // limit the backlog from which batches are made.
  bool numbers_at_put() const { return is_numbered() && is_named; }
  bool numbers_at_send() const { return is_numbered() && !is_named; }
  // Who has not asked for less gets all that a request with batches can have
  // (records.proto).
  size_t request_records_max() const {
    const auto asked = static_cast<size_t>(options.request_records_max);
    return asked == kRequestRecordsMax ? NumberWindow::kRunMax : asked;
  }

  const ProducerOptions options;
  const bool is_named;
  ByteBudget budget;
  NumberWindow numbers;
  ProducerCounters counters;
  SparePacks spare_packs;
  const std::shared_ptr<FailureLedger> failures =
      std::make_shared<FailureLedger>(options.stream_name);
  std::atomic<uint64_t> records_received = 0;
  // Who waits until records are settled: then what is buffered goes as soon as
  // its lane is idle.
  std::atomic<int> waiting = 0;
  // Records were written to other shards than they were sent for.
  std::atomic<bool> shards_changed = false;
  // A request had no clear outcome, so it may still arrive at any time.
  std::atomic<bool> has_lost_request = false;
};

// While it lives, somebody waits (ProducerShared::waiting).
class Waiting {
 public:
  explicit Waiting(ProducerShared& shared) : shared_(shared) {
    ++shared_.waiting;
  }
  ~Waiting() { --shared_.waiting; }
  Waiting(const Waiting&) = delete;
  Waiting& operator=(const Waiting&) = delete;

 private:
  ProducerShared& shared_;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_SHARED_H_
