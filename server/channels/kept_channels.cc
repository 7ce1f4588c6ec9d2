#include "server/channels/kept_channels.h"

#include "absl/time/time.h"

namespace trireme {
namespace {

constexpr absl::Duration kListPeriod = absl::Seconds(1);

}  // namespace

void KeptChannels::Start() {
  loop_.Start("channels", [this] { Loop(); });
}

void KeptChannels::Stop() {
  stopped_.Set();
  loop_.Join();
}

std::map<std::string, DeliveryCounts> KeptChannels::CountsById() const {
  const absl::MutexLock lock(&mu_);
  std::map<std::string, DeliveryCounts> counts;
  for (const auto& [key, runner] : runners_)
    counts[key.first] = runner->counts();
  return counts;
}

std::shared_ptr<const LogLoads> KeptChannels::loads() const {
  const absl::MutexLock lock(&mu_);
  return loads_;
}

void KeptChannels::Loop() {
  while (!stopped_.WaitFor(kListPeriod)) Step();
  {
    const absl::MutexLock lock(&mu_);
    for (auto& [key, runner] : runners_) ending_.push_back(std::move(runner));
    runners_.clear();
  }
  for (const std::unique_ptr<ChannelRunner>& runner : ending_) runner->Cancel();
  ending_.clear();
}

void KeptChannels::Step() {
  std::erase_if(ending_,
                [](const auto& runner) { return !runner->is_running(); });
  std::map<RunnerKey, Channel> channels;
  for (const Channel& channel : parts_.channels->List())
    channels.emplace(RunnerKey(channel.id, channel.row.stream_id()), channel);
  auto current = std::make_shared<LogLoads>();
  if (parts_.written != nullptr && !channels.empty())
    *current =
        parts_.written->Loads(absl::ToUnixMillis(parts_.clock->WallNow()));
  {
    const absl::MutexLock lock(&mu_);
    loads_ = std::move(current);
    for (auto at = runners_.begin(); at != runners_.end();) {
      if (channels.erase(at->first) > 0) {
        ++at;
        continue;
      }
      ending_.push_back(std::move(at->second));
      at = runners_.erase(at);
    }
  }
  for (const std::unique_ptr<ChannelRunner>& runner : ending_) runner->Cancel();
  for (const auto& [key, channel] : channels) {
    auto runner = std::make_unique<ChannelRunner>(&parts_, channel,
                                                  [this] { return loads(); });
    const absl::MutexLock lock(&mu_);
    runners_.emplace(key, std::move(runner));
  }
}

}  // namespace trireme
