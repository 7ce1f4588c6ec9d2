// trireme search: the records that the node finds in a stream.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/progress.h"
#include "client/cli/records/record_printer.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/reading_options.h"
#include "client/internal/format/aggregation.h"
#include "client/status_macros.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

constexpr uint64_t kFoundPerPageMax = 1'000;

struct SearchOptions {
  v1::SearchRecordsRequest request;
  std::string field;
  std::string header;
  absl::Time from = absl::InfinitePast();
  absl::Time until = absl::InfiniteFuture();
  uint64_t limit = 0;  // 0: none.
  bool raw = false;
  std::optional<RecordFormat> format;
};

absl::Time TimeOfFound(const google::protobuf::Timestamp& time) {
  return absl::FromUnixSeconds(time.seconds()) +
         absl::Nanoseconds(time.nanos());
}

v1::SearchRecordsRequest RequestOf(const SearchOptions& options) {
  v1::SearchRecordsRequest request = options.request;
  const absl::Time start =
      request.newest_first() ? options.until : options.from;
  if (start != absl::InfinitePast() && start != absl::InfiniteFuture())
    *request.mutable_timestamp() = client::FromTime(start).timestamp();
  const size_t field_end = options.field.find('=');
  request.set_json_field(options.field.substr(0, field_end));
  if (field_end != std::string::npos)
    request.set_json_value(options.field.substr(field_end + 1));
  const size_t name_end = options.header.find('=');
  request.set_header_name(options.header.substr(0, name_end));
  if (name_end != std::string::npos)
    request.set_header_value(options.header.substr(name_end + 1));
  return request;
}

client::UserRecord UserRecordOf(const v1::FoundRecord& found, bool raw) {
  return {{found.sequence_number(), found.sub_sequence_number()},
          found.has_sub_sequence_number(),
          TimeOfFound(found.approximate_arrival_timestamp()),
          found.partition_key(),
          "",
          found.has_decoded() && !raw ? found.decoded() : found.data(),
          client::CopyHeaders(found.headers())};
}

absl::Status PrintFound(Session& session, client::Client& client,
                        const SearchOptions& options) {
  RecordPrinter printer(session, options.format, nullptr, options.limit);
  Progress progress(session.console(), "search", 0);
  v1::SearchRecordsRequest request = RequestOf(options);
  uint64_t scanned = 0;
  uint64_t unreadable = 0;
  std::string reason;
  for (bool is_over = false; !is_over && printer.left() > 0;) {
    request.set_limit(
        static_cast<uint32_t>(std::min(printer.left(), kFoundPerPageMax)));
    CLIENT_ASSIGN_OR_RETURN(const v1::SearchRecordsResponse page,
                            client.SearchRecords(request));
    if (!page.records().empty()) progress.Finish();
    for (const v1::FoundRecord& found : page.records()) {
      const client::UserRecord record = UserRecordOf(found, options.raw);
      const absl::Time arrival = record.approximate_arrival_timestamp;
      if (arrival >= options.from && arrival < options.until)
        printer.Print(found.shard_id(), {&record, 1});
    }
    CLIENT_RETURN_IF_ERROR(printer.Flush());
    scanned += page.scanned_records();
    unreadable += page.unreadable_records();
    if (reason.empty()) reason = page.unreadable_reason();
    progress.Update(scanned,
                    absl::StrCat(Counted(scanned, "record"), " scanned, ",
                                 printer.printed(), " found"));
    const absl::Time reached = TimeOfFound(page.scanned_until());
    is_over = page.complete() ||
              (page.has_scanned_until() &&
               (request.newest_first() ? reached < options.from
                                       : reached >= options.until));
    request.set_cursor(page.cursor());
  }
  progress.Finish();
  if (unreadable > 0) {
    Warn(session,
         absl::StrCat("could not search ", Counted(unreadable, "record"),
                      ", for example because ", reason));
  }
  return absl::OkStatus();
}

int Search(Session& session, client::Client& client,
           const SearchOptions& options) {
  if (options.from >= options.until)
    return session.FailUsage("--from must be before --until");
  if (options.field.starts_with('=') || options.header.starts_with('='))
    return session.FailUsage("--field and --header need a name before the =");
  const absl::Status status = PrintFound(session, client, options);
  return status.ok() ? static_cast<int>(kExitOk) : session.Fail(status);
}

}  // namespace

void AddSearchCommand(CLI::App& app, Session& session) {
  CLI::App* search = app.add_subcommand(
      "search", "Find the records that contain a text or a JSON field");
  search->footer(absl::StrCat(R"(
The node reads all shards in the order of arrival, and decodes aggregated,
compressed, Avro and Protobuf records. A record must meet all conditions. Its
data is printed as it was decoded. See docs/guides/consuming.md.
)",
                              kRecordFormatHelp, R"(
Examples:
  trireme search orders "out of stock" --from 2h
  trireme search orders --field order.items.sku=A-17 --newest-first --limit 10
  trireme search orders --header trace --format json
)"));
  const auto options = std::make_shared<SearchOptions>();
  v1::SearchRecordsRequest& request = options->request;
  const auto is_text = [](const std::string& text) {
    return IsUtf8(text) ? "" : "it must be UTF-8";
  };
  search
      ->add_option("STREAM", *request.mutable_stream_name(),
                   "Name of the stream")
      ->required();
  search
      ->add_option("TEXT", *request.mutable_text(),
                   "Text in the key or the data, in any case")
      ->check(is_text);
  search
      ->add_option("--key", *request.mutable_partition_key(),
                   "Select the records with this partition key")
      ->type_name("KEY")
      ->check(is_text);
  search
      ->add_option("--field", options->field,
                   "Select the records with this JSON field, or value of it")
      ->type_name("PATH[=VALUE]")
      ->check(is_text);
  search
      ->add_option("--header", options->header,
                   "Select the records with this header, or value of it")
      ->type_name("NAME[=VALUE]")
      ->check(is_text);
  AddShardOption(*search, "--shard", *request.mutable_shard_id(),
                 "Search only this shard");
  const auto add_time = [&](const char* name, absl::Time* time,
                            const char* help) {
    const auto set = [name, time](const std::string& text) {
      *time = TimeOfOption(name, text);
    };
    search->add_option_function<std::string>(name, set, help)
        ->type_name("TIME");
  };
  add_time(
      "--from", &options->from,
      "Search the records from this time on, such as 10m for ten minutes ago");
  add_time("--until", &options->until, "Search the records before this time");
  search->add_flag_callback(
      "--newest-first", [&request] { request.set_newest_first(true); },
      "Search backward");
  AddLimitOption(*search, options->limit, "Exit after this many records");
  AddFormatOption(*search, options->format);
  search->add_flag("--raw", options->raw, "Print the data as it was put");
  RunWithClient(*search, session, options, Search);
}

}  // namespace trireme::cli
