#include "storage/backup/run_choice.h"

#include <cstdint>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "storage/backup/queue_progress.h"
#include "storage/backup/restore_point.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kNamesListed = 10;
// The search only gives a warning, and a backup may have thousands of runs.
constexpr size_t kPredecessorRuns = 100;

std::string UtcText(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", time, absl::UTCTimeZone());
}

// StreamSearch looks for one name, from newer runs to older ones.
class StreamSearch {
 public:
  StreamSearch(const OpenedBackup& backup, std::string name)
      : backup_(backup), name_(std::move(name)) {}

  absl::StatusOr<std::optional<StreamInRun>> In(size_t run) {
    ASSIGN_OR_RETURN(std::vector<StreamInRun> streams,
                     StreamsOfRun(backup_, run));
    for (StreamInRun& stream : streams) {
      if (stream.name == name_) return std::move(stream);
      if (others_.size() <= kNamesListed) others_.insert(stream.name);
    }
    return std::nullopt;
  }

  // The newest stream of the name in the runs before `run`, other than
  // `except`.
  absl::StatusOr<std::optional<StreamInRun>> Before(
      size_t run, StreamId except, size_t runs_max = SIZE_MAX) {
    while (run-- > 0 && runs_max-- > 0) {
      ASSIGN_OR_RETURN(std::optional<StreamInRun> found, In(run));
      if (found.has_value() && found->id != except) return found;
    }
    return std::nullopt;
  }

  absl::Status NotFound(absl::string_view where) const {
    std::vector<std::string> names(others_.begin(), others_.end());
    if (names.size() > kNamesListed) names.back() = "...";
    return absl::NotFoundError(absl::StrCat(where, " has no stream ", name_,
                                            names.empty() ? "" : "; it has ",
                                            absl::StrJoin(names, ", ")));
  }

 private:
  const OpenedBackup& backup_;
  const std::string name_;
  std::set<std::string> others_;
};

// The stream that had the name before `stream` was created.
absl::StatusOr<std::optional<StreamInRun>> FindPredecessor(
    const BackupIndex& index, const StreamInRun& stream, StreamSearch& search) {
  size_t end = stream.run;
  while (end > 0 && index.runs[end - 1].started() > stream.created) --end;
  return search.Before(end, stream.id, kPredecessorRuns);
}

}  // namespace

absl::StatusOr<size_t> ChooseRun(const BackupIndex& index,
                                 const RunChoice& choice) {
  for (size_t run = index.runs.size(); run-- > 0;) {
    const BackupRun& candidate = index.runs[run];
    if ((choice.name.empty() || candidate.name == choice.name) &&
        (!choice.at.has_value() || candidate.started() <= *choice.at))
      return run;
  }
  return absl::NotFoundError(
      absl::StrCat("the backup has no run ",
                   choice.at.has_value() ? "at or before " + UtcText(*choice.at)
                                         : choice.name,
                   "; `trireme backup list` shows its runs"));
}

absl::StatusOr<std::vector<StreamInRun>> StreamsOfRun(
    const OpenedBackup& backup, size_t run) {
  ASSIGN_OR_RETURN(const RestorePoint point,
                   RestorePoint::Load(&backup, run, KeyWrappings()));
  std::vector<StreamInRun> streams;
  for (const auto& [id, stream] : point.catalog().streams) {
    ASSIGN_OR_RETURN(const auto ends, ShardEndsIn(point.run(), *stream));
    streams.push_back(
        {run, id, stream->name, stream->created,
         absl::c_any_of(ends, [](const auto& end) { return end.second > 0; })});
  }
  return streams;
}

absl::StatusOr<ChosenStream> ChooseStream(const OpenedBackup& backup,
                                          const std::string& name,
                                          const RunChoice& choice) {
  ASSIGN_OR_RETURN(const size_t run, ChooseRun(backup.index, choice));
  StreamSearch search(backup, name);
  ASSIGN_OR_RETURN(std::optional<StreamInRun> newest, search.In(run));
  if (!choice.name.empty()) {
    if (!newest.has_value()) return search.NotFound("run " + choice.name);
    return ChosenStream{*newest, std::nullopt};
  }
  if (!newest.has_value()) {
    ASSIGN_OR_RETURN(newest, search.Before(run, StreamId()));
  }
  if (!newest.has_value()) return search.NotFound("the backup");
  std::optional<StreamInRun> older = newest;
  while (!choice.at.has_value() && older.has_value() && !older->has_records) {
    ASSIGN_OR_RETURN(older, search.Before(older->run, older->id));
  }
  if (older.has_value() && older->id != newest->id)
    return ChosenStream{*older, newest};
  const auto predecessor = FindPredecessor(backup.index, *newest, search);
  // A damaged older catalog is no reason to fail.
  return ChosenStream{*newest, predecessor.value_or(std::nullopt)};
}

}  // namespace trireme
