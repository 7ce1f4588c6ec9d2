#include "server/streams/writing/reused_numbers.h"

#include <algorithm>
#include <bit>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kComparedBytesMax = 1U << 20;  // In one read.
// A producer that only wants a report is not kept waiting for a leader.
constexpr absl::Duration kReportWaitMax = absl::Seconds(1);

absl::Status NotCompared(const absl::Status& why) {
  return MakeError(
      ErrorReason::kOutcomeUnknown,
      absl::StrCat("a record with this number is stored, but it cannot be read "
                   "for comparison now; retry: ",
                   why.message()));
}

}  // namespace

// The shards of one put are compared concurrently, each with its own results.
struct ReusedNumbers::Comparison {
  Put put;
  std::atomic<size_t> shards_left = 0;
  std::atomic<uint64_t>* failures = nullptr;

  void End(const Duplicates& duplicates, const absl::Status& status) {
    if (!status.ok() && put.producer.keeps_first_copy &&
        std::has_single_bit(++*failures)) {
      LogWarning(absl::StrCat("cannot check whether producer '",
                              put.producer.id, "' reuses numbers in stream '",
                              put.stream->name, "': ", status.message()));
    }
    for (const size_t place : duplicates) {
      PutResult& result = put.results[place];
      if (!status.ok() && !put.producer.keeps_first_copy)
        result.status.Update(NotCompared(status));
    }
    if (--shards_left == 0) put.done();
  }
};

void ReusedNumbers::Check(Put put, absl::Duration timeout) {
  std::map<ShardIndex, Duplicates> by_shard;
  for (size_t i = 0; i < put.results.size(); ++i) {
    const PutResult& result = put.results[i];
    if (result.status.ok() && result.duplicate)
      by_shard[result.sequence_number.shard].push_back(i);
  }
  if (by_shard.empty()) return put.done();
  if (put.producer.keeps_first_copy)
    timeout = std::min(timeout, kReportWaitMax);
  const auto all =
      std::make_shared<Comparison>(std::move(put), by_shard.size(), &failures_);
  const auto counter_at = [&all](size_t place) {
    return all->put.results[place].sequence_number.counter;
  };
  for (auto& [shard, duplicates] : by_shard) {
    std::ranges::sort(duplicates, {}, counter_at);
    fresh_shards_->Find(
        all->put.stream, shard, counter_at(duplicates.front()), timeout,
        [this, all, duplicates](const absl::StatusOr<StreamPtr>& fresh) {
          if (!fresh.ok()) return all->End(duplicates, fresh.status());
          WorkPool::Job job = [this, all, duplicates, stream = *fresh] {
            all->End(duplicates, Compare(all->put, *stream, duplicates));
          };
          if (!pool_->TrySchedule(job))
            all->End(duplicates, absl::UnavailableError("the node is busy"));
        });
  }
}

absl::Status ReusedNumbers::Compare(const Put& put, const Stream& stream,
                                    const Duplicates& duplicates) {
  const auto number_at = [&](size_t index) -> const SequenceNumber& {
    return put.results[duplicates[index]].sequence_number;
  };
  const Shard* const shard = stream.FindShard(number_at(0).shard);
  size_t next = 0;
  while (shard != nullptr && next < duplicates.size()) {
    const auto left = static_cast<uint32_t>(duplicates.size() - next);
    ASSIGN_OR_RETURN(const ShardRead read,
                     reader_->Read(stream, *shard, number_at(next).counter,
                                   {left, kComparedBytesMax}));
    if (read.outcome == ReadOutcome::kNotHereYet)
      return NotHereYet(stream, *shard);
    if (read.run.record_count == 0) break;
    for (const EncodedSpan& span : read.run.spans) {
      for (absl::string_view rest = span.bytes; !rest.empty();) {
        const EncodedRecord stored = TakeRecord(&rest);
        ASSIGN_OR_RETURN(const SequenceNumber number,
                         SequenceNumber::Parse(stored.sequence_number));
        for (; next < duplicates.size() &&
               number_at(next).counter <= number.counter;
             ++next) {
          const PutEntry& entry = put.records[duplicates[next]];
          const bool differs = entry.partition_key != stored.partition_key ||
                               entry.data != stored.data;
          if (number_at(next).counter < number.counter) {
            ReportExpired(put, duplicates[next]);
          } else if (differs) {
            Report(put, duplicates[next], "a different record");
          }
        }
      }
    }
  }
  for (; next < duplicates.size(); ++next) ReportExpired(put, duplicates[next]);
  return absl::OkStatus();
}

// Within an epoch, a number is one record. An error would make the producer put
// a record again that readers have had.
void ReusedNumbers::ReportExpired(const Put& put, size_t place) {
  if (put.results[place].is_of_same_epoch) return;
  // Below this level, shards do not record which epoch wrote a number.
  if (put.producer.epoch <= 1 &&
      reader_->logs().catalog().format_level() < kProducerArchiveFormatLevel)
    return;
  Report(put, place, "an expired or trimmed record, which may be different");
}

void ReusedNumbers::Report(const Put& put, size_t place,
                           absl::string_view stored) {
  PutResult& result = put.results[place];
  result.content_differs = true;
  traffic_->AddPut({put.stream->id, result.sequence_number.shard},
                   {.reused_numbers = 1});
  const auto message = [&] {
    return absl::StrCat(
        "record number ", put.records[place].number, " of producer '",
        put.producer.id, "' was not written to stream '", put.stream->name,
        "', where that number names ", stored,
        "; continue the numbers of the previous epoch, use a new producer ID, "
        "or set keep_first_copy");
  };
  // The log gets the 1st, 2nd, 4th, 8th... of these.
  if (std::has_single_bit(++count_)) LogWarning(message());
  if (!put.producer.keeps_first_copy)
    result.status = MakeError(ErrorReason::kReusedProducerNumber, message());
}

}  // namespace trireme
