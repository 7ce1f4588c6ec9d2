#include "server/streams/reading/subscriptions.h"

namespace trireme {

absl::StatusOr<std::shared_ptr<Subscription>> Subscriptions::Add(
    SubscriptionSink* sink) {
  return all_.Add(std::make_shared<Subscription>(context_, sink));
}

void Subscriptions::Stop() { all_.Stop(); }

void Subscriptions::Recheck() {
  all_.ForEach([](Subscription& subscription) { subscription.Recheck(); });
}

size_t Subscriptions::count() const { return all_.count(); }

}  // namespace trireme
