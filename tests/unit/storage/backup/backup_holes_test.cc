// Runs of a state machine whose tier loses objects, and gets them back.
#include "storage/backup/backup_holes.h"

#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "storage/backup/backup_check.h"
#include "storage/backup/backup_prune.h"
#include "storage/backup/restore_point.h"
#include "storage/backup/run_writer.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/tables/system_tables.h"
#include "storage/tier/tier_frame.h"
#include "tests/unit/storage/state/state_fixture.h"
#include "trireme/internal/node_rows.pb.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// The records "a" to "e" are in an object each.
class BackupHolesTest : public ::testing::Test {
 protected:
  static constexpr char kMarker[] = "0123456789abcdef";

  BackupHolesTest() {
    std::ofstream(MarkerPath()) << kMarker;
    source_.Command(0, CreateStream("orders", 1), now_ms_);
    const auto stream = source_.state().catalog().Find("orders");
    group_ = stream->shards[0].group;
    log_ = {stream->id, ShardIndex(0)};
    source_.Command(group_.value(), OpenShards(stream->id.value(), {0}),
                    now_ms_);
    v1::Command activate;
    activate.mutable_activate_stream()->set_stream_id(stream->id.value());
    source_.Command(0, activate, now_ms_);
    RecordMarker("1");
    for (const char* data : {"a", "b", "c", "d", "e"}) PutAndTier(data);
  }

  StateMachineOptions Options() const {
    StateMachineOptions options = Replica::SmallOptions();
    options.tier = TierOptions::At(tier_.path());
    options.tier.cluster_id = "1";
    return options;
  }
  std::string MarkerPath() const { return tier_.path() + "/1.marker"; }

  void RecordMarker(const std::string& cluster_id) {
    v1::Command command;
    command.mutable_tables()->mutable_create_table()->set_name(
        std::string(kNodeTable));
    source_.Command(0, command, now_ms_);
    v1::TierMarkerRow row;
    row.set_cluster_id(cluster_id);
    row.set_marker(kMarker);
    v1::ItemWrite& write =
        *command.mutable_tables()->mutable_write_items()->add_writes();
    write.set_table(source_.state().tables().tables().Find(kNodeTable)->first);
    write.set_key(std::string(kTierMarkerKey));
    write.set_put(row.SerializeAsString());
    EXPECT_OK(source_.Command(0, command, now_ms_).status);
  }

  void Put(const std::string& data) {
    source_.Apply(group_.value(), RecordsPayload(++now_ms_, {{log_, {data}}}));
  }

  void PutAndTier(const std::string& data) {
    Put(data);
    const ShardLog& log = source_.state().shard_log();
    TierFrameBuilder frame;
    frame.Reset(log.LocalFrom(group_, log_));
    EXPECT_OK(log.TryRead(group_, log_, frame.frame().from, 1U << 20, 0,
                          [&](const StoredBlock& block) {
                            frame.Add(block.stored);
                            return true;
                          }));
    const std::string stored(frame.Finish(0));
    const TierObject object{.id = {{group_, log_.stream}, now_ms_ + 1, 1},
                            .ranges = {{log_.shard, {frame.frame()}}}};
    const std::filesystem::path& path = paths_[data[0]] =
        tier_.path() + "/1/" + object.name().ToString();
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << stored;
    v1::Command command;
    command.set_register_tier_object(object.Encode());
    EXPECT_OK(source_.Command(group_.value(), command, now_ms_).status);
  }

  void Lose(absl::string_view records) {
    for (const char record : records)
      std::filesystem::rename(paths_[record], tier_.path() + "/" + record);
  }
  void PutBack(absl::string_view records) {
    for (const char record : records)
      std::filesystem::rename(tier_.path() + "/" + record, paths_[record]);
  }

  // A run that `is_interrupted` fails once it has copied the records.
  absl::StatusOr<AddedRun> BackUp(bool is_interrupted = false) {
    bool has_records = false;
    const auto read = [&](GroupId group, absl::string_view held,
                          TakeChunk take) -> absl::Status {
      if (is_interrupted && has_records && group != group_)
        return absl::CancelledError();
      has_records = has_records || group == group_;
      ASSIGN_OR_RETURN(const auto chunks,
                       source_.state().OpenSource(group, held));
      while (true) {
        ASSIGN_OR_RETURN(const std::string chunk, chunks->Next());
        if (chunk.empty()) return absl::OkStatus();
        RETURN_IF_ERROR(take(chunk));
      }
    };
    return AddRun(
        *store_,
        {.cluster = "main", .cluster_id = "1", .group_count = 3, .read = read},
        absl::FromUnixMillis(now_ms_ += 1000));
  }

  OpenedBackup Opened() const { return OpenBackup(place_.path()).value(); }

  absl::Status Restore(size_t run, Replica& target) const {
    const OpenedBackup backup = Opened();
    ASSIGN_OR_RETURN(RestorePoint point,
                     RestorePoint::Load(&backup, run, KeyWrappings()));
    RETURN_IF_ERROR(point.PrepareCluster(3));
    for (const GroupId group : {GroupId(0), GroupId(1), GroupId(2)}) {
      const auto install = [&](absl::string_view chunk) {
        return target.state().InstallChunk(group, chunk);
      };
      RETURN_IF_ERROR(point.Send(group, install));
      RETURN_IF_ERROR(
          target.state().FinishInstall(group, point.PositionOf(group)));
    }
    return absl::OkStatus();
  }

  // The data of all records, once every run has passed its check.
  std::string Restored(size_t run) const {
    const std::vector<RunCheck> checks = CheckBackup(Opened()).value();
    for (const RunCheck& check : checks) EXPECT_THAT(check.losses, IsEmpty());
    Replica target;
    EXPECT_OK(Restore(run, target));
    std::string all;
    for (const std::string& record : target.ReadAll(group_.value(), log_))
      all += record.back();
    return all;
  }

  int64_t now_ms_ = 1'800'000'000'000;
  const TemporaryDirectory tier_;
  const TemporaryDirectory place_;
  Replica source_{Options()};
  const std::unique_ptr<ObjectStore> store_ = *ObjectStore::Open(place_.path());
  GroupId group_;
  ShardKey log_;
  std::map<char, std::filesystem::path> paths_;
};

TEST_F(BackupHolesTest, ARunHasAllOtherRecordsAndNamesEachHole) {
  Lose("ab");
  std::ofstream(paths_['d']) << "corrupt";
  Put("f");
  EXPECT_THAT(
      BackUp().value().holes,
      ElementsAre(HasSubstr(paths_['a'].filename().string() +
                            " of the tier, and in 1 more"),
                  HasSubstr("shardId-000000000000 of stream orders: missing or "
                            "corrupt records that arrived from "
                            "2027-01-15T08:00:00.004Z")));
  EXPECT_EQ(Restored(0), "cef");
  EXPECT_THAT(CheckBackup(Opened()).value().back().holes, SizeIs(2));
}

TEST_F(BackupHolesTest, LaterRunsFillWhatHasComeBackAndKeepWhatIsLostSince) {
  Lose("bcd");
  ASSERT_THAT(BackUp().value().holes, SizeIs(1));
  Put("f");
  const AddedRun unchanged = BackUp().value();
  EXPECT_THAT(unchanged.holes, SizeIs(1));
  EXPECT_THAT(store_->List(unchanged.run.name + "/").value(),
              SizeIs(unchanged.run.groups.size() + 1));
  PutBack("c");
  Lose("ae");
  EXPECT_THAT(BackUp().value().holes, SizeIs(2));
  PutBack("bd");
  EXPECT_THAT(BackUp().value().holes, IsEmpty());
  EXPECT_THAT((std::vector{Restored(0), Restored(1), Restored(2), Restored(3)}),
              ElementsAre("ae", "aef", "acef", "abcdef"));

  for (const size_t count : {2, 1}) {
    OpenedBackup backup = Opened();
    ASSERT_OK(PruneBackup(&backup, count, absl::FromUnixMillis(++now_ms_)));
    EXPECT_EQ(Restored(count - 1), "abcdef");
  }
  EXPECT_THAT(Opened().index.Text(), HasSubstr("\"format\": 2"));
}

TEST_F(BackupHolesTest, ARestoredLogEndsAfterItsLostRecords) {
  Lose("de");
  ASSERT_THAT(BackUp().value().holes, SizeIs(1));
  EXPECT_EQ(Restored(0), "abc");
  Replica target;
  ASSERT_OK(Restore(0, target));
  const ShardState restored = target.state().shards().State(group_, log_);
  EXPECT_EQ(restored.next, source_.state().shards().State(group_, log_).next);
  EXPECT_EQ(restored.lost_until, restored.next);

  PutBack("de");
  EXPECT_THAT(BackUp().value().holes, IsEmpty());
  EXPECT_EQ(Restored(1), "abcde");
}

TEST_F(BackupHolesTest, AnInterruptedRunKeepsItsFill) {
  Lose("b");
  ASSERT_OK(BackUp().status());
  PutBack("b");
  ASSERT_FALSE(BackUp(/*is_interrupted=*/true).ok());
  Lose("b");
  EXPECT_THAT(BackUp().value().holes, IsEmpty());
  EXPECT_EQ(Restored(1), "abcde");
}

TEST_F(BackupHolesTest, AStoreThatMayBeAnotherOneLeavesNoHole) {
  Lose("b");
  std::filesystem::remove(MarkerPath());
  EXPECT_THAT(BackUp().status().message(), HasSubstr("marker"));
  std::ofstream(MarkerPath()) << kMarker;
  RecordMarker("of the cluster before a restore");
  EXPECT_EQ(ReasonOf(BackUp().status()), ErrorReason::kTierUnavailable);
  EXPECT_THAT(BackupIndex::Read(*store_).value().runs, IsEmpty());
}

TEST_F(BackupHolesTest, AClientOfAnEarlierReleaseGetsAnErrorInsteadOfAHole) {
  Lose("a");
  EXPECT_THAT(
      source_.state().OpenSource(group_, "").value()->Next().status().message(),
      HasSubstr("is missing"));
}

}  // namespace
}  // namespace trireme
