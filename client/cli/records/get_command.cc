// trireme get: the records that are there.
#include <algorithm>
#include <future>
#include <list>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/progress.h"
#include "client/cli/records/record_printer.h"
#include "client/cli/records/tail.h"
#include "client/cli/records/user_records.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/freed_memory.h"
#include "client/cli/session/reading_options.h"
#include "client/error.h"
#include "client/shard_reader.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

struct GetOptions {
  TailOptions what;
  bool follow = false;
};

// Reads shard after shard to the newest record and prints. Another thread
// fetches and decompresses the next page while one is printed. A shard that is
// empty costs two round trips, so the first pages of several are fetched early.
class Printout {
 public:
  Printout(Session& session, client::Client& client, const TailOptions& what,
           const v1::StartingPosition& from, UserRecords& user_records)
      : session_(session),
        client_(client),
        what_(what),
        from_(from),
        printer_(session, what.format,
                 what.deaggregate ? &user_records : nullptr, what.limit),
        progress_(session.console(), "get", 0) {}

  absl::Status Print(const std::vector<std::string>& shards) {
    // Ends the questions under way, should this end early.
    std::list<Shard> asked;
    auto next = shards.begin();
    while (printer_.left() > 0) {
      while (asked.size() < kShardsAsked && next != shards.end()) {
        Shard& shard =
            asked.emplace_back(client_, what_.stream, *next++, from_);
        shard.Fetch(&shard.first_page,
                    std::min(printer_.left(), kFirstPageRecordsMax));
      }
      if (asked.empty()) break;
      CLIENT_RETURN_IF_ERROR(PrintShard(asked.front()));
      asked.pop_front();
    }
    return absl::OkStatus();
  }

 private:
  static constexpr size_t kShardsAsked = 16;
  static constexpr uint64_t kPageRecordsMax = 10'000;
  // What the pages may hold that wait for their turn.
  static constexpr uint64_t kFirstPageRecordsMax = 1'000;

  struct Shard {
    Shard(client::Client& client, const std::string& stream,
          const std::string& shard, const v1::StartingPosition& from)
        : id(shard), reader(client, stream, shard, from) {}

    // The reader and the page belong to another thread until `fetched` is
    // ready.
    void Fetch(client::ViewPage* page, uint64_t records_max) {
      const int limit =
          static_cast<int>(std::min(records_max, kPageRecordsMax));
      const bool needs_more = records_max >= 2 * kPageRecordsMax;
      fetched = std::async(std::launch::async, [this, page, limit, needs_more] {
        return reader.Read(page, limit, /*reads_ahead=*/needs_more);
      });
    }

    const std::string id;
    client::ShardReader reader;
    client::ViewPage first_page;
    std::future<absl::Status>
        fetched;  // Last, because it waits for the thread.
  };

  absl::Status PrintShard(Shard& shard) {
    const client::ViewPage* page = &shard.first_page;
    for (size_t turn = 0;; ++turn) {
      CLIENT_RETURN_IF_ERROR(shard.fetched.get());
      const bool is_last = shard.reader.at_end() || shard.reader.caught_up();
      client::ViewPage* const next = &pages_[turn % 2];
      if (!is_last && printer_.left() > page->records.size())
        shard.Fetch(next, printer_.left() - page->records.size());
      CLIENT_RETURN_IF_ERROR(PrintPage(shard.id, *page));
      if (session_.interrupt().cancelled()) return absl::CancelledError();
      if (is_last || printer_.left() == 0) return absl::OkStatus();
      // An aggregate may have had no user record to print.
      if (!shard.fetched.valid()) shard.Fetch(next, printer_.left());
      page = next;
    }
  }

  absl::Status PrintPage(const std::string& shard,
                         const client::ViewPage& page) {
    if (page.response.skipped_expired_records())
      Warn(session_, absl::StrCat(shard, ": ", client::kRecordsSkippedText));
    printer_.Print(shard, page.records);
    if (!session_.console().out_is_terminal) {
      const uint64_t done = printer_.printed();
      progress_.Update(done,
                       absl::StrCat(Counted(done, "record"), ", ", shard));
    }
    return printer_.Flush();
  }

  // Set at construction.
  Session& session_;
  client::Client& client_;
  const TailOptions& what_;
  const v1::StartingPosition& from_;

  client::ViewPage pages_[2];  // One is printed while the other is fetched.
  RecordPrinter printer_;
  Progress progress_;
};

int Get(Session& session, const GetOptions& options) {
  if (options.follow) return RunTail(session, options.what);
  if (const client::ReadingOptions& reading = options.what.reading;
      !reading.filter.empty() || reading.until < absl::Now()) {
    TailOptions what = options.what;
    what.is_pushed = false;
    what.reading.until_end = reading.until >= absl::Now();
    if (what.reading.until_end) what.reading.until = absl::InfiniteFuture();
    return RunTail(session, what);
  }
  const auto from = ParseFrom(options.what.from);
  if (!from.ok()) return session.Fail(from.status());
  if (!from->sequence_number().empty() && options.what.shard.empty()) {
    return session.FailUsage(
        "--from with a sequence number needs --shard, because a sequence "
        "number belongs to one shard");
  }
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  std::vector<std::string> shards = {options.what.shard};
  std::vector<v1::Shard> listed;
  if (options.what.shard.empty() || options.what.deaggregate) {
    auto answer = (*client)->ListShards(options.what.stream);
    if (!answer.ok()) return session.Fail(answer.status());
    listed = *std::move(answer);
  }
  if (options.what.shard.empty()) {
    shards.clear();
    for (const v1::Shard& shard : listed) shards.push_back(shard.shard_id());
  }
  UserRecords user_records(session.console(),
                           options.what.reading.decompress_all);
  if (options.what.deaggregate) {
    const absl::Status learned =
        user_records.Learn(**client, options.what.stream, listed);
    if (!learned.ok()) return session.Fail(learned);
  }
  KeepFreedMemory();
  const absl::Status status =
      Printout(session, **client, options.what, *from, user_records)
          .Print(shards);
  return status.ok() ? static_cast<int>(kExitOk) : session.Fail(status);
}

}  // namespace

void AddGetCommand(CLI::App& app, Session& session) {
  CLI::App* get = app.add_subcommand(
      "get", "Print the stored records of a stream and exit");
  get->footer(absl::StrCat(R"(
Reads one shard after another, each up to its newest record. The default table
shows data that is not printable text as base64:DATA, and any headers after it
as [NAME=VALUE]. --output json prints one object per line, with Data and the
values of Headers always in base64.

The node applies --key, --header and --filter, which imply --deaggregate. With
them or --until, the shards are read at the same time, each in its own order.
)",
                           kRecordFormatHelp, R"(
Examples:
  trireme get orders
  trireme get orders --shard 0 --from 2026-11-23T17:00:00Z --limit 10
  trireme get orders --from 10m --format json | jq .Data.total
  trireme get orders --key customer-17 --from 2h --until 1h
  trireme get orders --format '%k\t%s\n'
)"));
  const auto options = std::make_shared<GetOptions>();
  TailOptions& what = options->what;
  what.from = "trim-horizon";
  get->add_option("STREAM", what.stream, "Name of the stream")->required();
  AddShardOption(*get, "--shard", what.shard, "Read only this shard");
  AddFromOption(*get, what.from);
  AddLimitOption(*get, what.limit, "Exit after this many records");
  AddFormatOption(*get, what.format);
  AddDeaggregateFlag(*get, what.deaggregate);
  AddDecompressAllFlag(*get, what.reading.decompress_all)
      ->needs("--deaggregate");
  AddFilterOptions(*get, what.reading.filter);
  AddUntilOption(*get, what.reading);
  get->add_flag("--follow", options->follow,
                "Keep printing new records, like `trireme tail`");
  RunWithoutClient(*get, session, options, Get);
}

}  // namespace trireme::cli
