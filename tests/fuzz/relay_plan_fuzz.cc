// Pending states that claim to be a relay's plan, which any worker can store.
// A plan is read back as it was written, and a corrupt one gives a typed error
// or another plan.
#include <google/protobuf/stubs/logging.h>

#include <cstdint>
#include <string>
#include <vector>

#include "proto/common/check.h"
#include "server/streams/consumers/relay_plan.h"
#include "server/streams/consuming/lease_outputs.h"
#include "storage/base/errors.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::relay_plan_fuzz {
namespace {

void Run(Input input) {
  const google::protobuf::LogSilencer silencer;
  const size_t corrupt_at = input.Below(1000);
  const std::string corruption = input.Bytes(input.Below(4));
  std::vector<OutputSource> sources(1 + input.Below(300));
  for (OutputSource& source : sources)
    source = {input.Number(), input.Number(), input.Number()};
  v1::RelayPlan written;
  written.add_outputs()->set_sources(EncodeOutputSources(sources));
  CHECK(DecodeOutputSources(written.outputs(0).sources()).value() == sources);

  std::string state = EncodeRelayPlan(written);
  state.replace(corrupt_at % state.size(), corruption.size(), corruption);
  const std::optional<v1::RelayPlan> plan = ParseRelayPlan(state);
  CHECK(plan.has_value() || !corruption.empty());
  if (!plan.has_value()) return;
  LeaseOutputs outputs;
  const absl::Status inherited = outputs.Inherit(*plan);
  if (!inherited.ok()) {
    CHECK(ReasonOf(inherited) == ErrorReason::kInvalidArgument);
  } else if (const auto kept = outputs.PlanAfter({}, {})) {
    CHECK(ParseRelayPlan(kept->state).value().outputs_size() ==
          plan->outputs_size());
  }
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("relay_plan_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::relay_plan_fuzz
