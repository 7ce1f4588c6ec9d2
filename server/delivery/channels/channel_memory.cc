#include "server/delivery/channels/channel_memory.h"

#include <algorithm>
#include <utility>

namespace trireme {
namespace {

// Longer than any timeout of a destination or a program.
constexpr absl::Duration kPatienceMax = absl::Minutes(20);
// A channel that has stalled for longer is taken to hang, and not to be slow.
constexpr absl::Duration kProtectionMax = absl::Minutes(1);

}  // namespace

ChannelMemory::Ticket ChannelMemory::Request(std::function<void()> on_granted,
                                             uint64_t writer_bytes) const {
  Ticket ticket;
  MemoryBudget::Request request{.on_granted = std::move(on_granted)};
  {
    const absl::MutexLock lock(&mu_);
    ticket.needs = needs_;
    request.patience = patience_;
    if (patience_ <= kProtectionMax) request.protection = patience_;
  }
  ticket.needs.writer_bytes = std::max(ticket.needs.writer_bytes, writer_bytes);
  request.bytes = ticket.needs.ShareBytes();
  ticket.share =
      std::make_unique<MemoryBudget::Share>(budget_, std::move(request));
  return ticket;
}

absl::Status ChannelMemory::Run(
    Ticket ticket, DeliveryTools tools,
    absl::FunctionRef<absl::Status(const DeliveryTools&)> batch) {
  BatchMemory memory(ticket.share.get(), ticket.needs, ticket.may_restart);
  tools.memory = &memory;
  tools.stops = [&memory, stops = std::move(tools.stops)] {
    return stops() || memory.must_yield();
  };
  tools.report = [&memory,
                  report = std::move(tools.report)](absl::string_view problem) {
    memory.NoteFailure();
    report(problem);
  };
  absl::Status ended = batch(tools);
  const absl::MutexLock lock(&mu_);
  needs_ = memory.needs();
  if (IsWaitingForMemory(ended)) {
    needs_ = {std::max(needs_.record_bytes, ticket.needs.record_bytes),
              std::max(needs_.writer_bytes, ticket.needs.writer_bytes)};
  } else if (ended.ok()) {
    if (patience_ > kProtectionMax) patience_ = absl::ZeroDuration();
    patience_ = std::max(patience_ / 2, MemoryBudget::kPatienceMin);
  } else if (memory.must_yield()) {
    patience_ = std::min(4 * patience_, kPatienceMax);
    return absl::CancelledError(
        "the destination or a program did not respond while other work was "
        "waiting for memory, so the batch starts again");
  }
  return ended;
}

}  // namespace trireme
