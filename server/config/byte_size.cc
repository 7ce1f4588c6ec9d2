#include "server/config/byte_size.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <fstream>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

constexpr absl::string_view kLetters = "kmgt";
constexpr std::array<absl::string_view, 5> kUnits = {"", "KiB", "MiB", "GiB",
                                                     "TiB"};
constexpr uint64_t kBinary = 1024;

// Of one unit; 0: there is none of that name.
double BytesOfUnit(absl::string_view unit) {
  if (unit.empty() || unit == "b") return 1;
  const size_t power = kLetters.find(unit.front());
  if (power == absl::string_view::npos) return 0;
  const absl::string_view rest = unit.substr(1);
  if (!rest.empty() && rest != "b" && rest != "ib") return 0;
  const double base = rest == "b" ? 1000 : kBinary;
  return std::pow(base, static_cast<double>(power + 1));
}

// Digits with at most one point between them: no sign, no exponent.
std::optional<double> ParseAmount(absl::string_view digits) {
  double amount = 0;
  if (digits.empty() || !absl::ascii_isdigit(digits.front()) ||
      !absl::ascii_isdigit(digits.back()) ||
      !absl::SimpleAtod(digits, &amount)) {
    return std::nullopt;
  }
  return amount;
}

// Splits behind the number; spaces between it and the unit are left out.
std::pair<absl::string_view, absl::string_view> Split(absl::string_view text) {
  const size_t end =
      std::min(text.find_first_not_of("0123456789."), text.size());
  return {text.substr(0, end),
          absl::StripLeadingAsciiWhitespace(text.substr(end))};
}

}  // namespace

std::optional<uint64_t> ParseByteSize(absl::string_view text) {
  const auto [digits, unit] = Split(text);
  // Exactly, where a double would round.
  uint64_t whole = 0;
  if (unit.empty() && absl::SimpleAtoi(digits, &whole)) return whole;
  const std::optional<double> amount = ParseAmount(digits);
  const double unit_bytes = BytesOfUnit(absl::AsciiStrToLower(unit));
  if (!amount.has_value() || unit_bytes == 0) return std::nullopt;
  const double bytes = *amount * unit_bytes;
  constexpr double kBytesEnd = 18446744073709551616.0;  // 2^64
  if (bytes >= kBytesEnd) return std::nullopt;
  return static_cast<uint64_t>(bytes);
}

std::optional<uint64_t> ParseByteSizeOrPart(absl::string_view text,
                                            uint64_t whole) {
  const auto [digits, unit] = Split(text);
  if (unit != "%") return ParseByteSize(text);
  constexpr double kPercents = 100;
  const std::optional<double> percents = ParseAmount(digits);
  if (!percents.has_value() || *percents > kPercents) return std::nullopt;
  return static_cast<uint64_t>(static_cast<double>(whole) * *percents /
                               kPercents);
}

std::string ByteSizeText(uint64_t bytes) {
  size_t unit = 0;
  while (bytes > 0 && bytes % kBinary == 0 && unit + 1 < kUnits.size()) {
    bytes /= kBinary;
    ++unit;
  }
  return absl::StrCat(bytes, kUnits[unit]);
}

std::optional<uint64_t> CgroupMemoryLimit(const std::string& root) {
  std::optional<uint64_t> lowest;
  // A container may see its own cgroup at the top of the mount, whatever its
  // path is, so the search does not stop at directories that are missing.
  const auto search = [&](const char* mount, std::string path,
                          const char* file) {
    while (true) {
      uint64_t limit = 0;
      // Without a limit the file has "max", or a number far above any memory.
      if (std::ifstream(absl::StrCat(root, mount, path, file)) >> limit &&
          limit > 0) {
        lowest = std::min(lowest.value_or(limit), limit);
      }
      const size_t slash = path.rfind('/');
      if (slash == std::string::npos) return;
      path.resize(slash);
    }
  };
  std::string v1_path;
  std::string v2_path;
  std::ifstream cgroups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(cgroups, line);) {
    // ID:CONTROLLERS:PATH; the line of v2 names no controllers.
    const std::vector<std::string> fields =
        absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    if (fields[1].empty()) v2_path = fields[2];
    if (absl::StrContains("," + fields[1] + ",", ",memory,"))
      v1_path = fields[2];
  }
  search("/sys/fs/cgroup", v2_path, "/memory.max");
  search("/sys/fs/cgroup/memory", v1_path, "/memory.limit_in_bytes");
  return lowest;
}

uint64_t MachineMemoryBytes() {
  const auto pages = static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES));
  const uint64_t bytes = pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(bytes, CgroupMemoryLimit(/*root=*/"").value_or(bytes));
}

}  // namespace trireme
