// The options of `trireme bench`.
#include <memory>

#include "absl/strings/str_cat.h"
#include "client/cli/bench/bench.h"
#include "client/cli/bench/bench_writers.h"
#include "client/cli/bench/sample_records.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/session/commands.h"

namespace trireme::cli {
namespace {

// With its key, a record stays within a new stream's limit of 1 MiB.
constexpr uint64_t kBenchRecordBytesMax = 1'000'000;

constexpr char kBenchHelp[] = R"(
Writes sample records to a temporary stream, and deletes the stream afterwards.
One subscriber per shard reads them back. The result has the rates, and the
latencies from put to acknowledgment and from put to subscriber.

Without --rate, it writes as fast as it can. That finds the highest throughput,
but the latencies then mostly show queueing. Give a --rate to measure latency.
The load competes with the cluster's other clients.

It stops at the first put that fails, and exits with 1 if the subscribers
received fewer records than were acknowledged.

Examples:
  trireme bench
  trireme bench --rate 1000 --duration 1m
  trireme bench --mode single --in-flight 64
  trireme bench --shards 64 --record-size 100 --no-read --output json
)";

int Bench(Session& session, const BenchOptions& options) {
  if (options.data == "json" && options.record_bytes < kJsonSampleBytesMin) {
    return session.FailUsage(absl::StrCat(
        "--record-size is ", options.record_bytes, ", but a JSON event needs ",
        kJsonSampleBytesMin, " bytes or more; use --data random"));
  }
  if (options.is_single() && options.in_flight > kSinglePutsInFlightMax) {
    return session.FailUsage(
        absl::StrCat("--in-flight is ", FormatCount(options.in_flight),
                     ", but the limit with --mode single is ",
                     FormatCount(kSinglePutsInFlightMax)));
  }
  if (options.records_per_s > 0 && options.records_due() < 1) {
    return session.FailUsage(absl::StrCat(
        "--rate ", options.records_per_s,
        " writes no record in a --duration of ",
        absl::FormatDuration(options.duration), "; raise one of them"));
  }
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  const absl::StatusOr<BenchResult> result =
      RunBench(session, **client, options);
  if (!result.ok()) return session.Fail(result.status());
  PrintBenchResult(session, options, *result);
  if (options.skips_reading ||
      result->received.total >= result->acknowledged.total)
    return kExitOk;
  session.console().err << "trireme: the subscribers received only "
                        << FormatCount(result->received.total) << " of "
                        << Counted(result->acknowledged.total, "record")
                        << " within --timeout\n";
  return kExitFailed;
}

void AddBenchLoadOptions(CLI::App& bench, BenchOptions& options) {
  bench
      .add_option("--record-size", options.record_bytes,
                  "Size of each record's data, up to 1000000 [default: 1024]")
      ->type_name("BYTES")
      ->check(InRange(1, kBenchRecordBytesMax));
  bench
      .add_option("--data", options.data,
                  "JSON events, which compress well, or random bytes, "
                  "which do not compress [default: json]")
      ->check(CLI::IsMember({"json", "random"}));
  bench
      .add_option("--mode", options.mode,
                  "Batch the records as a producer does, or make one PutRecord "
                  "call for each [default: batched]")
      ->check(CLI::IsMember({"batched", "single"}));
  bench
      .add_option("--rate", options.records_per_s,
                  "Records per second [default: as many as possible]")
      ->type_name("COUNT")
      ->check(InRange(1, 100'000'000));
  bench
      .add_option("--in-flight", options.in_flight,
                  "Limit of unacknowledged records [default: 32 MiB of them, "
                  "or 64 with --mode single]")
      ->type_name("COUNT")
      ->check(InRange(1, 500'000));
}

}  // namespace

void AddBenchCommand(CLI::App& app, Session& session) {
  CLI::App* const bench = app.add_subcommand(
      "bench", "Measure the throughput and latency of the cluster");
  bench->footer(kBenchHelp);
  const auto options = std::make_shared<BenchOptions>();
  CLI::Option* const shards =
      bench
          ->add_option("--shards", options->shards,
                       "Number of shards in the temporary stream [default: 4]")
          ->type_name("COUNT")
          ->check(InRange(1, 10'000));
  bench
      ->add_option("--stream", options->stream,
                   "Write to this existing stream instead. The sample records "
                   "stay in it, and its consumers receive them")
      ->type_name("NAME")
      ->check([](const std::string& name) {
        return name.empty() ? "the name is empty" : "";
      })
      ->excludes(shards);
  AddDurationOption(*bench, "--duration", options->duration,
                    "Time to measure [default: 10s]",
                    {absl::Milliseconds(100), absl::Hours(24)});
  AddDurationOption(*bench, "--warm-up", options->warm_up,
                    "Time to write before measuring [default: 1s]",
                    {absl::ZeroDuration(), absl::Hours(1)});
  AddBenchLoadOptions(*bench, *options);
  bench->add_flag("--no-read", options->skips_reading,
                  "Do not read the records back");
  RunWithoutClient(*bench, session, options, Bench);
}

}  // namespace trireme::cli
