// A client that sends anything on a Consume call. The call ends exactly once,
// with an error that is not an internal one, and frees the node's memory.
#include <cstdint>
#include <string>

#include "proto/common/check.h"
#include "server/grpc/messages/grpc_status.h"
#include "server/streams/leader/lease_assigner.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/input_message.h"
#include "tests/unit/server/streams/consuming/test_call.h"

namespace trireme::consume_fuzz {
namespace {

// Gives one field a value of the input's choice.
template <typename Message>
void Disturb(Input& input, Message* message) {
  Message any;
  TakeMessage(input, &any);
  const auto& type = *Message::descriptor();
  const auto field = input.Below(static_cast<uint64_t>(type.field_count()));
  Message::GetReflection()->SwapFields(message, &any,
                                       {type.field(static_cast<int>(field))});
}

// Takes a few bytes, so that the rest is left for other choices.
template <typename Message>
void MaybeDisturb(Input& input, Message* message) {
  while (!input.Mostly(3)) {
    const std::string bytes = input.Bytes(48);
    Input part(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
    Disturb(part, message);
  }
}

v1::ConsumeOpen AnyOpen(Input& input) {
  v1::ConsumeOpen open;
  open.set_stream_name("s");
  open.mutable_settings()->mutable_starting_position()->set_type(
      v1::TRIM_HORIZON);
  if (input.Mostly(4)) {
    open.set_group_name("g");
    open.set_worker_id("w");
    open.set_dead_letter_stream_name("dead");
    if (input.Mostly(2)) open.set_output_stream_name("s");
  }
  MaybeDisturb(input, &open);
  return open;
}

v1::ConsumeProgress AnyProgress(Input& input, const TestCall& call) {
  v1::ConsumeProgress progress;
  if (!call.assigned.empty() && !call.records.empty()) {
    const std::string& number =
        call.records[input.Below(call.records.size())].sequence_number();
    v1::ShardProgress& report = *progress.add_shards() =
        input.Mostly(4) ? call.At(number + "/0000000") : call.AtLastBatch();
    for (uint64_t i = input.Below(3); i > 0; --i) {
      v1::Output& output = *report.add_outputs();
      output.set_sequence_number(number);
      output.set_partition_key("k");
      output.set_error("it is malformed");
      MaybeDisturb(input, &output);
    }
    MaybeDisturb(input, &report);
  }
  MaybeDisturb(input, &progress);
  return progress;
}

void RunCall(Input& input, TestNode& node) {
  TestCall call(&node, AnyOpen(input));
  for (int i = 0; i < 12 && !call.status.has_value(); ++i) {
    node.Advance(absl::Milliseconds(200));
    call.Send(AnyProgress(input, call));
  }
  const grpc::StatusCode code =
      ToGrpcStatus(call.status.value_or(absl::OkStatus()), RequestId::Random())
          .error_code();
  CHECK(code != grpc::StatusCode::INTERNAL && code != grpc::StatusCode::UNKNOWN,
        call.status->ToString());
}

void Run(Input input) {
  TestNode node;
  LeaseAssigner assigner(&node.replica.state().leases(), &node.replicas,
                         &node.timers, &node.clock);
  assigner.Start();
  node.FinishUpgrade();
  node.CreateActive("s", 1);
  node.CreateActive("dead", 1);
  for (int i = 0; i < 4; ++i) CHECK(node.Put("s", "k", "data").ok());
  if (!input.Mostly(3)) {
    CHECK(node.Split("s", "shardId-000000000000", "1000").ok());
    node.lifecycle.RunOnce();
  }
  for (int i = 0; i < 8 && !input.empty(); ++i) RunCall(input, node);
  node.Advance(absl::Seconds(10));
  CHECK(node.broker.open_subscriptions().count() == 0);
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("consume_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::consume_fuzz
