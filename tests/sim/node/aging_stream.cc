#include "tests/sim/node/aging_stream.h"

#include <algorithm>
#include <random>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "proto/common/records/batch_compression.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/writing/put_operations.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "tests/sim/node/actors.h"
#include "tests/sim/node/shard_clients.h"

namespace trireme::sim {
namespace {

constexpr size_t kNumberDigits = 8;
// A record this close to the horizon may be there or not.
constexpr absl::Duration kHorizonMargin = absl::Minutes(3);

absl::Duration ExpiryDelayOf(absl::Duration retention) {
  if (retention <= absl::Hours(24)) return absl::Minutes(15);
  return absl::Hours(retention <= absl::Hours(7 * 24) ? 2 : 48);
}

// As a library does. The node keeps the frame if one shard gets all records.
void SendAsFrame(PutRecordsRequest* request) {
  std::string batch;
  for (const PutEntry& entry : request->records)
    AppendPlainRecord(entry.record(), &batch);
  const auto frame = std::make_shared<const std::string>(
      BatchCompressor().Compress(0, std::array{absl::string_view(batch)}));
  if (frame->empty()) return;
  const auto count = static_cast<uint32_t>(request->records.size());
  request->records.assign(count, {});
  request->encoded = {{0, count, batch.size(), *frame}};
  request->buffers = {frame};
}

}  // namespace

void Repeat(Scene& scene, Scene::Actor& actor,
            absl::FunctionRef<absl::Status(int node)> attempt) {
  for (absl::Status status;
       !(status = attempt(scene.cluster().AnyMember())).ok();)
    scene.BackOff(actor, status);
}

AgingStream::AgingStream(Scene* scene, Scene::Actor& actor,
                         const std::string& name, int32_t shards)
    : scene_(scene),
      ledger_(&CreateStream(*scene, actor, name, shards)),
      marker_(absl::StrCat("<record of stream ", ledger_->id().value(), ">")) {}

absl::Time AgingStream::Now() const {
  return scene_->cluster().latest_wall_time();
}

absl::Time AgingStream::Horizon() const {
  return std::max(trimmed_before_, Now() - retention_);
}

// It does not compress by itself.
std::string AgingStream::DataOf(uint64_t number, size_t bytes) const {
  std::string data = absl::StrFormat("%s%0*d", marker_, kNumberDigits, number);
  constexpr uint64_t kRecordsPerText = 4000;
  std::minstd_rand random(
      static_cast<uint32_t>(shares_text_ ? number / kRecordsPerText : number) +
      1);
  while (data.size() < bytes) data.push_back(static_cast<char>(random() >> 8));
  return data;
}

void AgingStream::Encrypt(Scene::Actor& actor) {
  Repeat(*scene_, actor, [this](int node) {
    return scene_->Call(node, [this](Broker& broker, RequestContext context) {
      return broker.settings().StartStreamEncryption(
          {ledger_->address(), true, "alias/aws/kinesis"}, context);
    });
  });
  is_encrypted_ = true;
  SetRetention(actor, retention_);
}

void AgingStream::Update(Scene::Actor& actor, UpdateRetentionRequest request) {
  request.stream = ledger_->address();
  // The second call succeeds once the stream is active again.
  for (int call = 0; call < 2; ++call) {
    Repeat(*scene_, actor, [&](int node) {
      return scene_->Call(node, [&](Broker& broker, RequestContext context) {
        return broker.retention().Update(request, context);
      });
    });
  }
}

void AgingStream::SetRetention(Scene::Actor& actor, absl::Duration period) {
  Update(actor, {.period = period});
  trimmed_before_ = Horizon();
  retention_ = period;
}

void AgingStream::LimitSize(Scene::Actor& actor, uint64_t bytes) {
  Update(actor, {.size_limit_bytes = bytes});
}

void AgingStream::Trim(Scene::Actor& actor, absl::Duration age) {
  const TrimStreamRequest request{ledger_->address(), Now() - age};
  Repeat(*scene_, actor, [&](int node) {
    const auto trim = [&](Broker& broker, RequestContext context) {
      return broker.retention().Trim(request, context);
    };
    return scene_->Call(node, trim).status();
  });
  trimmed_before_ = std::max(trimmed_before_, request.before);
  scene_->Count("trims");
}

absl::Status AgingStream::TryPut(size_t count, size_t bytes) {
  const uint64_t first = std::exchange(next_number_, next_number_ + count);
  std::vector<std::string> data;
  data.reserve(count);
  for (size_t i = 0; i < count; ++i) data.push_back(DataOf(first + i, bytes));
  PutRecordsRequest request;
  request.stream = ledger_->address();
  for (const absl::string_view one : data)
    request.records.push_back({one, one.substr(marker_.size(), kNumberDigits)});
  if (first % 2 == 0) SendAsFrame(&request);
  const int node = scene_->focus().value_or(scene_->cluster().AnyMember());
  const auto put = [&](Broker& broker, RequestContext context) {
    return broker.puts().PutRecords(request, context);
  };
  ASSIGN_OR_RETURN(const PutRecordsResponse response, scene_->Call(node, put));
  absl::Status status;
  for (size_t i = 0; i < count; ++i) {
    status.Update(response.records[i].status);
    if (!response.records[i].status.ok()) continue;
    acknowledged_[first + i] = {Now(), data[i].size()};
    scene_->Count("records acknowledged");
  }
  return status;
}

void AgingStream::Put(Scene::Actor& actor, size_t count, size_t bytes) {
  Repeat(*scene_, actor, [&](int) { return TryPut(count, bytes); });
}

AgingStream AgingStream::Copy(Scene::Actor& actor,
                              const std::string& name) const {
  Repeat(*scene_, actor, [&](int node) {
    return CopyThroughBackup(*scene_, node, ledger_->name(), name);
  });
  AgingStream copy = *this;
  copy.ledger_ = &CreateStream(*scene_, actor, name, /*shards=*/1);
  copy.Verify(actor);
  return copy;
}

absl::Status AgingStream::ReadShard(ShardIndex shard,
                                    std::set<uint64_t>* numbers) {
  const int node = scene_->cluster().AnyMember();
  ASSIGN_OR_RETURN(std::string iterator,
                   GetIterator(*scene_, node, *ledger_, shard, {}));
  while (!iterator.empty()) {
    constexpr int kAttempts = 8;
    absl::StatusOr<Page> got;
    for (int i = 0; i < kAttempts; ++i) {
      got = GetPage(*scene_, node, iterator, /*limit=*/0);
      if (ReasonOf(got.status()) != ErrorReason::kTierUnavailable) break;
    }
    ASSIGN_OR_RETURN(Page page, std::move(got));
    ForEachRecord(page, [&](const EncodedRecord& record) {
      uint64_t number = 0;
      if (!absl::SimpleAtoi(record.partition_key, &number) ||
          record.data != DataOf(number, record.data.size()) ||
          !numbers->insert(number).second)
        scene_->Fail("unaltered",
                     absl::StrCat("record ", record.sequence_number, " of ",
                                  ledger_->name(), " is wrong or repeated"));
    });
    if (page.records.record_count == 0 && page.millis_behind == 0) break;
    iterator = std::move(page.next);
  }
  return absl::OkStatus();
}

absl::StatusOr<StreamPtr> AgingStream::ReadShards(std::set<uint64_t>* numbers) {
  ASSIGN_OR_RETURN(StreamPtr stream, scene_->Describe(ledger_->address()));
  for (const Shard& shard : stream->shards)
    RETURN_IF_ERROR(ReadShard(shard.index, numbers));
  return stream;
}

absl::Status AgingStream::TryRead() {
  std::set<uint64_t> numbers;
  return ReadShards(&numbers).status();
}

void AgingStream::Verify(Scene::Actor& actor) {
  actor.waits_for = absl::StrCat("the records of ", ledger_->name());
  std::set<uint64_t> numbers;
  StreamPtr stream;
  Repeat(*scene_, actor, [&](int) -> absl::Status {
    numbers.clear();
    ASSIGN_OR_RETURN(stream, ReadShards(&numbers));
    return absl::OkStatus();
  });
  if (stream->size_limit_bytes != 0) CheckSizeLimit(*stream, numbers);
  for (const auto& [number, record] : acknowledged_) {
    const bool is_read = numbers.contains(number);
    if (absl::AbsDuration(record.arrived - Horizon()) < kHorizonMargin ||
        is_read == (record.arrived > Horizon()))
      continue;
    return scene_->Fail(
        is_read ? "expires" : "readable",
        absl::StrCat("record ", number, " of ", ledger_->name(), " is ",
                     absl::FormatDuration(Now() - record.arrived), " old and ",
                     is_read ? "still there" : "missing"));
  }
  scene_->Count("records verified", numbers.size());
}

// The cluster chooses where to trim, but it must leave about the limit.
void AgingStream::CheckSizeLimit(const Stream& stream,
                                 const std::set<uint64_t>& numbers) {
  uint64_t bytes = 0;
  uint64_t unexpired = 0;
  for (const auto& [number, record] : acknowledged_) {
    if (numbers.contains(number)) bytes += record.bytes;
    if (record.arrived > Horizon() + kHorizonMargin) unexpired += record.bytes;
  }
  if (bytes > stream.size_limit_bytes ||
      bytes < std::min(unexpired, stream.size_limit_bytes / 5 * 4))
    scene_->Fail("size_limit",
                 absl::StrCat(ledger_->name(), " has ", bytes, " bytes"));
  trimmed_before_ = absl::FromUnixMillis(stream.trimmed_until_ms);
}

uint64_t AgingStream::PlannedBytes(absl::Duration age) const {
  constexpr uint64_t kBlockBytes = 40;
  const uint64_t overhead =
      kNumberDigits + (is_encrypted_ ? 42 : 8) + kBlockBytes;
  const absl::Time oldest =
      std::max(trimmed_before_,
               Now() - std::min(age, retention_) - ExpiryDelayOf(retention_));
  uint64_t bytes = 0;
  for (const auto& [number, record] : acknowledged_) {
    if (record.arrived > oldest - kHorizonMargin)
      bytes += record.bytes + overhead;
  }
  return bytes;
}

}  // namespace trireme::sim
