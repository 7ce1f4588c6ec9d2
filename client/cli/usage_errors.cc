#include "client/cli/usage_errors.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "proto/common/text/closest_word.h"
#include "proto/common/text/help_formatter.h"

namespace trireme::cli {
namespace {

// The program, followed by the commands that were parsed.
std::vector<const CLI::App*> ParsedCommands(const CLI::App& program) {
  std::vector<const CLI::App*> path = {&program};
  for (size_t i = 0; i < path.size(); ++i) {
    for (const CLI::App* child : path[i]->get_subcommands()) {
      if (!child->get_name().empty()) path.push_back(child);
    }
  }
  return path;
}

std::string ExplainMissingCommand(const CLI::App& parent,
                                  const std::string& parent_name,
                                  const std::vector<std::string>& unparsed) {
  std::vector<std::string> names;
  for (const CLI::App* command : VisibleCommands(parent))
    names.push_back(command->get_name());
  const std::string choices = absl::StrCat(
      "the commands of `", parent_name, "` are ", absl::StrJoin(names, ", "));
  if (unparsed.empty()) return absl::StrCat("a command is missing; ", choices);
  const std::optional<std::string> meant = ClosestWord(unparsed[0], names);
  return absl::StrCat(
      "unknown command `", unparsed[0], "`; ",
      meant.has_value()
          ? absl::StrCat("did you mean `", parent_name, " ", *meant, "`?")
          : choices);
}

std::string ExplainUnknownOption(const std::vector<const CLI::App*>& path,
                                 const std::string& word) {
  const std::string typed = word.substr(0, word.find('='));
  std::vector<std::string> names;
  for (const CLI::App* command : path) {
    for (const CLI::Option* option : VisibleOptions(*command)) {
      for (const std::string& name : option->get_lnames())
        names.push_back(name);
    }
  }
  const std::optional<std::string> meant = ClosestWord(typed.substr(2), names);
  return absl::StrCat("unknown option `", typed, "`",
                      meant.has_value()
                          ? absl::StrCat("; did you mean `--", *meant, "`?")
                          : "");
}

}  // namespace

std::string ParsedCommandName(const CLI::App& program) {
  return absl::StrJoin(ParsedCommands(program), " ",
                       [](std::string* out, const CLI::App* command) {
                         out->append(command->get_name());
                       });
}

std::string ExplainUsageError(const CLI::App& program,
                              const CLI::ParseError& error) {
  // Other errors stop the parser early, and already name their option.
  if (dynamic_cast<const CLI::RequiredError*>(&error) == nullptr &&
      dynamic_cast<const CLI::ExtrasError*>(&error) == nullptr)
    return error.what();
  const std::vector<const CLI::App*> path = ParsedCommands(program);
  std::vector<std::string> unparsed = program.remaining(/*recurse=*/true);
  std::erase(unparsed, "--");
  const auto is_option = [](const std::string& word) {
    return absl::StartsWith(word, "--");
  };
  const bool needs_command = !VisibleCommands(*path.back()).empty();
  if (needs_command && (unparsed.empty() || !is_option(unparsed[0])))
    return ExplainMissingCommand(*path.back(), ParsedCommandName(program),
                                 unparsed);
  // A misspelled option often causes the other errors, so it comes first.
  const auto option = std::find_if(unparsed.begin(), unparsed.end(), is_option);
  if (option != unparsed.end()) return ExplainUnknownOption(path, *option);
  if (unparsed.empty()) return error.what();
  return absl::StrCat("unexpected argument `", unparsed[0], "`");
}

}  // namespace trireme::cli
