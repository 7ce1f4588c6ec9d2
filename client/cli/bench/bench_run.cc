// The phases of `trireme bench`: set up, write, and wait for the subscribers.
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "client/cli/bench/bench.h"
#include "client/cli/bench/bench_readers.h"
#include "client/cli/bench/bench_tally.h"
#include "client/cli/bench/bench_writers.h"
#include "client/cli/output/format.h"
#include "client/cli/output/progress.h"
#include "client/cli/streams/stream_remover.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

constexpr absl::Duration kBenchPollPeriod = absl::Milliseconds(20);

class BenchRun {
 public:
  BenchRun(Session& session, client::Client& client,
           const BenchOptions& options, const std::string& stream,
           absl::string_view run_id)
      : session_(session),
        client_(client),
        options_(options),
        result_{.stream = stream},
        tally_(options, run_id),
        readers_(client, stream, tally_) {}

  absl::StatusOr<BenchResult> Run() {
    CLIENT_RETURN_IF_ERROR(Subscribe());
    CLIENT_RETURN_IF_ERROR(Write());
    if (!options_.skips_reading) CLIENT_RETURN_IF_ERROR(AwaitReaders());
    tally_.MoveCountsTo(result_);
    return std::move(result_);
  }

 private:
  // Ends early on a failure or Ctrl-C.
  absl::Status WaitUntil(absl::FunctionRef<bool()> is_done) {
    while (!tally_.has_failed() && !is_done()) {
      readers_.FollowChildren();
      if (!client_.cancellation().WaitFor(kBenchPollPeriod))
        tally_.OnFailure(absl::CancelledError());
    }
    return tally_.failure();
  }

  absl::Status Subscribe() {
    CLIENT_ASSIGN_OR_RETURN(const std::vector<v1::Shard> shards,
                            client_.ListShards(result_.stream));
    for (const v1::Shard& shard : shards) {
      if (!shard.sequence_number_range().ending_sequence_number().empty())
        continue;
      ++result_.shards;
      if (!options_.skips_reading)
        readers_.Follow(shard.shard_id(), client::FromLatest());
    }
    const absl::Duration deadline = tally_.elapsed() + session_.timeout;
    CLIENT_RETURN_IF_ERROR(WaitUntil(
        [&] { return readers_.are_ready() || tally_.elapsed() > deadline; }));
    if (readers_.are_ready()) return absl::OkStatus();
    return absl::DeadlineExceededError(absl::StrCat(
        "cannot subscribe to all shards of stream '", result_.stream,
        "' within ", absl::FormatDuration(session_.timeout),
        "; raise --timeout, or measure only puts with --no-read"));
  }

  absl::Status Write() {
    const BenchWriters writers(client_, result_.stream, options_,
                               session_.timeout, tally_);
    const auto milliseconds = [](absl::Duration time) {
      return static_cast<uint64_t>(absl::ToInt64Milliseconds(time));
    };
    Progress progress(session_.console(), "bench", milliseconds(tally_.end()),
                      Progress::WithoutTerminal::kLines);
    return WaitUntil([&] {
      const absl::Duration now = tally_.elapsed();
      progress.Update(
          milliseconds(std::min(now, tally_.end())),
          absl::StrCat(FormatCount(tally_.acknowledged()), " acknowledged",
                       now < tally_.end() ? "" : ", waiting for the rest"));
      return writers.are_done();
    });
  }

  // Gives up when no record has arrived for --timeout. The caller reports the
  // missing ones.
  absl::Status AwaitReaders() {
    const uint64_t expected = tally_.acknowledged();
    Progress progress(session_.console(), "bench: read", expected,
                      Progress::WithoutTerminal::kLines);
    uint64_t received = 0;
    absl::Duration deadline = tally_.elapsed() + session_.timeout;
    return WaitUntil([&] {
      const uint64_t before = std::exchange(received, tally_.received());
      if (received > before) deadline = tally_.elapsed() + session_.timeout;
      if (received >= expected || tally_.elapsed() > deadline) return true;
      progress.Update(received, FormatCount(received) + " received");
      return false;
    });
  }

  // Set at construction.
  Session& session_;
  client::Client& client_;
  const BenchOptions& options_;

  BenchResult result_;
  BenchTally tally_;
  BenchReaders readers_;
};

}  // namespace

absl::StatusOr<BenchResult> RunBench(Session& session, client::Client& client,
                                     const BenchOptions& options) {
  absl::BitGen random;
  const std::string id =
      absl::StrFormat("%08x", absl::Uniform<uint32_t>(random));
  if (!options.stream.empty())
    return BenchRun(session, client, options, options.stream, id).Run();
  const std::string stream = "bench-" + id;
  CLIENT_RETURN_IF_ERROR(client.CreateStream(stream, options.shards));
  const StreamRemover remover(session, stream);
  // The user needs the name if this process cannot delete the stream.
  if (!session.json())
    session.console().err << "created the temporary stream " << stream << "\n";
  CLIENT_RETURN_IF_ERROR(client.WaitUntilActive(stream, session.timeout));
  return BenchRun(session, client, options, stream, id).Run();
}

}  // namespace trireme::cli
