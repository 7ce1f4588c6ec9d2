#include "client/cli/demo/demo_input.h"

#include <glob.h>

#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/cli/session/line_source.h"
#include "client/cli/session/open_file.h"
#include "client/status_macros.h"
#include "proto/common/text/line_reader.h"

namespace trireme::cli {
namespace {

constexpr char kSuffix[] = ".md5sums";

std::vector<std::string> Glob(const std::string& pattern) {
  glob_t found = {};
  std::vector<std::string> paths;
  if (glob(pattern.c_str(), 0, nullptr, &found) == 0) {
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  }
  globfree(&found);
  return paths;
}

std::string KeyOf(const std::string& path) {
  std::string name = std::filesystem::path(path).filename();
  if (absl::EndsWith(name, kSuffix)) name.resize(name.size() - 8);
  return name;
}

absl::Status AddFile(const std::string& path, DemoInput* input) {
  std::ifstream file;
  CLIENT_RETURN_IF_ERROR(OpenFile(path, file));
  KeyedLines key{KeyOf(path), {}};
  uint64_t bytes_read = 0;
  uint64_t bytes = 0;
  LineReader lines(LineSource(file, &bytes_read));
  for (absl::string_view line; lines.Next(&line);) {
    bytes += line.size();
    key.lines.emplace_back(line);
  }
  if (!lines.status().ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        path, ": line ", lines.number(), " ", lines.status().message()));
  }
  if (key.lines.empty()) return absl::OkStatus();
  input->bytes += bytes;
  input->records += key.lines.size();
  input->keys.push_back(std::move(key));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<DemoInput> ReadDemoInput(const std::string& where) {
  std::error_code error;
  const bool folder = std::filesystem::is_directory(where, error);
  std::vector<std::string> paths =
      Glob(folder ? absl::StrCat(where, "/*", kSuffix) : where);
  // In any other folder what there is to read is taken.
  const bool takes_what_it_can = folder && paths.empty();
  if (takes_what_it_can) paths = Glob(absl::StrCat(where, "/*"));
  DemoInput input;
  for (const std::string& path : paths) {
    if (!std::filesystem::is_regular_file(path, error)) continue;
    const absl::Status added = AddFile(path, &input);
    if (!added.ok() && !takes_what_it_can) return added;
  }
  if (input.records == 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "found no lines of text in ", where,
        "; choose other files with --input 'GLOB' or --input DIRECTORY"));
  }
  return input;
}

DemoInput MakePacedInput(const DemoInput& input, uint64_t records,
                         int key_count) {
  DemoInput paced;
  for (int i = 0; i < key_count; ++i) {
    paced.keys.push_back({absl::StrCat("paced-", i), {}});
  }
  size_t key = 0;
  size_t line = 0;
  for (; paced.records < records; ++paced.records) {
    const std::string& text = input.keys[key].lines[line];
    paced.keys[paced.records % key_count].lines.push_back(text);
    paced.bytes += text.size();
    if (++line == input.keys[key].lines.size()) {
      line = 0;
      key = (key + 1) % input.keys.size();
    }
  }
  return paced;
}

}  // namespace trireme::cli
