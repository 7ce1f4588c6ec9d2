#include "server/streams/consuming/lease_outputs.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/records/sequence_step.h"
#include "proto/common/text/utf8.h"
#include "server/streams/consuming/position_text.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr size_t kInheritedOutputsMax = 1U << 20U;
// Half of what a pending state may have.
constexpr size_t kRelayPlanBytesMax = 32U << 10U;
constexpr size_t kDeadLetterErrorBytesMax = 1024;
constexpr absl::string_view kDeadLetterPrefix = "trireme-dead-letter-";

const std::string& StreamOfOutput(const v1::Output& output,
                                  const v1::ConsumeOpen& open) {
  return output.has_error() ? open.dead_letter_stream_name()
                            : open.output_stream_name();
}

absl::Status InvalidOutput(const v1::Output& output, absl::string_view why) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("cannot write an output of record ",
                                output.sequence_number(), ": ", why));
}

absl::StatusOr<std::string> HeadersOfOutput(const v1::Output& output,
                                            ShardIndex shard,
                                            const v1::ConsumeOpen& open) {
  if (!output.has_error()) return EncodeHeaders(output.headers());
  HeaderMessages headers;
  // The record may have been a dead letter before.
  for (const v1::RecordHeader& header : output.headers()) {
    if (!absl::StartsWith(header.name(), kDeadLetterPrefix))
      *headers.Add() = header;
  }
  const auto add = [&headers](absl::string_view name, std::string value) {
    v1::RecordHeader& header = *headers.Add();
    header.set_name(absl::StrCat(kDeadLetterPrefix, name));
    header.set_value(std::move(value));
  };
  add("stream", open.stream_name());
  add("group", open.group_name());
  add("shard", ShardIdToString(shard));
  add("sequence-number", output.sequence_number());
  add("sub-sequence-number", absl::StrCat(output.sub_sequence_number()));
  add("attempts", absl::StrCat(output.attempts()));
  add("error",
      std::string(Utf8Prefix(output.error(), kDeadLetterErrorBytesMax)));
  return EncodeHeaders(headers);
}

// Most inputs follow the previous one, and parsing a number takes much longer
// than comparing it.
class InputParser {
 public:
  InputParser(const Stream& stream, const Shard& shard, const Account& account)
      : stream_(stream), shard_(shard), account_(account) {}

  absl::StatusOr<LeasePosition> Parse(const v1::Output& output) {
    const std::string& number = output.sequence_number();
    if (!number_.empty() && number != number_) {
      IncrementSequenceNumber(&number_);
      ++position_.counter;
    }
    if (number_.empty() || number != number_) {
      ASSIGN_OR_RETURN(
          position_, ParseRecordPosition(number, 0, stream_, shard_, account_));
      number_ = IsFullSequenceNumber(number) ? number : "";
    }
    position_.sub_sequence =
        std::min(output.sub_sequence_number(), kWholeRecordSubSequence);
    return position_;
  }

 private:
  const Stream& stream_;
  const Shard& shard_;
  const Account& account_;
  std::string number_;
  LeasePosition position_;
};

}  // namespace

// The put of a round that takes this lease's outputs to one stream.
struct LeaseOutputs::Lane {
  OutputRound::Put* put = nullptr;
  const Planned* inherited = nullptr;
  // The rest is for new numbers.
  OutputWriter writer;
  uint64_t* used_numbers = nullptr;
  std::vector<OutputSource> sources;
};

absl::Status LeaseOutputs::Inherit(const v1::RelayPlan& plan) {
  size_t count = 0;
  for (const v1::PlannedOutputs& message : plan.outputs()) {
    ASSIGN_OR_RETURN(std::vector<OutputSource> sources,
                     DecodeOutputSources(message.sources()));
    count += sources.size();
    if (count > kInheritedOutputsMax) {
      return MakeError(ErrorReason::kLimitExceeded,
                       absl::StrCat("a relay's lease has over ",
                                    kInheritedOutputsMax, " pending outputs"));
    }
    planned_.push_back({message, sources.back(), std::move(sources)});
  }
  return absl::OkStatus();
}

absl::Status LeaseOutputs::Add(const Report& report, const Stream& stream,
                               const Shard& shard, const ConsumeScope& scope) {
  InputParser parser(stream, shard, scope.account());
  LeasePosition last;
  LeasePosition after = report.after;
  std::array<uint64_t, 2> counts = {};  // Of `last`, to each stream.
  for (const v1::Output& output : report.message->outputs()) {
    if (StreamOfOutput(output, scope.open()).empty())
      return InvalidOutput(output, "the call names no stream for it");
    ASSIGN_OR_RETURN(const LeasePosition input, parser.Parse(output));
    if (IsBefore(input, last) || IsBefore(report.through, input)) {
      return InvalidOutput(output,
                           "outputs must be in the order of their inputs, and "
                           "come with a position that covers those");
    }
    if (input != last) {
      after = std::max(after, std::exchange(last, input), IsBefore);
      counts = {};
    }
    const uint64_t index = counts[output.has_error() ? 1 : 0]++;
    if (!IsBefore(report.after, input)) continue;
    queue_.push_back(
        {&output, input, after, index, report.progress_number, report.owner});
  }
  return absl::OkStatus();
}

const LeaseOutputs::Planned* LeaseOutputs::FindInherited(
    const std::string& stream_name, const OutputSource& source,
    uint64_t* number) const {
  for (const Planned& planned : planned_) {
    const auto found = std::ranges::lower_bound(planned.sources, source);
    if (found == planned.sources.end() || *found != source ||
        planned.message.stream_name() != stream_name)
      continue;
    *number = planned.message.first_number() +
              static_cast<uint64_t>(found - planned.sources.begin());
    return &planned;
  }
  return nullptr;
}

absl::StatusOr<bool> LeaseOutputs::Plan(const Shard& shard,
                                        const ConsumeScope& scope,
                                        OutputRound* round) {
  std::array<Lane, 2> lanes;
  for (; in_round_ < queue_.size(); ++in_round_) {
    const Queued& queued = queue_[in_round_];
    const v1::Output& output = *queued.output;
    if (!round->HasRoomFor(output)) break;
    const std::string& stream_name = StreamOfOutput(output, scope.open());
    const OutputSource source{queued.input.counter, queued.input.sub_sequence,
                              queued.index};
    uint64_t number = 0;
    const Planned* const inherited =
        FindInherited(stream_name, source, &number);
    Lane& lane = lanes[output.has_error() ? 1 : 0];
    if (lane.put == nullptr) {
      lane.inherited = inherited;
      lane.writer =
          inherited == nullptr
              ? round->OwnWriter(stream_name)
              : OutputWriter{stream_name, inherited->message.producer_id(),
                             inherited->message.oldest_number()};
      lane.put = round->PutOf(lane.writer);
      lane.used_numbers = &round->used_numbers(stream_name);
    }
    // A second put could overtake the first.
    if (lane.inherited != inherited) break;
    absl::StatusOr<std::string> headers;
    headers = output.headers().empty() && !output.has_error()
                  ? std::string()
                  : HeadersOfOutput(output, shard.index, scope.open());
    if (!headers.ok()) return InvalidOutput(output, headers.status().message());
    if (inherited == nullptr) {
      number = ++*lane.used_numbers;
      lane.sources.push_back(source);
    }
    round->Add(lane.put, shard.index, output, number, *std::move(headers),
               queued.owner);
  }
  const size_t before = planned_.size();
  for (const Lane& lane : lanes) AddPlanned(lane, scope);
  return planned_.size() > before;
}

void LeaseOutputs::AddPlanned(const Lane& lane, const ConsumeScope& scope) {
  if (lane.sources.empty()) return;
  Planned& planned = planned_.emplace_back();
  planned.last = lane.sources.back();
  v1::PlannedOutputs& message = planned.message;
  message.set_stream_name(lane.writer.stream_name);
  message.set_producer_id(lane.writer.producer_id);
  message.set_oldest_number(lane.writer.oldest_number);
  message.set_first_number(*lane.used_numbers + 1 - lane.sources.size());
  message.set_planned_ms(absl::ToUnixMillis(scope.parts().clock->WallNow()));
  message.set_sources(EncodeOutputSources(lane.sources));
}

void LeaseOutputs::OnRoundWritten() {
  for (; in_round_ > 0; --in_round_) queue_.pop_front();
}

std::optional<LeaseOutputs::StoredPlan> LeaseOutputs::PlanAfter(
    const LeasePosition& checkpoint, const LeasePosition& written) {
  size_t bytes = 0;
  for (const Planned& planned : planned_)
    bytes += planned.message.ByteSizeLong();
  std::vector<Planned> kept;
  for (Planned& planned : planned_) {
    const LeasePosition last =
        PositionAfter(planned.last.counter, 0, planned.last.sub_sequence);
    if (HasPassed(bytes > kRelayPlanBytesMax ? written : checkpoint, last)) {
      bytes -= planned.message.ByteSizeLong();
    } else {
      kept.push_back(std::move(planned));
    }
  }
  planned_ = std::move(kept);
  if (planned_.empty()) return std::nullopt;
  v1::RelayPlan plan;
  Counter last = 0;
  for (const Planned& planned : planned_) {
    *plan.add_outputs() = planned.message;
    last = std::max(last, planned.last.counter);
  }
  LeasePosition through = CheckpointBefore(last + 1);
  through.sub_sequence = kWholeRecordSubSequence;
  return StoredPlan{through, EncodeRelayPlan(plan)};
}

}  // namespace trireme
