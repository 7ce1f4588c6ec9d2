// The format is a line of words, followed by the lanes' states. The line is
// "windows SETTINGS SEQUENCE SUB_SEQUENCE", and then for each lane
// "SEQUENCE SUB_SEQUENCE START_SECOND STATE_BYTES".
#include "client/internal/batch/window_progress.h"

#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace trireme::client {
namespace {

constexpr absl::string_view kProgressTag = "windows";
constexpr size_t kWordsPerPart = 4;

std::string PositionWords(const RecordPosition& position) {
  return absl::StrCat(" ", position.sequence_number, " ",
                      position.sub_sequence_number);
}

}  // namespace

std::optional<WindowProgress> WindowProgress::Parse(absl::string_view bytes) {
  const size_t line_end = bytes.find('\n');
  if (line_end == absl::string_view::npos) return std::nullopt;
  const std::vector<std::string> words =
      absl::StrSplit(bytes.substr(0, line_end), ' ');
  absl::string_view states = bytes.substr(line_end + 1);
  WindowProgress progress;
  if (words.size() % kWordsPerPart != 0 || words[0] != kProgressTag ||
      !absl::SimpleAtoi(words[3], &progress.newest.sub_sequence_number))
    return std::nullopt;
  progress.settings = words[1];
  progress.newest.sequence_number = words[2];
  for (size_t i = kWordsPerPart; i < words.size(); i += kWordsPerPart) {
    LaneProgress& lane = progress.lanes.emplace_back();
    lane.finished.sequence_number = words[i];
    size_t size = 0;
    if (!absl::SimpleAtoi(words[i + 1], &lane.finished.sub_sequence_number) ||
        !absl::SimpleAtoi(words[i + 3], &size) || size > states.size())
      return std::nullopt;
    if (int64_t start = 0; absl::SimpleAtoi(words[i + 2], &start))
      lane.window_start = absl::FromUnixSeconds(start);
    lane.state = std::string(states.substr(0, size));
    states.remove_prefix(size);
  }
  return progress;
}

std::string WindowProgress::Encode() const {
  const std::string head =
      absl::StrCat(kProgressTag, " ", settings, PositionWords(newest));
  std::string all = head;
  for (const LaneProgress& lane : lanes) {
    absl::StrAppend(&all, PositionWords(lane.finished), " ");
    if (lane.window_start.has_value())
      absl::StrAppend(&all, absl::ToUnixSeconds(*lane.window_start));
    absl::StrAppend(&all, " ", lane.state.size());
  }
  all += '\n';
  for (const LaneProgress& lane : lanes) all += lane.state;
  return all.size() <= kBytesMax ? std::move(all) : head + '\n';
}

}  // namespace trireme::client
