#include "server/base/config/yaml_document.h"

#include <yaml-cpp/eventhandler.h>

#include <optional>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace trireme {
namespace {

// The parser finds empty documents forever in some malformed text.
constexpr int kEmptyDocumentsMax = 100;

// Notes where the first value that is not null begins.
class FirstYamlValue : public YAML::EventHandler {
 public:
  const std::optional<YAML::Mark>& mark() const { return mark_; }

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark& at, YAML::anchor_t) override { Note(at); }
  void OnScalar(const YAML::Mark& at, const std::string&, YAML::anchor_t,
                const std::string&) override {
    Note(at);
  }
  void OnSequenceStart(const YAML::Mark& at, const std::string&, YAML::anchor_t,
                       YAML::EmitterStyle::value) override {
    Note(at);
  }
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark& at, const std::string&, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {
    Note(at);
  }
  void OnMapEnd() override {}

 private:
  void Note(const YAML::Mark& at) { mark_ = mark_.value_or(at); }

  std::optional<YAML::Mark> mark_;
};

void RejectLaterDocuments(const std::string& text, ConfigErrors* errors) {
  std::istringstream input(text);
  YAML::Parser parser(input);
  FirstYamlValue first;
  parser.HandleNextDocument(first);
  FirstYamlValue later;
  for (int i = 0; i < kEmptyDocumentsMax && !later.mark().has_value(); ++i) {
    if (!parser.HandleNextDocument(later)) return;
  }
  errors->Add(later.mark().value_or(YAML::Mark::null_mark()),
              "a second YAML document begins, but a node reads only one; "
              "remove the `---` or `...` before it, or indent its keys like "
              "the first key of the file");
}

void RejectUnknownDirectives(const std::string& text, ConfigErrors* errors) {
  YAML::Mark mark;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (absl::StartsWith(line, "%") && !absl::StartsWith(line, "%YAML ") &&
        !absl::StartsWith(line, "%TAG "))
      errors->Add(mark, "unknown YAML directive; a comment begins with #");
    ++mark.line;
  }
}

}  // namespace

YAML::Node LoadYamlDocument(const std::string& text, ConfigErrors* errors) {
  // yaml-cpp does not end a comment at a lone CR.
  std::string lines = absl::StrReplaceAll(text, {{"\r\n", "\n"}, {"\r", "\n"}});
  RejectUnknownDirectives(lines, errors);
  // Without a marker at the end, a quote that is never closed would take the
  // rest of the file as its value.
  const std::string ended = absl::StrCat(lines, "\n...\n");
  try {
    RejectLaterDocuments(ended, errors);
  } catch (const YAML::ParserException& exception) {
    if (exception.msg != YAML::ErrorMsg::DOC_IN_SCALAR) throw;
    throw YAML::ParserException(YAML::Mark::null_mark(),
                                "a quote is never closed");
  }
  return YAML::Load(lines);
}

}  // namespace trireme
