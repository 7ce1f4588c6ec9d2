#include "tests/sim/sim_host.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/log/log_frame.h"

namespace trireme::sim {

SimHost::SimHost(NodeId id, const SimWorld& world)
    : id_(id),
      world_(world),
      clock_(world.events, absl::Seconds(1000 * id.value())),
      disk_random_(world.random->Next()),
      disk_(std::make_unique<FaultDisk>(&disk_random_)) {}

GroupReport SimHost::ReportOf(GroupId group) {
  for (const KnownNode& known : loop()->KnownNodes()) {
    if (known.report.node != id_) continue;
    for (const GroupReport& report : known.report.groups) {
      if (report.group == group) return report;
    }
  }
  // Just started; it has not looked yet.
  GroupReport report;
  report.recovering = true;
  return report;
}

std::vector<std::string> SimHost::SegmentPaths() const {
  std::vector<std::string> paths;
  const auto names = disk_->ListDirectory(kLogDirectory);
  for (const std::string& name : *names) {
    if (absl::StartsWith(name, "segment-") && absl::EndsWith(name, ".log")) {
      paths.push_back(absl::StrCat(kLogDirectory, "/", name));
    }
  }
  return paths;
}

void SimHost::LoseNewestSegment() {
  CHECK(!up());
  const std::vector<std::string> paths = SegmentPaths();
  for (auto path = paths.rbegin(); path != paths.rend(); ++path) {
    const bool blank =
        disk_->Content(*path).find_first_not_of('\0') == std::string::npos;
    world_.trace->Add(absl::StrCat("lose ", *path), id_.value());
    CHECK(disk_->RemoveFile(*path).ok());
    if (!blank) return;
  }
}

void SimHost::FlipBitOfLastWrite() {
  CHECK(!up());
  const std::string path = SegmentPaths().back();
  const std::string content = disk_->Content(path);
  uint64_t number = 0;
  uint64_t last_begin = 0;
  std::optional<FrameHeader> frame;
  for (uint64_t at = 0, segment = 0; at < content.size();) {
    frame = DecodeFrameHeader(absl::string_view(content).substr(at));
    if (!frame || frame->offset != at) break;
    if (at == 0) segment = frame->segment;
    if (frame->segment != segment || frame->batch < number) break;
    const bool begins = frame->batch > number;
    number = frame->batch;
    if (begins && frame->kind != FrameKind::kMark) last_begin = at;
    at = frame->last_of_batch ? RoundUp(frame->end(), kBatchAlignment)
                              : frame->end();
  }
  world_.trace->Add(absl::StrCat("flip a bit of ", path), id_.value(),
                    last_begin);
  disk_->FlipBit(path, last_begin + 8, 0);
}

int SimHost::FlipBits(int bits) {
  CHECK(!up());
  std::vector<std::string> synced = SegmentPaths();
  // The newest file, and the end of the one before it when the newest is
  // blank, may hold writes that nothing vouches for.
  if (synced.size() < 3) return 0;
  synced.resize(synced.size() - 2);
  for (int i = 0; i < bits; ++i) {
    const std::string& path = synced[world_.random->Below(synced.size())];
    const uint64_t offset = world_.random->Below(disk_->Content(path).size());
    world_.trace->Add(absl::StrCat("flip a bit of ", path), id_.value(),
                      offset);
    disk_->FlipBit(path, offset, static_cast<int>(world_.random->Below(8)));
  }
  return bits;
}

void SimHost::Pause(Micros duration) {
  world_.trace->Add("pause", id_.value(), duration);
  paused_until_ = std::max(paused_until_, world_.events->now() + duration);
}

void SimHost::Later(Micros time, absl::AnyInvocable<void()> run) {
  world_.events->At(
      time, [this, life = life_number_, run = std::move(run)]() mutable {
        if (life_number_ != life || !up()) return;
        if (world_.events->now() < paused_until_) {
          // The pause may end early.
          return Later(
              std::min(paused_until_, world_.events->now() + 20 * kMillisecond),
              std::move(run));
        }
        run();
      });
}

void SimHost::EndHostFaults(uint64_t disk_bytes) {
  disk_->SetFreeBytes(disk_bytes);
  disk_->FailSync(-1);
  disk_->FailWrite(-1);
  paused_until_ = std::min(paused_until_, world_.events->now());
}

}  // namespace trireme::sim
