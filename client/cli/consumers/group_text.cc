#include "client/cli/consumers/group_text.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "client/cli/output/table.h"
#include "client/internal/format/aggregation.h"
#include "proto/common/text/control_characters.h"

namespace trireme::cli {
namespace {

// A record that is processed whole is known by the number 0.
uint64_t ShownSubSequence(const v1::ShardPosition& position) {
  const uint64_t number = position.sub_sequence_number();
  return number == client::kWholeRecord ? 0 : number;
}

using Lease = v1::LeaseDescription;

// The first digits of a sequence number are the shard's.
constexpr size_t kCheckpointDigits = 12;
constexpr size_t kShareWidth = 16;

std::string RateText(uint64_t bytes_per_second) {
  return bytes_per_second == 0 ? "-" : FormatBytes(bytes_per_second) + "/s";
}

std::string MillisText(int64_t millis) {
  if (millis <= 0) return "0";
  if (millis < 1'000) return absl::StrCat(millis, " ms");
  return DurationText(absl::Milliseconds(millis));
}

const char* StateText(Lease::State state) {
  switch (state) {
    case Lease::WAITING:
      return "waiting";
    case Lease::FREE:
      return "free";
    case Lease::OWNED:
      return "owned";
    case Lease::HANDING_OFF:
      return "handing off";
    case Lease::ENDED:
      return "ended";
    default:
      return "?";
  }
}

std::string OwnerText(const Lease& lease) {
  if (lease.next_worker_id().empty()) {
    return lease.worker_id().empty() ? "-" : lease.worker_id();
  }
  return absl::StrCat(lease.worker_id(), " → ", lease.next_worker_id());
}

// Full at the worst. A logarithm: one second shows beside an hour.
std::string LagBar(int64_t millis, int64_t worst) {
  if (millis <= 0) return std::string(kShareWidth, ' ');
  const double share = std::log1p(static_cast<double>(millis)) /
                       std::log1p(static_cast<double>(worst));
  const auto full = static_cast<size_t>(std::lround(share * kShareWidth));
  std::string bar;
  for (size_t i = 0; i < kShareWidth; ++i) bar += i < full ? "█" : "░";
  return bar;
}

struct Sum {
  size_t leases = 0;  // Of shards that can be read and are not at their ends.
  size_t free = 0;
  size_t handing_off = 0;
  size_t waiting = 0;
  size_t ended = 0;
  size_t missed = 0;
  int64_t worst_millis = 0;
  uint64_t bytes_per_second = 0;
};

Sum SumOf(const v1::DescribeConsumerGroupResponse& group) {
  Sum sum;
  for (const Lease& lease : group.leases()) {
    sum.waiting += lease.state() == Lease::WAITING;
    sum.ended += lease.state() == Lease::ENDED;
    sum.missed += lease.has_missed_records();
    sum.free += lease.state() == Lease::FREE;
    sum.handing_off += lease.state() == Lease::HANDING_OFF;
    sum.worst_millis = std::max(sum.worst_millis, lease.millis_behind());
    sum.bytes_per_second += lease.bytes_per_second();
  }
  sum.leases =
      static_cast<size_t>(group.leases_size()) - sum.waiting - sum.ended;
  return sum;
}

void PrintSum(const v1::DescribeConsumerGroupResponse& group, const Sum& sum,
              std::ostream& out) {
  const v1::ConsumerGroupSettings& settings = group.settings();
  out << "group " << group.group_name() << " on stream " << group.stream_name()
      << ": " << Counted(static_cast<uint64_t>(group.workers_size()), "worker")
      << ", " << Counted(sum.leases, "lease") << ", " << sum.free << " free, ";
  if (sum.handing_off > 0) out << sum.handing_off << " handing off, ";
  if (sum.waiting > 0) {
    out << Counted(sum.waiting, "shard") << " waiting for parents, ";
  }
  if (sum.missed > 0)
    out << "missed records in " << Counted(sum.missed, "shard") << ", ";
  out << "max lag " << MillisText(sum.worst_millis);
  if (sum.bytes_per_second > 0) out << ", " << RateText(sum.bytes_per_second);
  out << "\n"
      << "lease duration " << MillisText(settings.lease_duration_ms())
      << ", hand-off timeout " << MillisText(settings.hand_off_timeout_ms())
      << ", starting position " << StartText(settings.starting_position())
      << "\n";
  if (group.owners_size() > 0)
    out << "owned by " << absl::StrJoin(group.owners(), ", ") << "\n";
}

void PrintWorkers(const v1::DescribeConsumerGroupResponse& group, bool boxed,
                  std::ostream& out) {
  Table table({{"WORKER"}, {"LEASES", Align::kRight}, {"RATE", Align::kRight}});
  for (const v1::WorkerDescription& worker : group.workers()) {
    table.AddRow({worker.worker_id(), absl::StrCat(worker.lease_count()),
                  RateText(worker.bytes_per_second())});
  }
  table.Print(out, boxed);
  for (const v1::WorkerDescription& worker : group.workers()) {
    if (worker.stalled_shard_id().empty()) continue;
    out << "worker " << EscapeControlCharacters(worker.worker_id())
        << " has been stalled on " << worker.stalled_shard_id() << " for "
        << MillisText(worker.stalled_ms()) << "\n";
  }
}

void PrintLeases(const v1::DescribeConsumerGroupResponse& group,
                 const GroupPicture& picture, const Sum& sum,
                 std::ostream& out) {
  std::vector<const Lease*> leases;
  for (const Lease& lease : group.leases()) {
    if (lease.state() != Lease::ENDED || picture.ended_shards) {
      leases.push_back(&lease);
    }
  }
  if (picture.bars) {
    std::stable_sort(leases.begin(), leases.end(),
                     [](const Lease* a, const Lease* b) {
                       return a->millis_behind() > b->millis_behind();
                     });
  }
  const size_t shown = std::min(leases.size(), picture.leases_max);
  std::vector<Table::Column> columns = {{"SHARD"},
                                        {"STATE"},
                                        {"OWNER"},
                                        {"CHECKPOINT"},
                                        {"LAG", Align::kRight},
                                        {"RATE", Align::kRight}};
  if (picture.bars) columns.push_back({"RELATIVE LAG"});
  Table table(std::move(columns));
  for (size_t i = 0; i < shown; ++i) {
    const Lease& lease = *leases[i];
    std::vector<std::string> row = {
        lease.shard_id(),  StateText(lease.state()),
        OwnerText(lease),  CheckpointText(lease.checkpoint()),
        BehindText(lease), RateText(lease.bytes_per_second())};
    if (picture.bars) {
      row.push_back(LagBar(lease.millis_behind(), sum.worst_millis));
    }
    table.AddRow(std::move(row));
  }
  table.Print(out, picture.boxed);
  if (shown < leases.size()) {
    out << Counted(leases.size() - shown, "more shard")
        << " with less lag not shown\n";
  }
  if (sum.ended > 0 && !picture.ended_shards) {
    out << Counted(sum.ended, "ended shard")
        << " not shown; use --all to show every shard\n";
  }
}

Json LeaseJson(const Lease& lease) {
  Json json{{"ShardId", lease.shard_id()},
            {"State", Lease::State_Name(lease.state())}};
  if (!lease.worker_id().empty()) json["WorkerId"] = lease.worker_id();
  if (!lease.next_worker_id().empty()) {
    json["NextWorkerId"] = lease.next_worker_id();
  }
  json["Checkpoint"] = PositionJson(lease.checkpoint());
  json["HasPendingCheckpoint"] = lease.has_pending_checkpoint();
  json["MillisBehind"] =
      lease.has_millis_behind() ? Json(lease.millis_behind()) : Json();
  json["HasMissedRecords"] = lease.has_missed_records();
  json["BytesPerSecond"] = lease.bytes_per_second();
  json["OwnerSwitchesSinceCheckpoint"] =
      lease.owner_switches_since_checkpoint();
  return json;
}

}  // namespace

void PrintGroup(const v1::DescribeConsumerGroupResponse& group,
                const GroupPicture& picture, std::ostream& out) {
  const Sum sum = SumOf(group);
  PrintSum(group, sum, out);
  if (group.workers_size() > 0) {
    out << "\n";
    PrintWorkers(group, picture.boxed, out);
  }
  out << "\n";
  PrintLeases(group, picture, sum, out);
}

Json PositionJson(const v1::ShardPosition& position) {
  Json json{{"Kind", v1::ShardPosition::Kind_Name(position.kind())}};
  if (position.has_timestamp()) {
    json["Timestamp"] = FormatTime(position.timestamp());
  }
  if (!position.sequence_number().empty()) {
    json["SequenceNumber"] = position.sequence_number();
    json["SubSequenceNumber"] = ShownSubSequence(position);
  }
  return json;
}

Json ConsumerGroupJson(const v1::DescribeConsumerGroupResponse& group) {
  Json json{{"GroupName", group.group_name()},
            {"StreamName", group.stream_name()}};
  const v1::StartingPosition& from = group.settings().starting_position();
  Json& settings = json["Settings"];
  settings = {{"LeaseDurationMillis", group.settings().lease_duration_ms()},
              {"HandOffTimeoutMillis", group.settings().hand_off_timeout_ms()}};
  settings["StartingPosition"]["Type"] =
      v1::ShardIteratorType_Name(from.type());
  if (from.has_timestamp()) {
    settings["StartingPosition"]["Timestamp"] = FormatTime(from.timestamp());
  }
  json["Owners"] =
      std::vector<std::string>(group.owners().begin(), group.owners().end());
  json["Workers"] = Json::array();
  for (const v1::WorkerDescription& worker : group.workers()) {
    json["Workers"].push_back({{"WorkerId", worker.worker_id()},
                               {"LeaseCount", worker.lease_count()},
                               {"BytesPerSecond", worker.bytes_per_second()}});
    if (worker.stalled_shard_id().empty()) continue;
    json["Workers"].back()["StalledShardId"] = worker.stalled_shard_id();
    json["Workers"].back()["StalledMillis"] = worker.stalled_ms();
  }
  json["Leases"] = Json::array();
  for (const Lease& lease : group.leases()) {
    json["Leases"].push_back(LeaseJson(lease));
  }
  return json;
}

std::string StartText(const v1::StartingPosition& from) {
  if (from.type() == v1::AT_SEQUENCE_NUMBER) return from.sequence_number();
  if (from.type() == v1::AFTER_SEQUENCE_NUMBER) {
    return "after:" + from.sequence_number();
  }
  if (!from.has_timestamp()) return v1::ShardIteratorType_Name(from.type());
  return FormatTime(from.timestamp());
}

std::string CheckpointText(const v1::ShardPosition& position) {
  switch (position.kind()) {
    case v1::ShardPosition::AT_TIMESTAMP:
      return FormatTime(position.timestamp());
    case v1::ShardPosition::SHARD_END:
      return "end";
    case v1::ShardPosition::SEQUENCE_NUMBER: {
      const std::string& number = position.sequence_number();
      std::string text =
          number.size() <= kCheckpointDigits
              ? number
              : "…" + number.substr(number.size() - kCheckpointDigits);
      if (ShownSubSequence(position) > 0) {
        absl::StrAppend(&text, "/", position.sub_sequence_number());
      }
      return text;
    }
    case v1::ShardPosition::KIND_UNSPECIFIED:
      return "-";
    default:
      return v1::ShardPosition::Kind_Name(position.kind());
  }
}

std::string BehindText(const v1::LeaseDescription& lease) {
  if (!lease.has_millis_behind()) return "-";
  return absl::StrCat(lease.has_missed_records() ? "missed + " : "",
                      MillisText(lease.millis_behind()));
}

}  // namespace trireme::cli
