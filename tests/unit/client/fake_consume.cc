// FakeTrireme's Consume call. Its one worker has all shards.
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "client/internal/format/aggregation.h"
#include "proto/common/filters/event_filter.h"
#include "tests/unit/client/fake_answers.h"
#include "tests/unit/client/fake_blocks.h"
#include "tests/unit/client/fake_trireme.h"
#include "trireme/v1/consume.grpc.pb.h"

namespace trireme::testing {
namespace {

v1::ShardPosition CheckpointOfText(const std::string& text) {
  v1::ShardPosition at;
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, '/');
  uint64_t sub_sequence = 0;
  if (absl::StartsWith(text, "end")) at.set_kind(v1::ShardPosition::SHARD_END);
  if (!absl::SimpleAtoi(parts.second, &sub_sequence)) return at;
  at.set_kind(v1::ShardPosition::SEQUENCE_NUMBER);
  at.set_sequence_number(parts.first);
  at.set_sub_sequence_number(sub_sequence);
  return at;
}

}  // namespace

// All of it is guarded by the fake's lock.
class FakeTrireme::ConsumeCall {
 public:
  ConsumeCall(FakeTrireme* fake, const v1::ConsumeRequest& first)
      : fake_(*fake), open_(first.open()) {}

  grpc::Status Open() {
    if (grpc::Status s = fake_.Enter("Consume"); !s.ok()) return s;
    fake_.subscribed_by_ = open_.consumer_arn();
    fake_.consume_open_ = open_;
    const Stream* const stream = fake_.Find(open_.stream_name());
    if (stream == nullptr) return NotFound("Stream " + open_.stream_name());
    v1::ConsumeOpened& opened = *Tell().mutable_opened();
    opened.set_progress_interval_ms(20);
    opened.mutable_state()->mutable_worker()->set_worker_number(1);
    *opened.mutable_settings() = open_.settings();
    if (!open_.group_name().empty() && !open_.state().has_worker()) {
      Group& joined = fake_.groups_[{open_.stream_name(), open_.group_name()}];
      joined.stream = open_.stream_name();
    }
    for (const Shard& shard : stream->shards) {
      next_[shard.description.shard_id()] =
          fake_.Position(shard, open_.settings().starting_position());
    }
    for (const v1::ShardProgress& held : open_.shards())
      Hold(held.shard_id(), held.position());
    return grpc::Status::OK;
  }

  // Returns false when the call is over.
  bool Step(grpc::Status* status) {
    if (fake_.silent_) return true;
    *status = fake_.Enter("ConsumeStep");
    const Stream* const stream = fake_.Find(open_.stream_name());
    if (stream == nullptr ||
        (!open_.group_name().empty() && group() == nullptr))
      *status = NotFound("The stream or the group");
    for (; status->ok() && !inbox.empty(); inbox.pop_front()) {
      *status = OnProgress(inbox.front());
      if (inbox.front().progress().leave()) return false;
    }
    if (!status->ok()) return false;
    for (const std::string& id : std::exchange(fake_.taken_shards_, {}))
      Lose(id, "taken");
    bool is_done = true;
    for (const Shard& shard : stream->shards) is_done &= Serve(shard);
    if (is_done && probe_ != 0) Tell().set_caught_up(std::exchange(probe_, 0));
    const bool ends = open_.until_end() || HasEnded(open_.shard_id());
    if (is_done && ends && !std::exchange(has_ended_, true))
      Tell().set_end(true);
    return true;
  }

  std::deque<v1::ConsumeRequest> inbox;
  std::vector<v1::ConsumeResponse> outbox;

 private:
  struct Held {
    std::string sent;
    std::string processed;
    bool awaits_start = false;
  };

  v1::ConsumeResponse& Tell() { return outbox.emplace_back(); }
  Group* group() {
    const auto found =
        fake_.groups_.find({open_.stream_name(), open_.group_name()});
    return found == fake_.groups_.end() ? nullptr : &found->second;
  }
  v1::ShardPosition& CheckpointOf(const std::string& id) {
    return group() == nullptr ? places_[id] : group()->checkpoints[id];
  }
  bool HasEnded(const std::string& id) {
    return CheckpointOf(id).kind() == v1::ShardPosition::SHARD_END;
  }

  // As a node does, it sends the record of the position again.
  void Hold(const std::string& id, const std::string& position) {
    held_[id] = {position, position};
    if (position.empty()) return;
    v1::StartingPosition from;
    from.set_type(v1::AT_SEQUENCE_NUMBER);
    from.set_sequence_number(position.substr(0, position.find('/')));
    next_[id] = fake_.Position(*fake_.FindShard(open_.stream_name(), id), from);
  }
  void Lose(const std::string& id, const std::string& reason) {
    held_.erase(id);
    next_[id] = 0;
    v1::ShardLost& lost = *Tell().mutable_lost();
    lost.set_shard_id(id);
    lost.set_reason(reason);
  }

  grpc::Status OnProgress(const v1::ConsumeRequest& request) {
    const v1::ConsumeProgress& progress = request.progress();
    if (progress.commit()) {
      if (grpc::Status s = fake_.Enter("Checkpoint"); !s.ok()) return s;
    }
    is_draining_ |= progress.draining();
    for (const v1::ShardProgress& report : progress.shards()) {
      const std::string& id = report.shard_id();
      if (!held_.contains(id) || report.lease_counter() == 0) continue;
      if (held_[id].awaits_start) Hold(id, report.position());
      held_[id].processed = report.position();
      const v1::ShardPosition at = CheckpointOfText(
          open_.manual_checkpoints()
              ? std::min(report.checkpoint(), report.position())
              : report.position());
      if (at.kind() != v1::ShardPosition::KIND_UNSPECIFIED)
        CheckpointOf(id) = at;
      fake_.outputs_.insert(fake_.outputs_.end(), report.outputs().begin(),
                            report.outputs().end());
      if ((report.release() && group() != nullptr) || HasEnded(id))
        Lose(id, "");
    }
    if (progress.check_caught_up()) probe_ = progress.number();
    v1::ConsumeConfirmed& confirmed = *Tell().mutable_confirmed();
    confirmed.set_committed(progress.number());
    confirmed.set_valid_until_ms(request.clock_ms() + 60'000);
    return progress.leave() ? fake_.Enter("LeaveConsumerGroup")
                            : grpc::Status::OK;
  }

  // Returns whether the shard has nothing that is left to process.
  bool Serve(const Shard& shard) {
    const std::string& id = shard.description.shard_id();
    const bool reads_one = !open_.shard_id().empty();
    if (HasEnded(id) || is_draining_ || (reads_one && id != open_.shard_id()))
      return true;
    const std::string& parent = shard.description.parent_shard_id();
    if (!reads_one && !parent.empty() && !HasEnded(parent)) return false;
    if (!held_.contains(id)) Assign(shard);
    Held& held = held_[id];
    if (held.awaits_start) return false;
    if (next_[id] < shard.records.size() ||
        (shard.closed && held.sent != "end"))
      held.sent = SendBatch(shard);
    return held.processed >= held.sent;
  }

  void Assign(const Shard& shard) {
    const std::string& id = shard.description.shard_id();
    const v1::ShardPosition& at = CheckpointOf(id);
    v1::ShardAssigned& assigned = *Tell().mutable_assigned();
    assigned.set_shard_id(id);
    assigned.set_lease_counter(1);
    if (!at.sequence_number().empty()) {
      assigned.set_position(absl::StrFormat("%s/%07d", at.sequence_number(),
                                            at.sub_sequence_number()));
    }
    if (fake_.Find(open_.stream_name())->distribution != v1::AUTO)
      *assigned.mutable_hash_key_range() = shard.description.hash_key_range();
    Hold(id, assigned.position());
    held_[id].awaits_start = open_.chooses_positions();
  }

  std::string SendBatch(const Shard& shard) {
    v1::ConsumeBatch& batch = *Tell().mutable_batch();
    batch.set_shard_id(shard.description.shard_id());
    batch.set_number(++batches_);
    size_t& next = next_[batch.shard_id()];
    const size_t end =
        std::min(shard.records.size(),
                 next + static_cast<size_t>(fake_.records_per_page_));
    google::protobuf::RepeatedPtrField<v1::Record> records;
    fake_.CopyRecords(shard, std::exchange(next, end), end, &records);
    const auto& patterns = open_.filter().patterns();
    const EventFilter filter =
        EventFilter::Parse(std::vector(patterns.begin(), patterns.end()))
            .value();
    for (const v1::Record& record : records) {
      if (!filter.Matches({record.partition_key(), "", 0, {}, record.data()})) {
        batch.set_filtered_count(batch.filtered_count() + 1);
      } else if (open_.accepts_blocks()) {
        *batch.add_blocks() = BlockOfRecord(record);
      } else {
        v1::UnpackedRecord& unpacked = *batch.add_user_records();
        unpacked.set_sequence_number(record.sequence_number());
        unpacked.set_data(record.data());
      }
    }
    if (fake_.fault_ == Fault::kCorruptBlock && !batch.blocks().empty())
      batch.mutable_blocks()->rbegin()->set_record_count(2);
    batch.set_position(
        shard.closed && end == shard.records.size()
            ? "end"
            : absl::StrCat(shard.records[end - 1].sequence_number(), "/",
                           client::kWholeRecord));
    return batch.position();
  }

  FakeTrireme& fake_;
  const v1::ConsumeOpen open_;
  std::map<std::string, size_t> next_;
  std::map<std::string, Held> held_;
  std::map<std::string, v1::ShardPosition> places_;  // Without a group.
  uint64_t batches_ = 0;
  uint64_t probe_ = 0;
  bool is_draining_ = false;
  bool has_ended_ = false;
};

class FakeTrireme::ConsumersService : public v1::Consumers::Service {
 public:
  explicit ConsumersService(FakeTrireme* fake) : fake_(*fake) {}

  grpc::Status Consume(
      grpc::ServerContext* /*context*/,
      grpc::ServerReaderWriter<v1::ConsumeResponse, v1::ConsumeRequest>* stream)
      override {
    v1::ConsumeRequest request;
    if (!stream->Read(&request)) return grpc::Status::CANCELLED;
    ConsumeCall call(&fake_, request);
    absl::ReleasableMutexLock opening(&fake_.mu_);
    grpc::Status status = call.Open();
    opening.Release();
    // It reads and writes in turns, because the client reports regularly.
    for (bool goes_on = status.ok(); goes_on;) {
      std::vector<v1::ConsumeResponse> responses;
      {
        const absl::MutexLock lock(&fake_.mu_);
        goes_on = call.Step(&status);
        responses = std::exchange(call.outbox, {});
      }
      for (const v1::ConsumeResponse& response : responses)
        stream->Write(response);
      if (goes_on && !stream->Read(&call.inbox.emplace_back()))
        return grpc::Status::CANCELLED;
    }
    return status;
  }

 private:
  FakeTrireme& fake_;
};

std::unique_ptr<grpc::Service> FakeTrireme::MakeConsumers() {
  return std::make_unique<ConsumersService>(this);
}

}  // namespace trireme::testing
