// OutputRound is the outputs that a Consume call plans in one checkpoint and
// then writes (docs/internals/decisions/0027). Each shard has at most one put
// for each stream in it, so the puts need no order among each other.
//
// Owned by LeaseCommits, and used by the call's strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_OUTPUT_ROUND_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_OUTPUT_ROUND_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "server/streams/consuming/consume_scope.h"

namespace trireme {

// A producer, and the numbers that it may still send.
struct OutputWriter {
  std::string stream_name;
  std::string producer_id;
  uint64_t oldest_number = 0;

  friend auto operator<=>(const OutputWriter&, const OutputWriter&) = default;
};

// The call's own producer.
struct OutputNumbers {
  std::string producer_id;
  std::map<std::string, uint64_t, std::less<>> used;  // By stream name.
};

class OutputRound {
 public:
  // `numbers` must outlive it.
  explicit OutputRound(OutputNumbers* numbers)
      : numbers_(numbers), used_before_(numbers->used) {}

  bool empty() const { return count_ == 0; }
  bool HasRoomFor(const v1::Output& output) const;

  // For an output that no plan has yet.
  OutputWriter OwnWriter(const std::string& stream_name);
  uint64_t& used_numbers(const std::string& stream_name) {
    return numbers_->used[stream_name];
  }

  struct Put {
    std::vector<PutEntry> entries;
    std::vector<ShardIndex> shards;  // The input shard of each entry.
  };
  Put* PutOf(const OutputWriter& writer) { return &puts_[writer]; }
  // `headers` are encoded. The round keeps `owner`, which has the output.
  void Add(Put* put, ShardIndex shard, const v1::Output& output,
           uint64_t number, std::string headers,
           const std::shared_ptr<const void>& owner);
  // The shard's plan was not stored, so its outputs must not be written.
  void Remove(ShardIndex shard);

  // Ends once all are written. It retries for a few seconds.
  Task<absl::Status> Write(ConsumeScope* scope);

 private:
  OutputNumbers* const numbers_;
  std::map<std::string, uint64_t, std::less<>> used_before_;
  std::map<OutputWriter, Put> puts_;
  std::deque<std::string> headers_;
  std::vector<std::shared_ptr<const void>> owners_;
  size_t count_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_OUTPUT_ROUND_H_
