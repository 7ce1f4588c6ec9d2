// trireme put: one record, or a record for each line or CSV row of the input.
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/progress.h"
#include "client/cli/output/table.h"
#include "client/cli/records/put_input.h"
#include "client/cli/records/put_options.h"
#include "client/cli/records/put_tally.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/line_source.h"
#include "client/cli/session/open_file.h"
#include "client/error.h"
#include "client/producer.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/text/utf8.h"
#include "proto/common/text/whole_file.h"

namespace trireme::cli {
namespace {

const std::map<std::string, client::Delivery> kDeliveries = {
    {"exactly-once", client::Delivery::kExactlyOnce},
    {"at-least-once", client::Delivery::kAtLeastOnce},
    {"at-most-once", client::Delivery::kAtMostOnce}};

constexpr char kDryRunSucceeded[] = "DryRunOperationException";

int PutOne(Session& session, const PutOptions& options) {
  if (!options.force && (absl::StartsWith(options.data, "file://") ||
                         absl::StartsWith(options.data, "fileb://"))) {
    return session.FailUsage(
        "--data does not read files; use --data-file FILE to write the "
        "contents of a file, or add --force to write this text itself");
  }
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  v1::PutRecordRequest request;
  request.set_stream_name(options.stream);
  request.set_partition_key(options.random_key ? RandomKey() : options.key);
  request.set_data(options.data);
  if (options.data_file.has_value()) {
    const auto data = ReadWholeFile("", *options.data_file, kRecordBytesMax);
    if (!data.ok())
      return session.FailUsage(std::string(data.status().message()));
    request.set_data(*data);
  }
  request.set_explicit_hash_key(options.hash_key);
  for (const client::Header& header : options.headers) {
    v1::RecordHeader& added = *request.add_headers();
    added.set_name(header.name);
    added.set_value(header.value);
  }
  request.set_dry_run(options.dry_run);
  const auto response = (*client)->PutRecord(request);
  if (client::Reason(response.status()) == kDryRunSucceeded) {
    return Conclude(session, absl::OkStatus(), {{"DryRun", "succeeded"}},
                    "the put would succeed; nothing was written");
  }
  if (!response.ok()) return session.Fail(response.status());
  if (session.json()) {
    return ShowJson(session, {{"ShardId", response->shard_id()},
                              {"SequenceNumber", response->sequence_number()}});
  }
  Table table({{"SHARD"}, {"SEQUENCE NUMBER"}});
  table.AddRow({response->shard_id(), response->sequence_number()});
  return ShowTable(session, table);
}

// What is wrong with --key; empty when it is right.
std::string CheckKey(const std::string& key) {
  if (!IsUtf8(key)) return "is not UTF-8";
  const size_t characters = Utf8Characters(key);
  if (1 <= characters && characters <= kKeyCharactersMax) return "";
  return absl::StrCat("must have 1 to ", kKeyCharactersMax, " characters, not ",
                      characters);
}

// `is_auto`: a record that is sent again may go to another shard.
client::Delivery DeliveryOf(const PutOptions& options, bool is_auto) {
  if (!options.delivery.empty()) return kDeliveries.at(options.delivery);
  return is_auto ? client::Delivery::kAtLeastOnce
                 : client::Delivery::kExactlyOnce;
}

// Why the options do not fit the stream; empty when they do.
std::string CheckDistribution(const PutOptions& options, bool is_auto) {
  const auto conflict = [&](absl::string_view option, absl::string_view why) {
    return absl::StrCat(option, " cannot be used with stream '", options.stream,
                        "': its record distribution strategy is ", why);
  };
  if (is_auto &&
      DeliveryOf(options, is_auto) == client::Delivery::kExactlyOnce) {
    return conflict("--delivery exactly-once", "AUTO");
  }
  if (is_auto && options.aggregate) return conflict("--aggregate", "AUTO");
  if (!is_auto && options.no_key) {
    return conflict("--no-key", "not AUTO; use --random-key instead");
  }
  return "";
}

// The options that choose the partition key.
std::vector<absl::string_view> KeyOptionsOf(const PutOptions& options) {
  std::vector<absl::string_view> given;
  if (!options.key.empty()) given.emplace_back("--key");
  if (options.key_field > 0) given.emplace_back("--key-field");
  if (options.key_json) given.emplace_back("--key-json");
  if (options.key_column) given.emplace_back("--key-column");
  if (options.random_key) given.emplace_back("--random-key");
  // Released versions accept these two together, and --no-key wins.
  if (options.no_key && options.key_field == 0) given.emplace_back("--no-key");
  return given;
}

bool IsTerminalInput(const std::istream& in) {
  return &in == &std::cin && isatty(STDIN_FILENO) == 1;
}

absl::string_view UnitOf(PutOptions::Input input) {
  if (input == PutOptions::Input::kJson) return "value";
  return input == PutOptions::Input::kCsv ? "row" : "line";
}

// One run of `put` over an input that is open.
class InputPut {
 public:
  // `bytes` is the size of the input, or 0 if that is unknown.
  InputPut(Session& session, const PutOptions& options, std::istream& in,
           uint64_t bytes)
      : session_(session),
        options_(options),
        in_(in),
        is_typed_(IsTerminalInput(in)),
        tally_(session, UnitOf(options.input)),
        progress_(session.console(), "put", bytes) {}

  int Run(client::Client& client, client::Delivery delivery) {
    if (is_typed_) {
      session_.console().err << "trireme: reading records from the terminal, "
                                "one per line; press Ctrl-D to finish\n";
    }
    const LineSource source(in_, &bytes_read_);
    if (options_.input == PutOptions::Input::kJson) {
      JsonInput values(source, options_);
      return PutAll(client, delivery, values);
    }
    if (options_.input != PutOptions::Input::kCsv) {
      LineInput lines(source, options_, tally_);
      const absl::Status first_line = lines.ReadFirstLine();
      return first_line.ok() ? PutAll(client, delivery, lines)
                             : Reject(first_line);
    }
    CsvInput rows(source, options_, tally_);
    const absl::Status header = rows.ReadHeader();
    return header.ok() ? PutAll(client, delivery, rows) : Reject(header);
  }

 private:
  // Ctrl-C or a read error may have cut off what was rejected.
  int Reject(const absl::Status& why) {
    if (session_.interrupt().cancelled() || in_.bad())
      return session_.Fail(absl::DataLossError("cannot read the input"));
    return session_.FailUsage(
        absl::StrCat("nothing was written: ", why.message()));
  }

  template <typename Input>
  int PutAll(client::Client& client, client::Delivery delivery, Input& input) {
    const absl::Time start = absl::Now();
    client::ProducerOptions settings;
    settings.stream_name = options_.stream;
    settings.delivery_timeout = session_.timeout;
    settings.keys_optional = options_.no_key;
    settings.delivery = delivery;
    settings.ordered = !options_.unordered;
    settings.waits_while_progressing = true;
    if (options_.aggregate) settings.aggregation.emplace();
    if (!options_.compress) settings.compression.reset();
    client::Producer producer(client, settings);
    uint64_t line = 0;
    while (!session_.interrupt().cancelled() && !tally_.ends()) {
      std::optional<InputRecord> next = input.Next();
      // What Ctrl-C or a read error cut off is no line.
      if (!next || in_.bad() || session_.interrupt().cancelled()) break;
      line = next->position.line;
      Send(producer, *next);
      // The bar would overwrite what the user types.
      if (is_typed_ || !progress_.IsDue()) continue;
      progress_.Update(bytes_read_, FormatCount(tally_.written()) + " written");
    }
    if (in_.bad()) {
      tally_.Add({line + 1},
                 absl::DataLossError("cannot read the rest of the input"));
    }
    producer.Close();
    progress_.Finish();
    return tally_.Report(absl::Now() - start,
                         producer.metrics().user_records_data_put);
  }

  void Send(client::Producer& producer, InputRecord& next) {
    if (!next.record.ok())
      return tally_.Add(next.position, next.record.status());
    if (!options_.headers.empty()) next.record->headers = options_.headers;
    const absl::Status accepted =
        producer.Put(*std::move(next.record), CallbackFor(next.position));
    if (!accepted.ok()) tally_.Add(next.position, accepted);
  }

  // A callback with more than two words costs an allocation.
  client::PutCallback CallbackFor(InputPosition position) {
    if (position.row != 0 && position.row != position.line)
      return [this, position](const auto& put) { tally_.Add(position, put); };
    return [this, line = position.line](const auto& put) {
      tally_.Add({line}, put);
    };
  }

  // Set at construction.
  Session& session_;
  const PutOptions& options_;
  std::istream& in_;
  const bool is_typed_;

  PutTally tally_;
  Progress progress_;
  uint64_t bytes_read_ = 0;
};

int PutFrom(Session& session, PutOptions options, std::istream& in,
            uint64_t bytes) {
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  // Fail at once and by name, not once for each line.
  const auto summary = (*client)->DescribeStreamSummary(options.stream);
  if (!summary.ok()) return session.Fail(summary.status());
  const bool is_auto = summary->record_distribution_strategy() == v1::AUTO;
  const std::string conflict = CheckDistribution(options, is_auto);
  if (!conflict.empty()) return session.FailUsage(conflict);
  // With --lines the default key is the line itself.
  if (options.input != PutOptions::Input::kLines &&
      KeyOptionsOf(options).empty()) {
    (is_auto ? options.no_key : options.random_key) = true;
  }
  return InputPut(session, options, in, bytes)
      .Run(**client, DeliveryOf(options, is_auto));
}

int PutStandardInput(Session& session, const PutOptions& options) {
  std::istream& in = session.console().in;
  // A script that forgot --data must fail instead of writing nothing.
  if (options.input == PutOptions::Input::kStandardInput &&
      !IsTerminalInput(in) && in.peek() == std::istream::traits_type::eof()) {
    if (session.interrupt().cancelled()) {
      return session.Fail(absl::CancelledError());
    }
    return session.FailUsage(
        "no records to write: standard input is empty; pipe records in, or use "
        "--data, --lines or --csv (`--lines -` accepts empty input)");
  }
  return PutFrom(session, options, in, 0);
}

int PutFile(Session& session, const PutOptions& options) {
  std::ifstream file;
  const absl::Status opened = OpenFile(options.file, file);
  if (!opened.ok()) return session.FailUsage(std::string(opened.message()));
  // A named pipe has no size.
  std::error_code error;
  const uint64_t bytes = std::filesystem::file_size(options.file, error);
  return PutFrom(session, options, file, error ? 0 : bytes);
}

int Put(Session& session, const PutOptions& options) {
  const std::vector<absl::string_view> keys = KeyOptionsOf(options);
  if (keys.size() > 1) {
    return session.FailUsage(
        absl::StrCat(keys[0], " and ", keys[1], " cannot be used together"));
  }
  if (options.input != PutOptions::Input::kData) {
    if (options.dry_run)
      return session.FailUsage("--dry-run requires --data or --data-file");
    return options.file == "-" ? PutStandardInput(session, options)
                               : PutFile(session, options);
  }
  if (keys.empty()) {
    return session.FailUsage(
        absl::StrCat(options.data_file ? "--data-file" : "--data",
                     " needs a partition key; add --key KEY or --random-key"));
  }
  return PutOne(session, options);
}

constexpr char kPutFooter[] = R"(
Without an option that names the input, each line of standard input is a record.

Records with the same partition key go to the same shard. Without a key option,
records from standard input, --csv or --json get random keys (none on an AUTO
stream), and with --lines the key is the first 256 characters of the line.

Records with the same key are stored in input order, also through throttling,
failures and resharding. That does not hold with --unordered, with another
--delivery than exactly-once, or on an AUTO stream.

Text is UTF-8, unless a byte-order mark selects UTF-16 or UTF-32. It may have
any line endings. A line or row that cannot become a record is reported with its
line number and skipped. The others are written, and the exit code is 5.
Blank lines at the end are skipped, and so are final CSV rows such as ",,,".

If the start of the input suggests a mistake, nothing is written, the exit code
is 2, and the error names the option to use. That applies to indented JSON
without --json, JSON with --key-field, --data file://PATH, and a CSV header that
is empty, has an ambiguous delimiter or has fewer fields than the first row.

Records read from the input are retried and written exactly once within one run
(at least once on an AUTO stream). Running the command again writes them again.
A record whose retries end without a response is counted as unknown: it may have
been written. Ctrl-C stops the command and prints the counts so far.

To read what --aggregate wrote, use `get --deaggregate` or `tail --deaggregate`.
Records with headers are not aggregated.

Examples:
  trireme put orders --key customer-7 --data '{"total": 12}'
  echo hello | trireme put orders
  trireme put orders --lines orders.jsonl --key-json customer.id
  trireme put orders --json export.json --key-json customer.id
  trireme put orders --csv orders.csv --key-column customer --as-json
  trireme put access --lines /var/log/access.log --key-field 1
  trireme put orders --lines orders.jsonl --header source=import
  journalctl -f | trireme put journal --key "$HOSTNAME"
)";

// The options that choose the input.
struct PutInputOptions {
  CLI::Option* data;
  CLI::Option* lines;
  CLI::Option* csv;
  CLI::Option* json;
  CLI::Option* data_file;
};

char ParseDelimiter(const std::string& text) {
  if (text == "tab" || text == "\\t") return '\t';
  if (text.size() == 1 && text.find_first_of("\"\r\n") == std::string::npos &&
      IsUtf8(text)) {
    return text[0];
  }
  throw CLI::ValidationError(
      "--delimiter", absl::StrCat("must be 'tab' or one ASCII character other "
                                  "than a quote or a line break, not '",
                                  text, "'"));
}

PutInputOptions AddPutInputOptions(CLI::App& put, PutOptions& options) {
  CLI::Option* const data =
      put.add_option("--data", options.data, "Data of a single record");
  CLI::Option* const lines =
      put.add_option(
             "--lines", options.file,
             "Write each line of this file as a record; - is standard input")
          ->type_name("FILE|-")
          ->excludes(data);
  CLI::Option* const csv =
      put.add_option("--csv", options.file,
                     "Write each row of this CSV file as a record, except the "
                     "first, which names the columns; - is standard input")
          ->type_name("FILE|-")
          ->excludes(data)
          ->excludes(lines);
  CLI::Option* const json =
      put.add_option("--json", options.file,
                     "Write each JSON value of this file as a record, and each "
                     "element of a top-level array; - is standard input")
          ->type_name("FILE|-")
          ->excludes(data, lines, csv);
  CLI::Option* const data_file =
      put.add_option_function<std::string>(
             "--data-file",
             [&options](const std::string& path) { options.data_file = path; },
             "Write the bytes of this file as a single record")
          ->type_name("FILE")
          ->excludes(data, lines, csv, json);
  put.add_option_function<std::string>(
         "--delimiter",
         [&options](const std::string& text) {
           options.delimiter = ParseDelimiter(text);
         },
         "CSV delimiter: one character, or tab [default: detected in the "
         "header]")
      ->type_name("CHARACTER")
      ->needs(csv);
  put.add_option("--header-line", options.header_line,
                 "Line of the CSV file that names the columns. Earlier lines "
                 "are skipped [default: the first that is not blank]")
      ->type_name("NUMBER")
      ->check(InRange(1))
      ->needs(csv);
  put.add_flag("--as-json", options.as_json,
               "Write each CSV row as a JSON object of strings, not as it is "
               "in the file")
      ->needs(csv);
  put.add_flag("--force", options.force,
               "Accept input that looks like a mistake: lines of indented "
               "JSON, JSON with --key-field, --data file://PATH, CSV rows "
               "that end with additional empty fields, or lines and rows that "
               "have zero bytes");
  return {data, lines, csv, json, data_file};
}

void AddPutKeyOptions(CLI::App& put, const PutInputOptions& input,
                      PutOptions& options) {
  put.add_option("--key,--partition-key", options.key,
                 "Partition key of all records, 1 to 256 characters")
      ->type_name("KEY")
      ->check(CheckKey);
  put.add_option_function<std::string>(
         "--key-json",
         [&options](const std::string& path) {
           // Without jq's leading dot, the first reading finds the key.
           options.key_json.emplace(absl::StripPrefix(path, "."));
         },
         "Take the key from this field of each JSON line or value, such as "
         "customer.id")
      ->type_name("PATH")
      ->excludes(input.data, input.data_file)
      ->excludes(input.csv);
  put.add_option("--key-field", options.key_field,
                 "Take the key from this field of each line. Fields are "
                 "separated by white space, and the first is 1")
      ->type_name("NUMBER")
      ->check(InRange(1, INT32_MAX))
      ->excludes(input.data, input.data_file, input.json)
      ->excludes(input.csv);
  put.add_option_function<std::string>(
         "--key-column",
         [&options](const std::string& name) { options.key_column = name; },
         "Take the key from the CSV column with this name. Case is ignored if "
         "no name matches exactly")
      ->type_name("NAME")
      ->needs(input.csv);
  put.add_flag("--random-key", options.random_key,
               "Give each record a random key, which spreads the records over "
               "all shards");
  put.add_flag("--no-key", options.no_key,
               "Write records without a key. The stream's record distribution "
               "strategy must be AUTO");
  put.add_option("--hash-key,--explicit-hash-key", options.hash_key,
                 "Choose the shard by this number, 0 to 2^128-1, instead of by "
                 "the hash of the key")
      ->type_name("NUMBER");
}

std::vector<client::Header> ParseHeaders(
    const std::vector<std::string>& texts) {
  std::vector<client::Header> headers;
  std::string encoded;
  absl::Status status;
  for (const std::string& text : texts) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos) {
      throw CLI::ValidationError(
          "--header", absl::StrCat("must be NAME=VALUE, not '", text, "'"));
    }
    headers.push_back({text.substr(0, equals), text.substr(equals + 1)});
    status.Update(
        AddHeader({headers.back().name, headers.back().value}, &encoded));
  }
  status.Update(CheckHeaders(encoded));
  if (status.ok()) return headers;
  throw CLI::ValidationError("--header", std::string(status.message()));
}

void AddPutHeaderOption(CLI::App& put, PutOptions& options) {
  put.add_option_function<std::vector<std::string>>(
         "--header",
         [&options](const std::vector<std::string>& texts) {
           options.headers = ParseHeaders(texts);
         },
         "Add this header to every record. Repeat the option for several")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
}

void AddPutDeliveryOptions(CLI::App& put, const PutInputOptions& input,
                           PutOptions& options) {
  put.add_flag("--aggregate", options.aggregate,
               "Combine records for the same shard into aggregated records, in "
               "the format of the Kinesis Producer Library")
      ->excludes(input.data, input.data_file)
      ->excludes("--no-key");
  put.add_flag("--compress", options.compress,
               "Send batches compressed with zstd, which is the default. "
               "Readers get the records unchanged")
      ->excludes(input.data, input.data_file);
  put.add_flag_callback(
         "--no-compress", [&options] { options.compress = false; },
         "Send batches uncompressed, which saves this machine's CPU time")
      ->excludes("--compress");
  put.add_option("--delivery", options.delivery,
                 "Delivery guarantee. If a response is lost, exactly-once and "
                 "at-least-once retry the record, and at-most-once does not "
                 "[default: exactly-once, or at-least-once on an AUTO stream]")
      ->check(CLI::IsMember(kDeliveries))
      ->excludes(input.data, input.data_file);
  put.add_flag("--unordered", options.unordered,
               "Let a retried record be stored after later ones with its key")
      ->excludes(input.data, input.data_file);
  put.add_flag("--dry-run", options.dry_run,
               "Check that the put of --data would succeed, without writing");
}

}  // namespace

void AddPutCommand(CLI::App& app, Session& session) {
  CLI::App* put = app.add_subcommand(
      "put", "Write records from standard input, a file or an argument");
  put->alias("produce");
  put->footer(kPutFooter);
  const auto options = std::make_shared<PutOptions>();
  put->add_option("STREAM", options->stream, "Name of the stream")->required();
  const PutInputOptions input = AddPutInputOptions(*put, *options);
  AddPutKeyOptions(*put, input, *options);
  AddPutHeaderOption(*put, *options);
  AddPutDeliveryOptions(*put, input, *options);
  put->callback([&session, options, input] {
    if (input.data->count() + input.data_file->count() > 0)
      options->input = PutOptions::Input::kData;
    if (input.json->count() > 0) options->input = PutOptions::Input::kJson;
    if (input.lines->count() > 0) options->input = PutOptions::Input::kLines;
    if (input.csv->count() > 0) options->input = PutOptions::Input::kCsv;
    session.command = [&session, options] { return Put(session, *options); };
  });
}

}  // namespace trireme::cli
