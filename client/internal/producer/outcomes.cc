#include "client/internal/producer/outcomes.h"

#include "client/error.h"

namespace trireme::client {

void Outcomes::Add(Member& member, absl::StatusOr<PutOutcome> outcome) {
  if (outcome.ok()) {
    CountPut(member);
  } else {
    ++counts_.user_records_failed;
  }
  member.is_told = true;
  Told& told = told_.emplace_back(Told{{}, std::move(outcome), member.thread});
  told.callbacks.push_back(std::move(member.done));
}

void Outcomes::AddWritten(std::span<Member> members, PutOutcome first) {
  Told& told = told_.emplace_back(Told{{}, std::move(first)});
  told.callbacks.reserve(members.size());
  for (Member& member : members) {
    if (std::exchange(member.is_told, true)) {
      told.callbacks.emplace_back();
      continue;
    }
    CountPut(member);
    told.callbacks.push_back(std::move(member.done));
  }
}

void Outcomes::Told::Call() && {
  for (PutCallback& done : callbacks) {
    if (done) done(outcome);
    if (outcome.ok()) ++outcome->sub_sequence_number;
  }
}

void Outcomes::AddError(const absl::Status& error) {
  std::string code = Reason(error);
  if (code.empty()) code = absl::StatusCodeToString(error.code());
  ++counts_.errors_by_code[code];
}

void Outcomes::Tell(NumberWindow& numbers, ByteBudget& budget,
                    ProducerCounters& counters, FailureLedger& failures) {
  Report(counters);
  for (const Told& told : told_) {
    if (told.outcome.ok()) continue;
    failures.Add(told.thread, told.outcome.status());
    if (!told.callbacks.front()) failures.AddUnseen(told.outcome.status());
  }
  for (Told& told : std::exchange(told_, {})) std::move(told).Call();
  if (!numbers_.empty()) numbers.Settle(std::exchange(numbers_, {}));
  if (records_ != ByteBudget::Counts()) budget.Release(bytes_, records_);
  bytes_ = 0;
  records_ = {};
}

}  // namespace trireme::client
