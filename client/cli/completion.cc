#include "client/cli/completion.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "client/cli/output/exit_code.h"
#include "proto/common/text/help_formatter.h"

namespace trireme::cli {
namespace {

// COMP_WORDS would split an endpoint at its colons.
constexpr char kBashCompletion[] = R"sh(_trireme() {
  local line=${COMP_LINE:0:COMP_POINT} words
  read -ra words <<<"$line"
  [[ $line != *' ' ]] || words+=('')
  mapfile -t COMPREPLY < <("$1" __complete "${words[@]:1}" 2>/dev/null)
}
complete -o default -F _trireme trireme
)sh";

constexpr char kZshCompletion[] = R"sh(#compdef trireme
_trireme() {
  local -a found
  found=(${(f)"$(${words[1]} __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (($#found)); then compadd -- $found; else _files; fi
}
if [[ $funcstack[1] == _trireme ]]; then
  _trireme
else
  compdef _trireme trireme
fi
)sh";

constexpr char kFishCompletion[] = R"sh(function __trireme_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  $words[1] __complete $words[2..] "$current" 2>/dev/null | string match -r .+
  or __fish_complete_path "$current"
end
complete -c trireme -f -a '(__trireme_complete)'
)sh";

// What the words before the cursor say.
struct TypedLine {
  std::vector<const CLI::App*> commands;  // The program comes first.
  std::vector<std::string> global_options;
  std::vector<std::string> arguments;
  const CLI::Option* option_without_value = nullptr;
};

const CLI::Option* FindTypedOption(const TypedLine& line,
                                   const std::string& name) {
  for (const CLI::App* command : line.commands) {
    for (const CLI::Option* option : VisibleOptions(*command)) {
      if (option->nonpositional() && option->check_name(name)) return option;
    }
  }
  return nullptr;
}

TypedLine ReadTypedLine(const CLI::App& program,
                        absl::Span<const std::string> words) {
  TypedLine line{.commands = {&program}};
  bool is_global = false;
  for (const std::string& word : words) {
    if (std::exchange(line.option_without_value, nullptr) != nullptr) {
      if (is_global) line.global_options.push_back(word);
    } else if (absl::StartsWith(word, "--")) {
      const std::string name = word.substr(0, word.find('='));
      const CLI::Option* const option = FindTypedOption(line, name);
      if (option == nullptr || ValueNameOf(*option).empty()) continue;
      is_global = program.get_option_no_throw(name) == option;
      if (is_global) line.global_options.push_back(word);
      if (name == word) line.option_without_value = option;
    } else {
      const auto children = VisibleCommands(*line.commands.back());
      const auto child = std::find_if(
          children.begin(), children.end(),
          [&](const CLI::App* each) { return each->check_name(word); });
      if (child == children.end()) {
        line.arguments.push_back(word);
      } else {
        line.commands.push_back(*child);
      }
    }
  }
  return line;
}

// The names in the result of a list call. An error gives none, because a shell
// has no place to show it.
template <typename Item>
std::vector<std::string> NamesToComplete(
    const absl::StatusOr<std::vector<Item>>& items,
    const std::string& (Item::*name)() const) {
  std::vector<std::string> names;
  if (!items.ok()) return names;
  for (const Item& item : *items) names.push_back((item.*name)());
  return names;
}

// `kind` is STREAM, GROUP, QUEUE or CHANNEL.
std::vector<std::string> ListForCompletion(CLI::App& program, Session& session,
                                           const TypedLine& line,
                                           const std::string& kind) {
  try {
    program.require_subcommand(0, 1);
    program.parse(std::vector<std::string>(line.global_options.rbegin(),
                                           line.global_options.rend()));
  } catch (const CLI::ParseError&) {
    return {};
  }
  session.timeout = absl::Seconds(1);  // The shell waits for the result.
  const auto connected = session.client();
  if (!connected.ok()) return {};
  client::Client& client = **connected;
  if (kind == "STREAM")
    return NamesToComplete(client.ListStreams(),
                           &v1::StreamSummary::stream_name);
  if (kind == "QUEUE")
    return NamesToComplete(client.ListQueues(""), &v1::Queue::queue_name);
  if (kind == "CHANNEL")
    return NamesToComplete(client.ListChannels(""), &v1::Channel::channel_name);
  if (line.arguments.empty()) return {};
  return NamesToComplete(client.ListConsumerGroups(line.arguments[0]),
                         &v1::ConsumerGroupSummary::group_name);
}

std::vector<std::string> ContextsForCompletion() {
  std::vector<std::string> names;
  const auto contexts = Contexts::Load(Contexts::DefaultPath());
  if (!contexts.ok()) return names;
  for (const auto& [name, context] : contexts->all) names.push_back(name);
  return names;
}

// The option or argument whose value the cursor is in, if any.
const CLI::Option* OptionAtCursor(const TypedLine& line) {
  if (line.option_without_value != nullptr) return line.option_without_value;
  size_t index = 0;
  for (const CLI::Option* option : VisibleOptions(*line.commands.back())) {
    if (!option->nonpositional() && index++ == line.arguments.size())
      return option;
  }
  return nullptr;
}

// What an option or argument names, in capitals: STREAM for both `--stream` and
// the NAME of `stream delete`. It is empty for the name of something new.
std::string KindOfValue(const TypedLine& line, const CLI::Option& option) {
  const std::string name = option.get_name();
  if (option.nonpositional()) return absl::AsciiStrToUpper(name.substr(2));
  if (line.commands.back()->get_name() == "create") return "";
  return name == "NAME" ? absl::AsciiStrToUpper(line.commands[1]->get_name())
                        : name;
}

std::vector<std::string> CompletionCandidates(CLI::App& program,
                                              Session& session,
                                              const TypedLine& line,
                                              const std::string& typed) {
  std::vector<std::string> names;
  if (line.option_without_value == nullptr && absl::StartsWith(typed, "-")) {
    for (const CLI::App* command : line.commands) {
      for (const CLI::Option* option : VisibleOptions(*command)) {
        if (option->nonpositional()) names.push_back(option->get_name());
      }
    }
  } else if (const CLI::Option* const option = OptionAtCursor(line)) {
    const std::string kind = KindOfValue(line, *option);
    if (kind == "STREAM" || kind == "GROUP" || kind == "QUEUE" ||
        kind == "CHANNEL")
      return ListForCompletion(program, session, line, kind);
    if (kind == "CONTEXT") return ContextsForCompletion();
    if (kind == "FROM") return {"latest", "trim-horizon"};
    if (absl::StrContains(option->get_type_name(), '{'))
      return absl::StrSplit(ValueNameOf(*option), '|');
  } else {
    for (const CLI::App* command : VisibleCommands(*line.commands.back()))
      names.push_back(command->get_name());
  }
  return names;
}

}  // namespace

void AddCompletionCommand(CLI::App& program, Session& session) {
  const std::map<std::string, const char*> scripts = {{"bash", kBashCompletion},
                                                      {"fish", kFishCompletion},
                                                      {"zsh", kZshCompletion}};
  CLI::App* const command =
      program.add_subcommand("completion", "Print a shell completion script");
  command->footer(R"(
The script completes commands, options, contexts, and the names of streams,
consumer groups, queues and channels. The Debian package installs all three.

Examples:
  trireme completion bash >~/.local/share/bash-completion/completions/trireme
  trireme completion zsh >"${fpath[1]}/_trireme"
  trireme completion fish >~/.config/fish/completions/trireme.fish
)");
  const auto shell = std::make_shared<std::string>();
  command->add_option("SHELL", *shell, "bash, fish or zsh")
      ->required()
      ->check(CLI::IsMember({"bash", "fish", "zsh"}));
  command->callback([&session, scripts, shell] {
    session.command = [&session, script = scripts.at(*shell)] {
      session.console().out << script;
      return kExitOk;
    };
  });
}

void PrintCompletions(CLI::App& program, Session& session,
                      absl::Span<const std::string> words) {
  if (words.empty()) return;
  const std::string& typed = words.back();
  words.remove_suffix(1);
  // The words after "--" are another program's.
  if (std::find(words.begin(), words.end(), "--") != words.end()) return;
  const std::vector<std::string> candidates = CompletionCandidates(
      program, session, ReadTypedLine(program, words), typed);
  for (const std::string& name :
       std::set<std::string>(candidates.begin(), candidates.end())) {
    if (absl::StartsWith(name, typed)) session.console().out << name << "\n";
  }
}

}  // namespace trireme::cli
