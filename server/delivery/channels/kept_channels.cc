#include "server/delivery/channels/kept_channels.h"

#include "absl/container/flat_hash_map.h"
#include "absl/hash/hash.h"
#include "absl/time/time.h"
#include "server/streams/tables/stored_row.h"

namespace trireme {
namespace {

constexpr absl::Duration kListPeriod = absl::Seconds(1);
constexpr int kStepThreads = 4;
// An idle channel takes a step this often, for what only time changes.
constexpr uint64_t kIdleStepSeconds = 60;

}  // namespace

void KeptChannels::Start() {
  steps_.emplace("channel", kStepThreads, /*queue_max=*/0);
  loop_.Start("channels", [this] { Loop(); });
}

void KeptChannels::Stop() {
  stopped_.Set();
  loop_.Join();
}

std::map<std::string, DeliveryCounts> KeptChannels::CountsById() const {
  const absl::MutexLock lock(&mu_);
  std::map<std::string, DeliveryCounts> counts;
  for (const auto& [id, runner] : runners_) counts[id] = runner->counts();
  return counts;
}

std::shared_ptr<const LogLoads> KeptChannels::loads() const {
  const absl::MutexLock lock(&mu_);
  return loads_;
}

void KeptChannels::Loop() {
  for (uint64_t second = 0; !stopped_.WaitFor(kListPeriod); ++second) {
    UpdateRunners();
    WakeRunners(second);
    parts_.memory->EvictStalled();
  }
  {
    const absl::MutexLock lock(&mu_);
    runners_.clear();
  }
  for (const auto& [id, kept] : kept_) ending_.push_back(kept.runner);
  kept_.clear();
  for (const auto& runner : ending_) runner->Cancel();
  if (steps_.has_value()) steps_->Stop();
  for (const auto& runner : ending_) runner->Join();
  ending_.clear();
}

// Only the rows that have changed are parsed.
void KeptChannels::UpdateRunners() {
  std::erase_if(ending_,
                [](const auto& runner) { return !runner->is_running(); });
  std::map<std::string, Kept> before = std::exchange(kept_, {});
  bool has_changed = false;
  for (const FoundItem& row :
       parts_.channels->ItemsBelow(kChannelKind.resource)) {
    Channel channel{row.key.substr(kChannelKind.resource.size()), {}};
    auto known = before.find(channel.id);
    if (known == before.end() || known->second.version != row.item.version) {
      ParseStoredRow(*row.item.bytes, &channel.row).IgnoreError();
      const StreamId stream(channel.row.stream_id());
      // A restored channel has its old ID, but another stream.
      if (known == before.end() || known->second.stream != stream) {
        kept_[channel.id] = {
            std::make_shared<ChannelRunner>(&parts_, &steps_.value(), channel,
                                            [this] { return loads(); }),
            stream, row.item.version};
        has_changed = true;
        continue;
      }
      known->second.version = row.item.version;
      known->second.mark = {};
    }
    kept_.insert(kept_.end(), before.extract(known));
  }
  if (!has_changed && before.empty()) return;
  for (const auto& [id, gone] : before) {
    gone.runner->Cancel();
    ending_.push_back(gone.runner);
  }
  const absl::MutexLock lock(&mu_);
  runners_.clear();
  for (const auto& [id, kept] : kept_) runners_.emplace(id, kept.runner);
}

void KeptChannels::WakeRunners(uint64_t second) {
  if (kept_.empty()) return;
  auto current = std::make_shared<LogLoads>();
  if (parts_.written != nullptr)
    *current =
        parts_.written->Loads(absl::ToUnixMillis(parts_.clock->WallNow()));
  {
    const absl::MutexLock lock(&mu_);
    loads_ = std::move(current);
  }
  absl::flat_hash_map<StreamId, StreamMark> marks;
  uint64_t turn = second;
  for (auto& [id, kept] : kept_) {
    const auto [mark, is_new] = marks.try_emplace(kept.stream);
    if (is_new) mark->second = MarkOf(kept.stream);
    const bool is_its_turn = turn++ % kIdleStepSeconds == 0;
    if (kept.runner->is_idle() && kept.mark == mark->second && !is_its_turn)
      continue;
    kept.mark = mark->second;
    kept.runner->Wake();
  }
}

KeptChannels::StreamMark KeptChannels::MarkOf(StreamId id) const {
  StreamMark mark{parts_.catalog->Find(id),
                  absl::HashOf(parts_.Leads(kMetaGroup))};
  if (mark.stream == nullptr) return mark;
  for (const Shard& shard : mark.stream->shards) {
    if (!parts_.Leads(shard.NewestExtent().group)) continue;
    mark.hash = absl::HashOf(mark.hash, shard.index,
                             parts_.reader->StateOf(*mark.stream, shard).next);
  }
  return mark;
}

}  // namespace trireme
