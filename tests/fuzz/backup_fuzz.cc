// What a backup's place answers: an index, the configuration and the answers of
// S3. An index that is taken is written and read again as it is, and names
// nothing outside of its place.
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "storage/backup/backup_index.h"
#include "storage/base/check.h"
#include "storage/objects/aws_profile.h"
#include "storage/objects/s3_answer.h"

namespace trireme {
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

void CheckAnswer(const std::string& text) {
  for (const int http_status : {200, 404, 416, 503}) {
    S3Answer answer;
    answer.http_status = http_status;
    answer.body = text;
    CHECK(StatusOf(answer).ok() == (http_status == 200));
  }
  for (const char c : XmlText(text, "Code")) {
    CHECK(static_cast<unsigned char>(c) >= ' ');
  }
}

}  // namespace
}  // namespace trireme

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  trireme::CheckIndex(text);
  trireme::CheckProgress(text);
  trireme::XmlTexts(text, "Contents", "Key");
  trireme::CheckAnswer(text);
  trireme::ReadAwsProfile(text, "default");
  return 0;
}
