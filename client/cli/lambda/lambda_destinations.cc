#include "client/cli/lambda/lambda_destinations.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/hash_key.h"
#include "client/status_macros.h"
#include "proto/common/processes/runtime_api.h"
#include "storage/objects/object_store.h"

namespace trireme::cli {
namespace {

constexpr absl::Duration kBucketTimeout = absl::Seconds(30);
constexpr absl::Duration kBucketTimeoutWhenStopping = absl::Seconds(3);

// The same text always gives the same UUID.
std::string UuidOf(const std::string& text) {
  const client::HashKey hash = client::HashKeyOf(text, "").value_or(0);
  return UuidText(absl::Uint128High64(hash), absl::Uint128Low64(hash));
}

// Gives a failure record of the library the fields that Lambda's has.
std::string AsLambdaRecord(const std::string& failure_record,
                           absl::string_view function_arn,
                           absl::string_view payload) {
  using Record = nlohmann::ordered_json;
  Record record = Record::parse(failure_record);
  const bool was_invoked = record.contains("responseContext");
  const Record context = record["requestContext"];
  const auto request_id = context["requestId"].get<std::string>();
  record["requestContext"] = {
      {"requestId", was_invoked ? request_id : UuidOf(request_id)},
      {"functionArn", std::string(function_arn)},
      {"condition", context["condition"]},
      {"approximateInvokeCount", context["approximateInvokeCount"]}};
  if (was_invoked) {
    const Record error = record["responseContext"]["functionError"];
    record["responseContext"] = {{"statusCode", 200},
                                 {"executedVersion", "$LATEST"},
                                 {"functionError", error}};
  }
  record["KinesisBatchInfo"].erase("streamName");
  if (!payload.empty()) record["payload"] = std::string(payload);
  return record.dump(-1, ' ', false, Record::error_handler_t::replace);
}

class LambdaStreamDestination : public client::FailureDestination {
 public:
  LambdaStreamDestination(client::Client& client, std::string stream_name,
                          std::string function_arn)
      : client_(client),
        stream_name_(std::move(stream_name)),
        function_arn_(std::move(function_arn)) {}

  absl::Status Check() {
    v1::PutRecordRequest request = Request("check", "{}");
    request.set_dry_run(true);
    absl::Status status = client_.PutRecord(request).status();
    if (client::Reason(status) == "DryRunOperationException") {
      return absl::OkStatus();
    }
    return status;
  }
  absl::Status Send(const client::DiscardedBatch& batch) override {
    return client_
        .PutRecord(Request(batch.shard_id,
                           LambdaFailureRecord(batch, function_arn_, "")))
        .status();
  }
  absl::Status SendSkip(const client::ReportedSkip& skip) override {
    return client_
        .PutRecord(
            Request(skip.lease.shard_id,
                    AsLambdaRecord(FailureRecordJson(skip), function_arn_, "")))
        .status();
  }

 private:
  v1::PutRecordRequest Request(absl::string_view key, std::string data) const {
    v1::PutRecordRequest request;
    request.set_stream_name(stream_name_);
    request.set_partition_key(std::string(key));
    request.set_data(std::move(data));
    return request;
  }

  // Set at construction.
  client::Client& client_;
  const std::string stream_name_;
  const std::string function_arn_;
};

class LambdaBucketDestination : public client::FailureDestination {
 public:
  LambdaBucketDestination(std::string function_arn, EventWriter events,
                          std::function<bool()> stopping)
      : function_arn_(std::move(function_arn)),
        events_(std::move(events)),
        stopping_(std::move(stopping)) {}

  absl::Status Open(const std::string& place) {
    ObjectStoreOptions options;
    options.stops = [this] {
      return absl::Now() - begun_ >
             (stopping_() ? kBucketTimeoutWhenStopping : kBucketTimeout);
    };
    options.on_retry = [this](const absl::Status& why) { retried_ = why; };
    CLIENT_ASSIGN_OR_RETURN(store_, ObjectStore::Open(place, options));
    return Use([this] { return store_->List("aws/lambda/").status(); });
  }

  absl::Status Send(const client::DiscardedBatch& batch) override {
    std::string event;
    events_.Write({batch.stream_name, batch.shard_id, batch.records}, &event);
    return Store(
        {batch.stream_arn, batch.group_name, batch.shard_id, batch.time},
        LambdaFailureRecord(batch, function_arn_, event));
  }
  absl::Status SendSkip(const client::ReportedSkip& skip) override {
    return Store({skip.stream_arn, skip.lease.group_name, skip.lease.shard_id,
                  skip.time},
                 AsLambdaRecord(FailureRecordJson(skip), function_arn_, ""));
  }

 private:
  struct Origin {
    absl::string_view stream_arn;
    absl::string_view group_name;
    absl::string_view shard_id;
    absl::Time time;
  };

  absl::Status Store(const Origin& origin, const std::string& record) {
    // The group stands for the mapping, whose UUID Lambda puts here.
    absl::BitGen random;
    const std::string name = absl::StrCat(
        "aws/lambda/",
        UuidOf(absl::StrCat(origin.stream_arn, "/", origin.group_name)), "/",
        origin.shard_id,
        absl::FormatTime("/%Y/%m/%d/%Y-%m-%dT%H.%M.%S-", origin.time,
                         absl::UTCTimeZone()),
        UuidText(absl::Uniform<uint64_t>(random),
                 absl::Uniform<uint64_t>(random)));
    return Use([&]() -> absl::Status {
      CLIENT_ASSIGN_OR_RETURN(const auto writer, store_->Create(name));
      CLIENT_RETURN_IF_ERROR(writer->Write(record));
      return writer->Finish();
    });
  }

  // The store is for one thread at a time, and retries until it is stopped.
  absl::Status Use(absl::FunctionRef<absl::Status()> call) {
    const absl::Time begun = absl::Now();
    absl::MutexLock lock(&mu_);
    begun_ = begun;
    retried_ =
        absl::DeadlineExceededError("the bucket did not respond in time");
    const absl::Status status = call();
    return absl::IsCancelled(status) ? retried_ : status;
  }

  // Set at construction, or by Open.
  const std::string function_arn_;
  const EventWriter events_;
  const std::function<bool()> stopping_;
  std::unique_ptr<ObjectStore> store_;

  // Guarded by mu_, which is held while the store runs its callbacks.
  absl::Mutex mu_;
  absl::Time begun_;
  absl::Status retried_;
};

}  // namespace

std::string LambdaFailureRecord(const client::DiscardedBatch& batch,
                                absl::string_view function_arn,
                                absl::string_view payload) {
  return AsLambdaRecord(client::FailureRecordJson(batch, false), function_arn,
                        payload);
}

absl::StatusOr<SharedDestination> OpenStreamDestination(
    client::Client& client, const std::string& stream_name,
    const std::string& function_arn) {
  auto destination = std::make_shared<LambdaStreamDestination>(
      client, stream_name, function_arn);
  CLIENT_RETURN_IF_ERROR(destination->Check());
  return destination;
}

absl::StatusOr<SharedDestination> OpenBucketDestination(
    const std::string& place, const std::string& function_arn,
    const EventWriter& events, std::function<bool()> stopping) {
  auto destination = std::make_shared<LambdaBucketDestination>(
      function_arn, events, std::move(stopping));
  CLIENT_RETURN_IF_ERROR(destination->Open(place));
  return destination;
}

}  // namespace trireme::cli
