#include "server/streams/writing/reused_numbers.h"

#include <algorithm>
#include <bit>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/when_all.h"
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

Task<> ReusedNumbers::Check(const Put& put, RequestContext context) {
  std::map<ShardIndex, Duplicates> by_shard;
  for (size_t i = 0; i < put.results.size(); ++i) {
    const PutResult& result = put.results[i];
    if (result.status.ok() && result.duplicate)
      by_shard[result.sequence_number.shard].push_back(i);
  }
  if (by_shard.empty()) co_return;
  if (put.producer.keeps_first_copy) context = context.Within(kReportWaitMax);
  // The shards are compared concurrently, each with its own results.
  std::vector<Task<>> shards;
  for (auto& [shard, duplicates] : by_shard) {
    std::ranges::sort(duplicates, {}, [&](size_t place) {
      return put.results[place].sequence_number.counter;
    });
    shards.push_back(CheckShard(put, duplicates, context));
  }
  co_await WhenAll(std::move(shards));
}

Task<> ReusedNumbers::CheckShard(const Put& put, const Duplicates& duplicates,
                                 RequestContext context) {
  const absl::Status status = co_await CompareFresh(put, duplicates, context);
  if (status.ok()) co_return;
  if (!put.producer.keeps_first_copy) {
    for (const size_t place : duplicates)
      put.results[place].status.Update(NotCompared(status));
  } else if (std::has_single_bit(++failures_)) {
    LogWarning(absl::StrCat("cannot check whether producer '", put.producer.id,
                            "' reuses numbers in stream '", put.stream->name,
                            "': ", status.message()));
  }
}

Task<absl::Status> ReusedNumbers::CompareFresh(const Put& put,
                                               const Duplicates& duplicates,
                                               RequestContext context) {
  const SequenceNumber& first = put.results[duplicates.front()].sequence_number;
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.fresh_shards->Find(
                          put.stream, first.shard, first.counter, context));
  const bool has_entered = co_await parts_.pool->TryEnter();
  if (!has_entered) co_return absl::UnavailableError("the node is busy");
  co_return Compare(put, *stream, duplicates);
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
    ASSIGN_OR_RETURN(
        const ShardRead read,
        parts_.reader->Read(stream, *shard, number_at(next).counter,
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
      parts_.reader->logs().catalog().format_level() <
          kProducerArchiveFormatLevel)
    return;
  Report(put, place, "an expired or trimmed record, which may be different");
}

void ReusedNumbers::Report(const Put& put, size_t place,
                           absl::string_view stored) {
  PutResult& result = put.results[place];
  result.content_differs = true;
  parts_.traffic->AddPut({put.stream->id, result.sequence_number.shard},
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
