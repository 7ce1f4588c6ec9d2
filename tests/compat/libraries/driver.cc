// Runs the C++ library for the scenarios (drivers.py has the commands).
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <latch>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/consumer.h"
#include "client/error.h"
#include "client/producer.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

using Arguments = std::vector<std::string>;

// With one write, because several programs share the output.
void Say(absl::string_view kind, absl::string_view text) {
  const std::string line = absl::StrCat(kind, " ", text, "\n");
  if (::write(STDOUT_FILENO, line.data(), line.size()) < 0) std::abort();
}

absl::Status Upload(Client& client, const Arguments& arguments) {
  ProducerOptions options;
  options.stream_name = arguments.at(0);
  options.delivery_timeout = absl::Milliseconds(std::stol(arguments.at(1)));
  options.answer_timeout = options.delivery_timeout;
  options.compression.reset();
  Producer producer(client, std::move(options));
  for (ProducerRecord record; std::cin >> record.partition_key >> record.data;)
    CLIENT_RETURN_IF_ERROR(producer.Put(record, nullptr));
  return producer.Close();
}

absl::Status Share(Client& client, const Arguments& arguments) {
  ProducerOptions options;
  options.stream_name = arguments.at(0);
  Producer producer(client, std::move(options));
  const int count = std::stoi(arguments.at(1));
  std::latch have_put(count);
  absl::Mutex turn;
  const auto flush = [&](absl::string_view kind) {
    const absl::Status status = producer.Flush();
    Say(kind, status.ok() ? "ok" : Reason(status));
  };
  const auto work = [&] {
    producer.Put({"k", "v"}, nullptr).IgnoreError();
    have_put.arrive_and_wait();
    const absl::MutexLock lock(&turn);
    flush("first");
    flush("second");
  };
  std::vector<std::jthread> threads(count);
  for (std::jthread& thread : threads) thread = std::jthread(work);
  threads.clear();
  return producer.Close();
}

// The program ignores every result, and ends as its second argument says.
absl::Status Forget(Client& client, const Arguments& arguments) {
  const std::string& ending = arguments.at(1);
  ProducerOptions options;
  options.stream_name = arguments.at(0);
  Producer producer(client, std::move(options));
  for (ProducerRecord record; std::cin >> record.partition_key >> record.data;)
    producer.Put(record);
  if (ending == "close") producer.Close();
  if (ending == "abandon") producer.Abandon();
  if (ending == "exit") std::exit(EXIT_SUCCESS);
  if (ending == "exit-with-callback") {
    // The callback waits for the exit, so that the second record fails then.
    static std::latch is_in_callback(1);
    CLIENT_RETURN_IF_ERROR(producer.Put({"k", "1"}, [](const auto&) {
      is_in_callback.count_down();
      absl::SleepFor(absl::Seconds(1));
    }));
    is_in_callback.wait();
    CLIENT_RETURN_IF_ERROR(producer.Put({"k", "2"}, [](const auto&) {}));
    std::exit(EXIT_SUCCESS);
  }
  if (ending == "fork" || ending == "fork-put") {
    if (::fork() == 0) {
      if (ending == "fork-put") producer.Put({"child", "1"});
      std::exit(EXIT_SUCCESS);
    }
    int status = 0;
    ::wait(&status);
    Say("child", absl::StrCat(status >> 8));
  }
  return absl::OkStatus();
}

absl::Status Produce(Client& client, const Arguments& arguments) {
  ProducerOptions options;
  options.stream_name = arguments.at(0);
  Producer producer(client, std::move(options));
  for (ProducerRecord record; std::cin >> record.partition_key >> record.data;
       record = {}) {
    std::string rest;
    std::getline(std::cin, rest);
    for (const auto word : absl::StrSplit(rest, ' ', absl::SkipEmpty())) {
      std::pair<std::string, std::string> header = absl::StrSplit(word, '=');
      record.headers.push_back(
          {std::move(header.first), std::move(header.second)});
    }
    CLIENT_RETURN_IF_ERROR(producer.Put(std::move(record), nullptr));
  }
  return producer.Close();
}

// Prints each record's line number when it is sent and when it is stored.
absl::Status Trace(Client& client, const Arguments& arguments) {
  std::ios::sync_with_stdio(false);
  ProducerOptions options;
  options.stream_name = arguments.at(0);
  options.request_bytes_max = std::stoul(arguments.at(1));
  options.on_send = [](uint64_t tag) { Say("sent", absl::StrCat(tag)); };
  Producer producer(client, std::move(options));
  for (ProducerRecord record; std::cin >> record.partition_key >> record.data;
       ++record.tag) {
    const auto report =
        [tag = record.tag](const absl::StatusOr<PutOutcome>& outcome) {
          if (outcome.ok())
            Say("stored", absl::StrCat(tag, " ", outcome->shard_id, " ",
                                       outcome->sequence_number));
        };
    CLIENT_RETURN_IF_ERROR(producer.Put(record, report));
  }
  return producer.Close();
}

class Printer : public RecordProcessor {
 public:
  // It ends the program when `left` reaches 0.
  Printer(std::string shard, std::atomic<int64_t>* left)
      : shard_(std::move(shard)), left_(left) {}

  absl::Status Process(const RecordBatch& batch,
                       Checkpointer& checkpointer) override {
    for (const UserRecord& record : batch.records) {
      if (is_done_) return absl::CancelledError("the limit is reached");
      std::string text = absl::StrCat(record.partition_key, " ", record.data);
      for (const Header& header : record.headers)
        absl::StrAppend(&text, " ", header.name, "=", header.value);
      Say("record", text);
      if (--*left_ != 0) continue;
      is_done_ = true;
      CLIENT_RETURN_IF_ERROR(checkpointer.Checkpoint(record.position));
      ::kill(::getpid(), SIGTERM);
    }
    return absl::OkStatus();
  }
  void OnLeaseLost() override { Say("lost", shard_); }

 private:
  const std::string shard_;
  std::atomic<int64_t>* const left_;
  bool is_done_ = false;
};

absl::Status AwaitEnd(Consumer consumer, const sigset_t& blocked) {
  const std::jthread stopper([&] {
    int number = 0;
    sigwait(&blocked, &number);
    consumer.RequestStop();
  });
  absl::Status ended = consumer.Wait();
  ::kill(::getpid(), SIGTERM);
  return ended;
}

absl::Status Consume(Client& client, const Arguments& arguments,
                     const sigset_t& blocked) {
  ConsumerOptions options;
  options.stream_name = arguments.at(0);
  options.group_name = arguments.at(1);
  options.lease_duration = absl::Milliseconds(std::stol(arguments.at(2)));
  options.on_error = [](absl::string_view shard, const absl::Status& status) {
    if (Reason(status) == kRecordsSkipped) Say("expired", shard);
  };
  std::atomic<int64_t> left = std::stol(arguments.at(3));
  return AwaitEnd(Consumer(client, std::move(options),
                           [&](const ShardLease& lease) {
                             return std::make_unique<Printer>(lease.shard_id,
                                                              &left);
                           }),
                  blocked);
}

absl::Status Double(const UserRecord& record, RecordContext& context) {
  if (record.data == "drop") return absl::OkStatus();
  for (const char* suffix : {"a", "b"})
    context.outputs.push_back({.data = record.data + suffix});
  return absl::OkStatus();
}

absl::Status Handle(Client& client, absl::string_view command,
                    const Arguments& arguments, const sigset_t& blocked) {
  ConsumerOptions options{.stream_name = arguments.at(0),
                          .without_group = arguments.at(1) == "-"};
  if (!options.without_group) options.group_name = arguments.at(1);
  RecordHandler handler = [command](const UserRecord& record,
                                    RecordContext& context) {
    const std::string text = record.partition_key + " " + record.data;
    if (command == "retry" && record.data == "bad") {
      Say("attempt", text);
      return absl::InternalError("bad record");
    }
    if (command == "hang" && record.data == "hang") {
      Say("hanging", context.lease.shard_id);
      absl::SleepFor(absl::InfiniteDuration());
    }
    Say("record", text);
    return absl::OkStatus();
  };
  options.reading.until_end = command == "drain" || command == "retry";
  if (command == "relay") {
    options.output_stream_name = arguments.at(2);
    options.lease_duration = absl::Milliseconds(std::stol(arguments.at(3)));
    handler = Double;
  } else if (command == "retry") {
    options.dead_letter_stream_name = arguments.at(2);
  } else if (command == "hang") {
    options.lease_duration = absl::Seconds(3);
    options.reading.stall_timeout =
        absl::Milliseconds(std::stol(arguments.at(2)));
    options.reading.stall_warning = options.reading.stall_timeout / 2;
  } else if (arguments.size() > 2) {
    options.reading.filter.partition_keys = {arguments[2]};
  }
  return AwaitEnd(Consumer(client, options, handler), blocked);
}

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

absl::Status Run(absl::string_view command, const Arguments& arguments) {
  sigset_t blocked;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
  ClientOptions options;
  options.endpoints = absl::StrSplit(Variable("TRIREME_ENDPOINT"), ',');
  options.tls.emplace().ca = Variable("TRIREME_TLS_CA");
  options.access_key = AccessKeyOfEnvironment();
  CLIENT_ASSIGN_OR_RETURN(const auto client,
                          Client::Create(std::move(options)));
  if (command == "produce") return Produce(*client, arguments);
  if (command == "upload") return Upload(*client, arguments);
  if (command == "share") return Share(*client, arguments);
  if (command == "forget") return Forget(*client, arguments);
  if (command == "trace") return Trace(*client, arguments);
  if (command == "consume") return Consume(*client, arguments, blocked);
  return Handle(*client, command, arguments, blocked);
}

}  // namespace
}  // namespace trireme::client

int main(int argc, char** argv) {
  if (argc < 3) return EXIT_FAILURE;
  const absl::Status status =
      trireme::client::Run(argv[1], {argv + 2, argv + argc});
  if (status.ok()) return EXIT_SUCCESS;
  std::cerr << trireme::client::Reason(status) << ": " << status.message()
            << "\n";
  return EXIT_FAILURE;
}
