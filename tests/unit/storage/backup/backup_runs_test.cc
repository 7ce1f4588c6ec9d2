// Runs are written from a real state machine, and restored into another one.
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "storage/backup/backup_check.h"
#include "storage/backup/backup_leftovers.h"
#include "storage/backup/backup_prune.h"
#include "storage/backup/restore_point.h"
#include "storage/backup/run_choice.h"
#include "storage/backup/run_writer.h"
#include "storage/base/status_macros.h"
#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class BackupRunsTest : public ::testing::Test {
 protected:
  struct Placed {
    uint32_t group = 0;
    ShardKey log;
  };

  int64_t now_ms() const { return absl::ToUnixMillis(now_); }

  Placed Create(const std::string& name) {
    source_.Command(0, CreateStream(name, 1), now_ms());
    const auto stream = source_.state().catalog().Find(name);
    const Placed placed{stream->shards[0].group.value(),
                        {stream->id, ShardIndex(0)}};
    source_.Command(placed.group, OpenShards(stream->id.value(), {0}),
                    now_ms());
    v1::Command activate;
    activate.mutable_activate_stream()->set_stream_id(stream->id.value());
    source_.Command(0, activate, now_ms());
    return placed;
  }

  void Delete(const std::string& name, const Placed& placed) {
    const uint32_t id = placed.log.stream.value();
    v1::Command command;
    command.mutable_delete_stream()->set_name(name);
    source_.Command(0, command, now_ms());
    source_.Command(placed.group, DropShards(id, {0}), now_ms());
    command.mutable_remove_stream()->set_stream_id(id);
    source_.Command(0, command, now_ms());
  }

  // Returns the record as Replica::ReadAll has it.
  std::string Put(Replica& replica, const Placed& placed,
                  const std::string& data) {
    const ApplyResult result = replica.Apply(
        placed.group, RecordsPayload(now_ms(), {{placed.log, {data}}}));
    EXPECT_OK(result.batches.at(0).status);
    return At(replica.state().Applied(GroupId(placed.group)).index, 0, data);
  }
  std::string Put(const Placed& placed, const std::string& data) {
    return Put(source_, placed, data);
  }

  // `before` runs before each read of a group, and its error fails the read.
  absl::StatusOr<AddedRun> BackUp(
      const std::function<absl::Status(uint32_t group)>& before = nullptr) {
    now_ += absl::Minutes(1);
    const BackupSource source{
        .cluster = "main",
        .cluster_id = "1",
        .group_count = 3,
        .read = [&](GroupId group, absl::string_view held,
                    TakeChunk take) -> absl::Status {
          if (before != nullptr) RETURN_IF_ERROR(before(group.value()));
          ASSIGN_OR_RETURN(const auto chunks,
                           source_.state().OpenSource(group, held));
          while (true) {
            ASSIGN_OR_RETURN(const std::string chunk, chunks->Next());
            if (chunk.empty()) return absl::OkStatus();
            RETURN_IF_ERROR(take(chunk));
          }
        }};
    return AddRun(*store_, source, now_);
  }

  // Runs `change` once, after the catalog is read and before the records are.
  absl::Status BackUpDuring(const std::function<void()>& change) {
    return BackUp([&](uint32_t group) {
             if (group == 1) change();
             return absl::OkStatus();
           })
        .status();
  }

  OpenedBackup Opened() { return *OpenBackup(place_.path()); }

  absl::Status Restore(size_t run, Replica& target) {
    const OpenedBackup backup = Opened();
    ASSIGN_OR_RETURN(RestorePoint point,
                     RestorePoint::Load(&backup, run, KeyWrappings()));
    RETURN_IF_ERROR(point.PrepareCluster(3));
    for (const GroupId group : {GroupId(0), GroupId(1), GroupId(2)}) {
      RETURN_IF_ERROR(point.Send(group, [&](absl::string_view chunk) {
        return target.state().InstallChunk(group, chunk);
      }));
      RETURN_IF_ERROR(
          target.state().FinishInstall(group, point.PositionOf(group)));
    }
    EXPECT_THAT(point.losses(), IsEmpty());
    return absl::OkStatus();
  }

  std::vector<std::string> Restored(size_t run, const Placed& placed) {
    Replica target;
    const absl::Status restored = Restore(run, target);
    EXPECT_OK(restored);
    return target.ReadAll(placed.group, placed.log);
  }

  std::vector<std::string> Losses() {
    const auto checks = CheckBackup(Opened());
    if (!checks.ok()) return {checks.status().ToString()};
    std::vector<std::string> losses;
    for (const RunCheck& check : *checks)
      losses.insert(losses.end(), check.losses.begin(), check.losses.end());
    return losses;
  }

  uint64_t BytesInPlace() const {
    uint64_t bytes = 0;
    for (const auto& file :
         std::filesystem::recursive_directory_iterator(place_.path()))
      bytes += file.is_regular_file() ? file.file_size() : 0;
    return bytes;
  }

  absl::Time now_ = absl::FromUnixSeconds(1'800'000'000);
  Replica source_;
  const TemporaryDirectory place_;
  const std::unique_ptr<ObjectStore> store_ = *ObjectStore::Open(place_.path());
};

TEST_F(BackupRunsTest, EachRunRestoresItsOwnMoment) {
  const Placed orders = Create("orders");
  const std::string first = Put(orders, "first");
  ASSERT_TRUE(BackUp().ok());
  const std::string second = Put(orders, "second");
  ASSERT_TRUE(BackUp().ok());
  EXPECT_THAT(Restored(0, orders), ElementsAre(first));
  EXPECT_THAT(Restored(1, orders), ElementsAre(first, second));
  EXPECT_THAT(Losses(), IsEmpty());
}

TEST_F(BackupRunsTest, ALogThatIsSealedDuringTheRunTakesPutsAgain) {
  const Placed orders = Create("orders");
  const std::string first = Put(orders, "first");
  ASSERT_TRUE(BackUpDuring([&] {
                source_.Command(orders.group,
                                SealShard(orders.log.stream.value(), 0));
              }).ok());
  Replica target;
  ASSERT_TRUE(Restore(0, target).ok());
  const std::string second = Put(target, orders, "second");
  EXPECT_THAT(target.ReadAll(orders.group, orders.log),
              ElementsAre(first, second));
}

TEST_F(BackupRunsTest, ARestoredGroupSkipsTheNumbersOfLaterPuts) {
  const Placed orders = Create("orders");
  ASSERT_TRUE(BackUp().ok());
  Put(orders, "after the backup");
  Replica target;
  ASSERT_TRUE(Restore(0, target).ok());
  const GroupId group(orders.group);
  EXPECT_GT(target.state().Applied(group).index,
            source_.state().Applied(group).index + kRestoreIndexGap / 2);
}

TEST_F(BackupRunsTest, StreamsThatComeOrGoDuringTheRunAreLeftOut) {
  const Placed going = Create("going");
  Put(going, "one");
  Placed coming;
  ASSERT_TRUE(BackUpDuring([&] {
                Delete("going", going);
                coming = Create("coming");
                Put(coming, "two");
              }).ok());
  EXPECT_THAT(Losses(), IsEmpty());
  Replica target;
  ASSERT_TRUE(Restore(0, target).ok());
  EXPECT_EQ(target.state().catalog().stream_count(), 0u);
  // A new stream must not inherit the records of either.
  target.Command(0, CreateStream("new", 1), now_ms());
  EXPECT_GT(target.state().catalog().Find("new")->id, coming.log.stream);
}

TEST_F(BackupRunsTest, TheCheckFindsALogThatTheCatalogNeeds) {
  source_.Command(0, CreateStream("orders", 1), now_ms());
  v1::Command activate;
  activate.mutable_activate_stream()->set_stream_id(1);
  source_.Command(0, activate, now_ms());
  ASSERT_TRUE(BackUp().ok());
  EXPECT_THAT(Losses(), ElementsAre(HasSubstr("its log is missing")));
}

TEST_F(BackupRunsTest, TheCheckFindsThatAnEarlierRunIsGone) {
  Put(Create("orders"), "first");
  ASSERT_TRUE(BackUp().ok());
  ASSERT_TRUE(BackUp().ok());
  BackupIndex index = Opened().index;
  index.runs.erase(index.runs.begin());
  ASSERT_TRUE(index.Write(*store_).ok());
  EXPECT_THAT(Losses(), ElementsAre(HasSubstr("newest records are missing")));
}

TEST_F(BackupRunsTest, AnInterruptedRunIsResumed) {
  const std::string large(200'000, 'x');
  std::vector<Placed> streams = {Create("one"), Create("two")};
  ASSERT_NE(streams[0].group, streams[1].group);
  const Placed copied = streams[streams[0].group == 1 ? 0 : 1];
  const std::string first = Put(copied, large);
  for (int attempt = 0; attempt < 2; ++attempt) {
    ASSERT_FALSE(BackUp([](uint32_t group) {
                   return group == 2 ? absl::CancelledError()
                                     : absl::OkStatus();
                 }).ok());
  }
  const std::string second = Put(copied, "after the interruption");
  const auto added = BackUp();
  ASSERT_OK(added);
  EXPECT_GT(added->resumed_bytes, large.size());
  EXPECT_THAT(Restored(0, copied), ElementsAre(first, second));
  // Nothing was copied twice, and nothing else is left.
  EXPECT_LT(added->run.bytes(), 2 * large.size());
  EXPECT_EQ(BytesInPlace(), added->run.bytes() + Opened().index.Text().size());
}

TEST_F(BackupRunsTest, OfTwoConcurrentRunsOneSucceeds) {
  const Placed orders = Create("orders");
  const std::string first = Put(orders, "first");
  const absl::Status slower = BackUpDuring([&] { EXPECT_TRUE(BackUp().ok()); });
  EXPECT_TRUE(absl::IsAborted(slower)) << slower;
  EXPECT_EQ(Opened().index.runs.size(), 1u);
  EXPECT_THAT(Restored(0, orders), ElementsAre(first));
}

TEST_F(BackupRunsTest, APruneKeepsOnlyWhatLaterRunsNeed) {
  const std::string large(200'000, 'x');
  const Placed orders = Create("orders");
  const Placed deleted = Create("deleted");
  Put(orders, large);  // It expires.
  now_ += absl::Hours(20);
  const std::string kept = Put(orders, "kept");
  Put(deleted, large);
  ASSERT_TRUE(BackUp().ok());
  Delete("deleted", deleted);
  now_ += absl::Hours(20);
  const std::string second = Put(orders, "second");
  ASSERT_TRUE(BackUp().ok());
  const std::string third = Put(orders, "third");
  ASSERT_TRUE(BackUp().ok());

  OpenedBackup backup = Opened();
  EXPECT_EQ(CountRunsBefore(backup.index, now_ + absl::Hours(1)), 2u);
  ASSERT_EQ(CountRunsBefore(backup.index, now_ - absl::Hours(1)), 1u);
  ASSERT_TRUE(PruneBackup(&backup, 1, now_).ok());
  EXPECT_LT(BytesInPlace(), large.size());
  EXPECT_THAT(Restored(0, orders), ElementsAre(kept, second));
  const std::string fourth = Put(orders, "fourth");
  ASSERT_TRUE(BackUp().ok());
  EXPECT_THAT(Restored(2, orders), ElementsAre(kept, second, third, fourth));
  EXPECT_THAT(Losses(), IsEmpty());
}

TEST_F(BackupRunsTest, APruneDuringARunLeavesTheBackupWhole) {
  const Placed orders = Create("orders");
  const std::string first = Put(orders, "first");
  ASSERT_TRUE(BackUp().ok());
  ASSERT_TRUE(BackUp().ok());
  const absl::Status run = BackUpDuring([&] {
    OpenedBackup backup = Opened();
    EXPECT_TRUE(PruneBackup(&backup, 1, now_).ok());
  });
  EXPECT_TRUE(absl::IsAborted(run)) << run;
  EXPECT_THAT(Restored(0, orders), ElementsAre(first));
  EXPECT_THAT(Losses(), IsEmpty());
}

TEST_F(BackupRunsTest, AStreamIsFoundInTheNewestRunThatHasItsRecords) {
  const Placed original = Create("orders");
  Put(original, "first");
  ASSERT_TRUE(BackUp().ok());
  const absl::Time first_run = now_;
  Delete("orders", original);
  ASSERT_TRUE(BackUp().ok());
  const auto run_of = [&](const RunChoice& choice) -> std::optional<size_t> {
    const auto chosen = ChooseStream(Opened(), "orders", choice);
    EXPECT_TRUE(chosen.ok() || absl::IsNotFound(chosen.status()));
    return chosen.ok() ? std::optional(chosen->stream.run) : std::nullopt;
  };
  EXPECT_EQ(run_of({}), 0u);
  EXPECT_EQ(run_of({.name = Opened().index.runs[1].name}), std::nullopt);

  const Placed again = Create("orders");
  ASSERT_TRUE(BackUp().ok());
  EXPECT_EQ(run_of({}), 0u);
  EXPECT_EQ(run_of({.name = Opened().index.runs[2].name}), 2u);

  Put(again, "second");
  ASSERT_TRUE(BackUp().ok());
  EXPECT_EQ(run_of({}), 3u);
  EXPECT_EQ(run_of({.at = first_run}), 0u);
  EXPECT_EQ(run_of({.at = first_run - absl::Milliseconds(1)}), std::nullopt);
}

}  // namespace
}  // namespace trireme
