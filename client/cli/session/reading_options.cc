#include "client/cli/session/reading_options.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "proto/common/filters/event_filter.h"
#include "proto/common/text/time_text.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {

void AddFilterOptions(CLI::App& app, client::RecordFilter& filter) {
  using Texts = std::vector<std::string>;
  app.add_option("--key", filter.partition_keys,
                 "Select the records with this partition key. Repeat it for "
                 "alternatives")
      ->type_name("KEY")
      ->check([](const std::string& key) {
        return IsUtf8(key) ? "" : "a partition key must be UTF-8";
      })
      ->allow_extra_args(false);
  const auto set_headers = [&filter](const Texts& texts) {
    for (const std::string& text : texts) {
      const size_t equals = text.find('=');
      if (equals == 0 || equals == std::string::npos ||
          !IsUtf8(text.substr(0, equals))) {
        throw CLI::ValidationError(
            "--header", absl::StrCat("'", text, "' is not NAME=VALUE"));
      }
      filter.headers.push_back(
          {text.substr(0, equals), text.substr(equals + 1)});
    }
  };
  app.add_option_function<Texts>(
         "--header", set_headers,
         "Select the records with this header. Repeat it to require several")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  const auto set_patterns = [&filter](const Texts& texts) {
    const absl::Status valid = EventFilter::Parse(texts).status();
    if (!valid.ok())
      throw CLI::ValidationError("--filter", std::string(valid.message()));
    filter.patterns = texts;
  };
  app.add_option_function<Texts>(
         "--filter", set_patterns,
         "Select the records that match this JSON pattern, such as "
         R"({"data":{"status":["paid"]}}. Repeat it for up to 5 alternatives)")
      ->type_name("PATTERN")
      ->allow_extra_args(false);
}

void AddUntilOption(CLI::App& app, client::ReadingOptions& reading) {
  const auto set = [&reading](const std::string& text) {
    reading.until_end = text == "end";
    if (!reading.until_end) reading.until = TimeOfOption("--until", text);
  };
  app.add_option_function<std::string>(
         "--until", set,
         "Exit after the records that arrived before this time, written as for "
         "--from, or with `end` after those that the stream has now")
      ->type_name("TIME");
}

int ExitCodeOfRead(Session& session, const client::ReadingOptions& reading) {
  const bool has_end =
      reading.until_end || reading.until != absl::InfiniteFuture();
  if (!has_end || !session.interrupt().cancelled()) return kExitOk;
  return session.Fail(absl::CancelledError());
}

absl::Time TimeOfOption(const std::string& option, const std::string& text) {
  if (const std::optional<absl::Time> time = ParseTimeText(text, absl::Now()))
    return *time;
  throw CLI::ValidationError(
      option,
      absl::StrCat("'", text, "' is not a time, such as ", kTimeExamples));
}

}  // namespace trireme::cli
