#include "client/cli/lambda/function_flags.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/text_option.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

absl::Status BadFlag(absl::string_view flag, const absl::Status& status) {
  return absl::InvalidArgumentError(absl::StrCat(flag, ": ", status.message()));
}

PolledServer::Options ParseMetricsAddress(const std::string& text) {
  PolledServer::Options address;
  const size_t colon = text.rfind(':');
  const bool has_colon = colon != std::string::npos;
  uint32_t port = 0;
  if (!absl::SimpleAtoi(text.substr(has_colon ? colon + 1 : 0), &port) ||
      port > std::numeric_limits<uint16_t>::max()) {
    throw CLI::ValidationError(
        "--metrics-listen",
        absl::StrCat("'", text, "' is not PORT or HOST:PORT"));
  }
  address.port = static_cast<uint16_t>(port);
  if (has_colon && colon > 0) {
    const absl::string_view host = absl::string_view(text).substr(0, colon);
    address.host =
        std::string(absl::StripSuffix(absl::StripPrefix(host, "["), "]"));
  }
  return address;
}

void AddMappingFlags(CLI::App& app, FunctionFlags& flags) {
  using Limits = client::BatchOptions;
  client::BatchOptions& batches = flags.batches;
  app.add_option("--mapping", flags.mapping,
                 "Settings of a Lambda event source mapping, as the JSON of "
                 "CreateEventSourceMapping or as file://PATH")
      ->type_name("JSON");
  app.add_option("--function-name", flags.function_name,
                 "Name or ARN of the function (FunctionName) [default: the "
                 "group's name]")
      ->type_name("NAME");
  app.add_option(
         "--batch-size", batches.batch_size,
         "Maximum number of records in an event (BatchSize) [default: 100]")
      ->check(InRange(1, Limits::kBatchSizeMax));
  AddDurationOption(app, "--batching-window", batches.batching_window,
                    "Time to wait for a batch to fill, up to 5m "
                    "(MaximumBatchingWindowInSeconds) [default: 0]",
                    {absl::ZeroDuration(), Limits::kBatchingWindowMax});
  app.add_option("--parallelization-factor", batches.parallelization_factor,
                 "Number of concurrent batches per shard, up to 10 "
                 "(ParallelizationFactor) [default: 1]")
      ->check(InRange(1, Limits::kParallelizationFactorMax));
  app.add_flag("--bisect-on-error", batches.bisect_on_error,
               "Split a failed batch in two (BisectBatchOnFunctionError)");
  app.add_flag("--report-batch-item-failures",
               batches.report_batch_item_failures,
               "Retry from the first record in the handler's batchItemFailures "
               "(FunctionResponseTypes)");
  app.add_option("--max-retry-attempts", batches.max_retry_attempts,
                 "Number of retries after which a batch is discarded, or -1 "
                 "for unlimited (MaximumRetryAttempts) [default: -1]")
      ->check([](const std::string& text) {
        return text == "-1" ? "" : InRange(0, Limits::kRetryAttemptsMax)(text);
      });
  AddDurationOption(app, "--max-record-age", batches.max_record_age,
                    "Age at which a record is discarded, 1m to 7d "
                    "(MaximumRecordAgeInSeconds) [default: unlimited]",
                    {Limits::kRecordAgeMin, Limits::kRecordAgeMax});
  AddDurationOption(app, "--tumbling-window", batches.tumbling_window,
                    "Length of the windows in which the handler keeps state, "
                    "in whole seconds up to 15m (TumblingWindowInSeconds)",
                    {absl::ZeroDuration(), Limits::kTumblingWindowMax});
  app.add_option("--on-failure", flags.on_failure,
                 "Where to report discarded batches: a stream's name or ARN, a "
                 "bucket's ARN, or s3://BUCKET/PREFIX. It replaces the "
                 "mapping's destination, even an SQS queue (DestinationConfig)")
      ->type_name("DESTINATION");
}

void AddFunctionProcessFlags(CLI::App& app, FunctionWorkerOptions& worker) {
  FunctionOptions& function = worker.function;
  const DurationRange range = {absl::Milliseconds(1), absl::Minutes(15)};
  app.add_option("--concurrency", function.concurrency,
                 "Maximum number of the handler's processes, which start when "
                 "they are needed [default: 16]")
      ->check(InRange(1, 1000));
  AddDurationOption(app, "--function-timeout", function.timeout,
                    "Time limit of one invocation, up to 15m [default: 1m]",
                    range);
  AddDurationOption(
      app, "--init-timeout", function.init_timeout,
      "Time limit for a process to load the handler, up to 15m [default: 1m]",
      range);
  app.add_option("--memory-size", function.memory_size_mb,
                 "Memory size to report to the handler. It is not enforced "
                 "[default: 128]")
      ->type_name("MB")
      ->check(InRange(128, 32'768));
  app.add_option_function<uint32_t>(
         "--function-user",
         [&function](const uint32_t& user) { function.user = user; },
         "User ID that the handler runs as, if PROGRAM changes it. Only this "
         "user, the worker's user and root can fetch events")
      ->type_name("UID");
  app.add_flag("--deaggregate", worker.deaggregate,
               "Deliver the user records of an aggregated record separately. "
               "Filters and a parallelization factor imply this")
      ->excludes("--raw");
  app.add_flag("--shared-tmp", function.shares_tmp,
               "Let the processes use the system's /tmp instead of their own");
  app.add_option_function<std::string>(
         "--metrics-listen",
         [&worker](const std::string& text) {
           worker.metrics = ParseMetricsAddress(text);
         },
         "Serve Prometheus metrics at /metrics. The default host is 127.0.0.1")
      ->type_name("[HOST:]PORT");
}

void OverrideBatches(const FunctionFlags& flags, client::BatchOptions& to) {
  using Options = client::BatchOptions;
  const auto take = [&](const char* flag, auto field) {
    if (flags.command->count(flag) > 0) to.*field = flags.batches.*field;
  };
  take("--batch-size", &Options::batch_size);
  take("--batching-window", &Options::batching_window);
  take("--parallelization-factor", &Options::parallelization_factor);
  take("--bisect-on-error", &Options::bisect_on_error);
  take("--report-batch-item-failures", &Options::report_batch_item_failures);
  take("--max-retry-attempts", &Options::max_retry_attempts);
  take("--max-record-age", &Options::max_record_age);
  take("--filter", &Options::filters);
  take("--tumbling-window", &Options::tumbling_window);
}

}  // namespace

void AddFunctionFlags(CLI::App& consume, FunctionFlags& flags) {
  flags.command = &consume;
  CLI::Option* const function =
      consume
          .add_flag("--function", flags.enabled,
                    "Run PROGRAM as a Lambda runtime client. The options below "
                    "require this")
          ->excludes("--ack")
          ->excludes("--batch")
          ->excludes("--format");
  const std::vector<CLI::Option*> before = consume.get_options();
  AddMappingFlags(consume, flags);
  AddFunctionProcessFlags(consume, flags.worker);
  for (CLI::Option* const option : consume.get_options()) {
    if (std::ranges::find(before, option) == before.end())
      option->needs(function);
  }
}

absl::StatusOr<EventSourceMapping> MappingOf(const FunctionFlags& flags) {
  EventSourceMapping mapping;
  if (flags.command->count("--mapping") > 0) {
    const absl::StatusOr<std::string> text = ReadTextOption(flags.mapping);
    if (!text.ok()) return BadFlag("--mapping", text.status());
    auto parsed = EventSourceMapping::Parse(
        *text, absl::Now(), flags.command->count("--on-failure") > 0);
    if (!parsed.ok()) return BadFlag("--mapping", parsed.status());
    mapping = *std::move(parsed);
  }
  OverrideBatches(flags, mapping.batches);
  if (flags.command->count("--function-name") > 0) {
    const auto name = FunctionName::Parse(flags.function_name);
    if (!name.ok()) return BadFlag("--function-name", name.status());
    mapping.function = *name;
  }
  if (flags.command->count("--on-failure") > 0) {
    const auto destination = OnFailure::Parse(flags.on_failure);
    if (!destination.ok()) return BadFlag("--on-failure", destination.status());
    mapping.on_failure = *destination;
  }
  // The mapping's own values have been checked, so this error is of a flag.
  const absl::Status valid = client::Validate(mapping.batches);
  if (!valid.ok()) return BadFlag("--tumbling-window", valid);
  return mapping;
}

}  // namespace trireme::cli
