// HelpFormatter lays out the --help of both programs in 80 columns. The CLI
// reference and the man pages are generated from this layout
// (docs/reference/generate/help_text.py). It has no source file, so that only
// the targets that parse a command line depend on CLI11.
#ifndef TRIREME_PROTO_COMMON_TEXT_HELP_FORMATTER_H_
#define TRIREME_PROTO_COMMON_TEXT_HELP_FORMATTER_H_

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace trireme {

// The subcommands that users can type. CLI11 also counts option groups, which
// have no name.
inline std::vector<const CLI::App*> VisibleCommands(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App* child) {
    return !child->get_name().empty() && !child->get_group().empty();
  });
}

// The arguments and options that are not hidden, with those of option groups.
inline std::vector<const CLI::Option*> VisibleOptions(const CLI::App& command) {
  std::vector<const CLI::App*> owners = command.get_subcommands(
      [](const CLI::App* child) { return child->get_name().empty(); });
  owners.insert(owners.begin(), &command);
  // Current versions of CLI11 list these among the command's options.
  std::vector<const CLI::Option*> inherited;
  if (command.get_parent() != nullptr)
    inherited = command.get_parent()->get_options();
  std::vector<const CLI::Option*> options;
  for (const CLI::App* owner : owners) {
    for (const CLI::Option* option : owner->get_options()) {
      const bool is_inherited_help =
          owner != &command && option == owner->get_help_ptr();
      const bool is_inherited =
          std::ranges::find(inherited, option) != inherited.end();
      if (!option->get_group().empty() && !is_inherited_help && !is_inherited)
        options.push_back(option);
    }
  }
  return options;
}

// What an option takes: "FILE", or "table|json" for a choice. It is empty for a
// flag. CLI11 appends the descriptions of validators, as in
// "TEXT:{table,json}".
inline std::string ValueNameOf(const CLI::Option& option) {
  if (option.get_expected_max() == 0 || option.get_type_size() == 0) return "";
  std::string name = option.get_type_name();
  const size_t open = name.find('{');
  if (open != std::string::npos) {
    return absl::StrReplaceAll(name.substr(open + 1, name.find('}') - open - 1),
                               {{",", "|"}});
  }
  for (const char* path : {"FILE", "DIR"}) {
    if (absl::EndsWith(name, absl::StrCat(":", path))) return path;
  }
  const std::string type = name.substr(0, name.find(':'));
  if (type == "TEXT") return "TEXT";
  return type == "INT" || type == "UINT" || type == "FLOAT" ? "NUMBER" : name;
}

class HelpFormatter : public CLI::FormatterBase {
 public:
  std::string make_help(const CLI::App* command, std::string name,
                        CLI::AppFormatMode /*mode*/) const override {
    std::string arguments;
    std::string options;
    std::string usage = absl::StrCat("Usage: ", name, " [OPTIONS]");
    for (const CLI::Option* option : VisibleOptions(*command)) {
      if (option->nonpositional()) {
        options += Row(OptionHead(*option), Describe(*option));
      } else {
        arguments += Row(option->get_name(true), Describe(*option));
        absl::StrAppend(&usage, " ", ArgumentUsage(*option));
      }
    }
    std::string commands;
    for (const CLI::App* child : VisibleCommands(*command)) {
      commands += Row(child->get_name(),
                      child->get_description() + Aliases(child->get_aliases()));
    }
    const std::string footer = command->get_footer();
    const absl::string_view notes = absl::StripPrefix(footer, "\n");
    return absl::StrCat(
        Wrap("", command->get_description(), 0), "\n", usage,
        commands.empty() ? "\n" : " COMMAND\n", Section("Arguments", arguments),
        Section("Options", options), Section("Subcommands", commands), "\n",
        notes, notes.empty() || absl::EndsWith(notes, "\n") ? "" : "\n");
  }

 private:
  static constexpr size_t kColumns = 80;
  static constexpr size_t kDescriptionColumn = 28;

  static std::string Section(absl::string_view title, const std::string& rows) {
    return rows.empty() ? "" : absl::StrCat("\n", title, ":\n", rows);
  }

  // The start of a note such as "[default: 1]" is not separated from its value.
  static std::vector<std::string> Words(absl::string_view text) {
    std::vector<std::string> words;
    bool is_in_note = false;
    for (const absl::string_view word :
         absl::StrSplit(text, absl::ByAnyChar(" \n"), absl::SkipEmpty())) {
      if (is_in_note) {
        absl::StrAppend(&words.back(), " ", word);
      } else {
        words.emplace_back(word);
      }
      is_in_note = word.front() == '[' && !absl::StrContains(word, ']');
    }
    return words;
  }

  // Continues `line` with the words of `text`, which start in column `indent`.
  static std::string Wrap(std::string line, absl::string_view text,
                          size_t indent) {
    std::string lines;
    for (const std::string& word : Words(text)) {
      if (line.size() > indent && line.size() + 1 + word.size() > kColumns) {
        absl::StrAppend(&lines, line, "\n");
        line.clear();
      }
      line.resize(line.size() > indent ? line.size() + 1 : indent, ' ');
      absl::StrAppend(&line, word);
    }
    return absl::StrCat(lines, line, "\n");
  }

  static std::string Row(absl::string_view head, absl::string_view text) {
    const std::string start = absl::StrCat("  ", head);
    if (start.size() + 2 <= kDescriptionColumn || text.empty())
      return Wrap(start, text, kDescriptionColumn);
    return absl::StrCat(start, "\n", Wrap("", text, kDescriptionColumn));
  }

  static std::string Aliases(const std::vector<std::string>& names) {
    if (names.empty()) return "";
    return absl::StrCat(" [alias: ", absl::StrJoin(names, ", "), "]");
  }

  static std::string ArgumentUsage(const CLI::Option& argument) {
    const std::string name = absl::StrCat(
        argument.get_name(true), argument.get_expected_max() > 1 ? "..." : "");
    return argument.get_required() ? name : absl::StrCat("[", name, "]");
  }

  static std::string OptionHead(const CLI::Option& option) {
    const std::string value = ValueNameOf(option);
    return absl::StrCat(
        absl::StrReplaceAll(option.get_name(false, true), {{",", ", "}}),
        value.empty() ? "" : " ", value);
  }

  static std::string Describe(const CLI::Option& option) {
    std::string text = option.get_description();
    if (option.get_required() && option.nonpositional()) text += " [required]";
    if (!option.get_default_str().empty() &&
        !absl::StrContains(text, "[default"))
      absl::StrAppend(&text, " [default: ", option.get_default_str(), "]");
    if (!option.get_envname().empty())
      absl::StrAppend(&text, " [env: ", option.get_envname(), "]");
    std::vector<std::string> needed;
    for (const CLI::Option* other : option.get_needs())
      needed.push_back(other->get_name());
    std::sort(needed.begin(), needed.end());
    if (!needed.empty())
      absl::StrAppend(&text, " [needs ", absl::StrJoin(needed, ", "), "]");
    return text;
  }
};

// Call it before adding subcommands, which inherit the layout.
inline void UseHelpFormatter(CLI::App& program) {
  program.formatter(std::make_shared<HelpFormatter>());
  program.set_help_flag("-h,--help", "Print this help and exit");
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_HELP_FORMATTER_H_
