// A backup's index and progress files. An index that is accepted is written and
// read again unchanged, and names nothing outside of its place.
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "proto/common/check.h"
#include "storage/backup/backup_index.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::backup_fuzz {
namespace {

void CheckStaysInside(const BackupRun& run, const BackupPart& part) {
  CHECK(!absl::StrContains("/" + run.NameOf(part) + "/", "/../"));
}

void CheckProgress(const std::string& text) {
  const absl::StatusOr<BackupProgress> progress = BackupProgress::Parse(text);
  if (!progress.ok()) return;
  for (const BackupPart& part : progress->parts)
    CheckStaysInside({"run"}, part);
  CHECK(BackupProgress::Parse(progress->Text()).ok());
}

void CheckIndex(const std::string& text) {
  const absl::StatusOr<BackupIndex> index = BackupIndex::Parse(text);
  if (!index.ok()) {
    CHECK(!index.status().message().empty());
    return;
  }
  for (const BackupRun& run : index->runs) {
    for (const BackupPart* part : run.AllParts()) CheckStaysInside(run, *part);
  }
  const std::string written = index->Text();
  const absl::StatusOr<BackupIndex> again = BackupIndex::Parse(written);
  CHECK(again.ok() && again->Text() == written);
}

void Fuzz(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  CheckIndex(text);
  CheckProgress(text);
}

const FuzzTarget kTarget("backup_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::backup_fuzz
