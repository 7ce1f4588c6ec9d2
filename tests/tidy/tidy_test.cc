// The rules of the folders, checked: who may include whom, how long files and
// lines may be, which names say nothing. Reads the sources as text.
#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"

namespace trireme {
namespace {

namespace fs = std::filesystem;

struct SourceFile {
  std::string path;  // Relative to the top.
  std::vector<std::string> lines;
};

const std::vector<SourceFile>& Sources() {
  static const auto* const sources = [] {
    auto* const found = new std::vector<SourceFile>();
    for (const char* folder :
         {"proto", "storage", "replication", "server", "client", "tests"}) {
      for (const auto& entry : fs::recursive_directory_iterator(
               fs::path(TRIREME_SOURCE_DIR) / folder)) {
        const std::string extension = entry.path().extension();
        if (extension != ".h" && extension != ".cc" && extension != ".proto")
          continue;
        SourceFile& file = found->emplace_back();
        file.path = fs::relative(entry.path(), TRIREME_SOURCE_DIR);
        std::ifstream in(entry.path());
        for (std::string line; std::getline(in, line);) {
          file.lines.push_back(line);
        }
      }
    }
    return found;
  }();
  return *sources;
}

bool StartsWith(const std::string& text, const std::string& prefix) {
  return text.rfind(prefix, 0) == 0;
}

// What files below a prefix must not include; the longest prefix counts.
const std::map<std::string, std::vector<std::string>>& Forbidden() {
  static const auto* const rules =
      new std::map<std::string, std::vector<std::string>>{
          {"storage/",
           {"replication/", "server/", "client/", "tests/", "grpc", "rocksdb/",
            "trireme/v1/records", "trireme/v1/streams", "trireme/v1/cluster",
            "trireme/internal/replication", "boost/", "nghttp2/"}},
          {"proto/",
           {"storage/", "replication/", "server/", "client/", "tests/", "grpc",
            "rocksdb/", "boost/", "nghttp2/"}},
          {"proto/common/http/",
           {"storage/", "replication/", "server/", "client/", "tests/", "grpc",
            "rocksdb/", "nghttp2/"}},
          {"storage/objects/",
           {"storage/", "replication/", "server/", "client/", "tests/",
            "trireme/", "google/protobuf", "grpc", "rocksdb/", "boost/",
            "nghttp2/"}},
          // It reads the formats, but opens no store and no log.
          {"storage/backup/",
           {"storage/store/", "storage/log/", "storage/state/state_",
            "replication/", "server/", "client/", "tests/", "grpc", "rocksdb/",
            "boost/", "nghttp2/"}},
          {"storage/store/",
           {"replication/", "server/", "client/", "tests/", "grpc", "boost/",
            "nghttp2/"}},
          {"replication/raft/",
           {"replication/group", "replication/transport", "server/", "client/",
            "tests/", "grpc", "rocksdb/", "google/protobuf", "trireme/",
            "storage/store", "storage/base/clock", "thread", "mutex",
            "absl/synchronization", "chrono", "boost/", "nghttp2/"}},
          {"replication/",
           {"replication/transport/", "server/", "client/", "tests/",
            "rocksdb/", "storage/store", "trireme/v1/records",
            "trireme/v1/streams", "trireme/v1/cluster", "grpc", "boost/",
            "nghttp2/"}},
          {"replication/transport/",
           {"server/", "client/", "tests/", "rocksdb/", "storage/store",
            "boost/", "nghttp2/"}},
          {"server/",
           {"client/", "tests/", "rocksdb/", "grpc", "boost/", "nghttp2/"}},

          {"server/grpc/",
           {"client/", "tests/", "rocksdb/", "boost/", "nghttp2/"}},
          {"server/base/http/", {"client/", "tests/", "rocksdb/", "grpc"}},
          {"server/daemon/", {"client/", "tests/", "rocksdb/", "grpc"}},
          {"client/",
           {"server/", "replication/", "storage/", "tests/",
            "trireme/internal/", "boost/", "nghttp2/"}},
      };
  return *rules;
}

// What the server and the command line share; it knows neither.
bool IsForEverybody(const std::string& path) {
  return StartsWith(path, "storage/objects/") ||
         StartsWith(path, "storage/backup/");
}

const std::vector<std::string>* RulesFor(const std::string& path) {
  const std::vector<std::string>* rules = nullptr;
  size_t longest = 0;
  for (const auto& [prefix, forbidden] : Forbidden()) {
    if (StartsWith(path, prefix) && prefix.size() > longest) {
      longest = prefix.size();
      rules = &forbidden;
    }
  }
  return rules;
}

TEST(TidyTest, FoldersIncludeOnlyWhatTheyMay) {
  const std::regex include("^#include [<\"]([^>\"]+)[>\"]");
  for (const SourceFile& file : Sources()) {
    const std::vector<std::string>* const rules = RulesFor(file.path);
    if (rules == nullptr) continue;
    for (const std::string& line : file.lines) {
      std::smatch match;
      if (!std::regex_search(line, match, include)) continue;
      for (const std::string& forbidden : *rules) {
        // Our own server/grpc/ is not the library.
        if (forbidden == "grpc" && StartsWith(match[1], "replication/")) {
          continue;
        }
        if (IsForEverybody(match[1]) && !StartsWith(file.path, "proto/"))
          continue;
        EXPECT_FALSE(StartsWith(match[1], forbidden))
            << file.path << " must not include " << match[1];
      }
    }
  }
}

// The folders in the tables of docs/internals/layers.md, such as
// "server/base/api/", each with the number of its row.
std::map<std::string, size_t> FolderRows() {
  const std::regex heading(R"(^\| `([a-z/]+/)` \| \|$)");
  const std::regex folder("`([a-z_/]+/)`");
  std::map<std::string, size_t> rows;
  std::ifstream in(fs::path(TRIREME_SOURCE_DIR) / "docs/internals/layers.md");
  std::string top;
  size_t row = 0;
  for (std::string line; std::getline(in, line); ++row) {
    std::smatch match;
    if (line.empty()) {
      top.clear();
    } else if (std::regex_match(line, match, heading)) {
      top = match[1];
    } else if (!top.empty()) {
      const std::string cell = line.substr(0, line.find('|', 1));
      for (std::sregex_iterator at(cell.begin(), cell.end(), folder), end;
           at != end; ++at)
        rows[top + (*at)[1].str()] = row;
    }
  }
  return rows;
}

// The row of the deepest listed directory that contains the file.
const std::pair<const std::string, size_t>* RowOf(const std::string& path) {
  static const std::map<std::string, size_t> rows = FolderRows();
  const auto found = std::find_if(
      rows.rbegin(), rows.rend(),
      [&](const auto& row) { return StartsWith(path, row.first); });
  return found == rows.rend() ? nullptr : &*found;
}

std::string LayeredTreeOf(const std::string& path) {
  for (const char* top :
       {"proto/common/", "storage/", "server/", "client/cli/"}) {
    if (StartsWith(path, top)) return top;
  }
  return "";
}

TEST(TidyTest, AFolderIncludesOnlyThoseAboveItInTheArchitecture) {
  const std::regex include("^#include \"([^\"]+)\"");
  for (const SourceFile& file : Sources()) {
    const std::string top = LayeredTreeOf(file.path);
    if (top.empty()) continue;
    const auto* const own = RowOf(file.path);
    ASSERT_NE(own, nullptr) << "docs/internals/layers.md lacks " << file.path;
    for (const std::string& line : file.lines) {
      std::smatch match;
      if (!std::regex_search(line, match, include)) continue;
      const auto* const other = RowOf(match[1]);
      if (!StartsWith(match[1], top) || other == own) continue;
      EXPECT_TRUE(other != nullptr && other->second < own->second)
          << file.path << " must not include " << match[1];
    }
  }
}

TEST(TidyTest, OnlyPublicHeadersAreDirectlyInClient) {
  for (const SourceFile& file : Sources()) {
    if (fs::path(file.path).parent_path() != "client") continue;
    EXPECT_EQ(fs::path(file.path).extension(), ".h") << file.path;
    for (const std::string& line : file.lines) {
      EXPECT_FALSE(StartsWith(line, "#include \"client/internal/"))
          << file.path;
    }
  }
}

TEST(TidyTest, FilesAndLinesStayReadable) {
  constexpr size_t kLinesMax = 600;
  constexpr size_t kColumnsMax = 80;
  for (const SourceFile& file : Sources()) {
    EXPECT_LE(file.lines.size(), kLinesMax)
        << file.path << ": split it by duty";
    for (size_t i = 0; i < file.lines.size(); ++i) {
      if (StartsWith(file.lines[i], "#include")) continue;
      // Continuation bytes of UTF-8 take no column.
      size_t columns = 0;
      for (const unsigned char c : file.lines[i]) columns += (c & 0xC0) != 0x80;
      EXPECT_LE(columns, kColumnsMax) << file.path << ":" << i + 1;
    }
  }
}

TEST(TidyTest, FunctionsOfTheProductStayShort) {
  constexpr size_t kLinesMax = 70;
  for (const SourceFile& file : Sources()) {
    if (StartsWith(file.path, "tests/") || file.path.ends_with(".proto"))
      continue;
    size_t first = 0;
    bool is_open = false;
    for (size_t i = 0; i < file.lines.size(); ++i) {
      const std::string& line = file.lines[i];
      if (line.empty() || StartsWith(line, "namespace")) continue;
      if (!is_open && std::isalpha(static_cast<unsigned char>(line[0])))
        first = i;
      is_open |= line.back() == '{';
      if (line[0] != '}') continue;
      is_open = false;
      if (line != "}") continue;  // A type, a table or a namespace ends.
      EXPECT_LE(i - first + 1, kLinesMax) << file.path << ":" << first + 1;
    }
  }
}

// Removes the leading `if (...)`, `for (...)` and the like, unless they await.
std::string WithoutConditions(std::string statement) {
  static const std::regex head(R"(^[\s}]*(else\s+)?(if|for|while) \()");
  for (std::smatch match; std::regex_search(statement, match, head);) {
    size_t end = match.length();
    for (int depth = 1; depth > 0 && end < statement.size(); ++end) {
      if (statement[end] == '(') ++depth;
      if (statement[end] == ')') --depth;
    }
    if (statement.find("co_await") < end) break;
    statement.erase(0, end);
  }
  return statement;
}

// The last line of each statement with a co_await that GCC 12 may miscompile
// (docs/internals/threads.md#coroutines).
std::vector<size_t> RiskyAwaits(const std::vector<std::string>& lines) {
  static const std::regex no_code(R"("(\\.|[^"\\])*"|\s*//.*)");
  static const std::regex risky(
      R"([{}?]|&&|\|\||co_await.*co_await|\b(if|for|while) \()");
  std::vector<size_t> found;
  std::string statement;
  for (size_t i = 0; i < lines.size(); ++i) {
    statement += std::regex_replace(lines[i], no_code, "");
    if (statement.empty() ||
        std::string_view(";{}").find(statement.back()) == std::string::npos)
      continue;
    // A line may also end within the parentheses of a call or a loop.
    if (std::ranges::count(statement, '(') >
            std::ranges::count(statement, ')') &&
        statement.find("co_await") != std::string::npos)
      continue;
    if (statement.find("co_await") != std::string::npos &&
        std::regex_search(WithoutConditions(statement), risky))
      found.push_back(i + 1);
    statement.clear();
  }
  return found;
}

TEST(TidyTest, RiskyAwaitsAreRecognized) {
  const std::vector<std::string> lines = {
      "if (a && b) co_await F(\"{\");  // {",
      "co_await F({name});",
      "Status s = co_await F(a ? b",
      "                        : c);",
      "if (co_await F()) return;",
      "co_await F([name] {",
      "  G(name);",
      "});",
      "A a{co_await F()};",
      "for (A a : {b, c}) co_await F(a);"};
  EXPECT_EQ(RiskyAwaits(lines), std::vector<size_t>({2, 4, 5, 8, 9}));
}

TEST(TidyTest, NoAwaitHasAFormThatGccMiscompiles) {
  for (const SourceFile& file : Sources()) {
    const auto awaits = [](const std::string& line) {
      return line.find("co_await") != std::string::npos;
    };
    if (StartsWith(file.path, "tests/tidy/") ||
        std::ranges::none_of(file.lines, awaits))
      continue;
    for (const size_t line : RiskyAwaits(file.lines)) {
      ADD_FAILURE() << file.path << ":" << line
                    << ": move the rest into variables before the co_await";
    }
  }
}

TEST(TidyTest, NamesSayWhatAThingIs) {
  const std::regex declares("^(class|struct) ([A-Za-z0-9]+)");
  const std::regex says_nothing(
      "(Manager|Helper|Util|Utils|Handler|Impl|Processor)$");
  for (const SourceFile& file : Sources()) {
    for (const std::string& line : file.lines) {
      std::smatch match;
      if (!std::regex_search(line, match, declares)) continue;
      const std::string name = match[2];
      if (name == "RecordProcessor") continue;  // Kinesis's own term.
      EXPECT_FALSE(std::regex_search(name, says_nothing))
          << file.path << ": " << name;
    }
  }
}

// The linker would silently use one type's destructor for the other.
TEST(TidyTest, NoTwoTypesOfTheProductHaveTheSameName) {
  const std::regex opens(R"(namespace ([\w:]*) ?\{)");
  const std::regex defines(R"((?:class|struct) (\w+)(?: final)?(?: [:{].*)?)");
  std::map<std::string, std::string> places;
  for (const SourceFile& file : Sources()) {
    if (StartsWith(file.path, "tests/")) continue;
    std::vector<std::string> scopes = {""};
    for (const std::string& line : file.lines) {
      std::smatch match;
      if (StartsWith(line, "}  // namespace") && scopes.size() > 1) {
        scopes.pop_back();
      } else if (std::regex_match(line, match, opens)) {
        const std::string name = match.length(1) > 0 ? match[1] : file.path;
        scopes.push_back(scopes.back() + name + "::");
      } else if (std::regex_match(line, match, defines)) {
        const std::string name = scopes.back() + match[1].str();
        EXPECT_EQ(places.emplace(name, file.path).first->second, file.path)
            << name;
      }
    }
  }
  EXPECT_TRUE(places.contains("trireme::Broker"));
}

TEST(TidyTest, HeadersHaveGuardsNamedAfterTheirPath) {
  for (const SourceFile& file : Sources()) {
    if (fs::path(file.path).extension() != ".h") continue;
    std::string guard = "TRIREME_";
    for (const char c : file.path) {
      guard += std::isalnum(static_cast<unsigned char>(c))
                   ? static_cast<char>(std::toupper(c))
                   : '_';
    }
    guard += "_";
    const std::string expected = "#ifndef " + guard;
    EXPECT_NE(std::find(file.lines.begin(), file.lines.end(), expected),
              file.lines.end())
        << file.path << " lacks " << expected;
  }
}

// As links name it: "Files of lines" is files-of-lines.
std::string AnchorOf(const std::string& heading) {
  std::string anchor;
  for (const char c : heading) {
    const auto byte = static_cast<unsigned char>(c);
    if (std::isalnum(byte) || c == '-' || c == '_') {
      anchor += static_cast<char>(std::tolower(byte));
    } else if (c == ' ') {
      anchor += '-';
    }
  }
  return anchor;
}

// What there is to cite: pages, and their headings behind a '#'.
std::set<std::string> Pages() {
  std::set<std::string> found;
  const fs::path top = TRIREME_SOURCE_DIR;
  for (const auto& entry : fs::recursive_directory_iterator(top / "docs")) {
    const std::string page = fs::relative(entry.path(), top);
    if (entry.path().extension() != ".md") continue;
    found.insert(page);
    if (StartsWith(page, "docs/internals/decisions/"))
      found.insert(page.substr(0, 29));
    std::ifstream in(entry.path());
    for (std::string line; std::getline(in, line);) {
      const size_t text = line.find_first_not_of('#');
      if (text == 0 || text == std::string::npos || line[text] != ' ') continue;
      found.insert(page + "#" + AnchorOf(line.substr(text + 1)));
    }
  }
  return found;
}

TEST(TidyTest, CommentsCitePagesAndScenariosThatAreThere) {
  const std::set<std::string> pages = Pages();
  std::set<std::string> scenarios;
  for (const char* kind : {"raft", "stream"}) {
    for (const auto& entry : fs::directory_iterator(
             fs::path(TRIREME_SOURCE_DIR) / "tests/sim/scenarios" / kind)) {
      const std::string name = entry.path().filename();
      scenarios.insert(std::string(kind) + "/" + name.substr(0, 2));
    }
  }
  const std::regex page(R"((?:[\w/-]+/)?[\w-]+\.md(?:#[\w-]+)?)");
  const std::regex decision(R"(docs/internals/decisions/\d{4})");
  const std::regex scenario(R"(scenario (\w+/\d\d))");
  for (const SourceFile& file : Sources()) {
    for (const std::string& line : file.lines) {
      const size_t comment = line.find("//");
      if (comment == std::string::npos) continue;
      const std::string text = line.substr(comment);
      std::smatch cited;
      if (std::regex_search(text, cited, page)) {
        const std::string name = cited[0];
        EXPECT_TRUE(pages.contains(name) || pages.contains("docs/" + name) ||
                    fs::exists(fs::path(TRIREME_SOURCE_DIR) / name))
            << file.path << " cites " << name;
      } else if (std::regex_search(text, cited, decision)) {
        EXPECT_TRUE(pages.contains(cited[0])) << file.path << ": " << line;
      }
      if (std::regex_search(text, cited, scenario)) {
        EXPECT_TRUE(scenarios.contains(cited[1])) << file.path << ": " << line;
      }
    }
  }
}

}  // namespace
}  // namespace trireme
