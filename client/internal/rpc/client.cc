#include <algorithm>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "client/client_class.h"
#include "client/error.h"
#include "client/internal/rpc/backoff.h"
#include "client/internal/rpc/client_calls.h"
#include "client/internal/rpc/encoded_puts.h"
#include "client/internal/rpc/topology.h"
#include "client/internal/rpc/upload_time.h"
#include "client/status_macros.h"
#include "proto/common/text/printable_ascii.h"

namespace trireme::client {
namespace {

// For one attempt of what the topology asks.
constexpr absl::Duration kAskAttempt = absl::Seconds(1);
// The most that the server gives in one answer.
constexpr int kReadBytesMax = 10 << 20;

absl::Status Cancelled(absl::string_view call) {
  return MakeError(absl::StatusCode::kCancelled, kCancelled, call,
                   "the client was canceled");
}

// Takes https:// and http:// off the endpoints; whether it was the first.
absl::StatusOr<bool> TakeSchemes(std::vector<std::string>* endpoints) {
  size_t secure = 0;
  for (std::string& endpoint : *endpoints) {
    absl::string_view address = endpoint;
    if (absl::ConsumePrefix(&address, "https://")) {
      ++secure;
    } else {
      absl::ConsumePrefix(&address, "http://");
    }
    endpoint = std::string(absl::StripSuffix(address, "/"));
  }
  if (secure == 0 || secure == endpoints->size()) return secure > 0;
  return absl::InvalidArgumentError(
      "cannot mix TLS and plaintext endpoints; use https:// for all of them or "
      "for none");
}

// The ID and the session token are sent as metadata, of which a node accepts
// 8 KiB. The secret is not sent.
absl::Status CheckSendable(const AccessKey& key) {
  constexpr size_t kKeyBytesMax = 4096;
  CLIENT_RETURN_IF_ERROR(CheckPrintableAscii("the access key ID", key.id));
  CLIENT_RETURN_IF_ERROR(
      CheckPrintableAscii("the session token", key.session_token));
  const size_t bytes = key.id.size() + key.session_token.size();
  if (bytes <= kKeyBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the access key ID and the session token have ", bytes,
                   " bytes together; the limit is ", kKeyBytesMax));
}

// A node only sees that a signature is wrong. The secret is not checked in
// advance, because a cluster without authentication accepts any.
absl::Status BlameSecret(const absl::Status& status, const AccessKey& key) {
  const absl::Status secret =
      CheckPrintableAscii("the secret access key", key.secret);
  if (secret.ok()) return status;
  absl::Status blamed(status.code(), secret.message());
  status.ForEachPayload([&](absl::string_view url, const absl::Cord& payload) {
    blamed.SetPayload(url, payload);
  });
  return blamed;
}

bool IsUnreachable(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Client>> Client::Create(ClientOptions options) {
  CLIENT_ASSIGN_OR_RETURN(const bool secure, TakeSchemes(&options.endpoints));
  if (options.credentials == nullptr && (secure || options.tls.has_value())) {
    CLIENT_ASSIGN_OR_RETURN(
        options.credentials,
        MakeTlsCredentials(options.tls.value_or(TlsOptions())));
  } else if (options.credentials == nullptr) {
    options.credentials = grpc::InsecureChannelCredentials();
  }
  std::shared_ptr<KeyTokens> tokens;
  if (options.access_key.has_value()) {
    CLIENT_RETURN_IF_ERROR(CheckSendable(*options.access_key));
    tokens = std::make_shared<KeyTokens>(*options.access_key);
  }
  CLIENT_ASSIGN_OR_RETURN(
      auto endpoints, Endpoints::Create(options.endpoints, options.credentials,
                                        std::move(tokens)));
  return std::unique_ptr<Client>(
      new Client(std::move(options), std::move(endpoints)));
}

Client::Client(ClientOptions options, std::unique_ptr<Endpoints> endpoints)
    : options_(std::move(options)),
      endpoints_(std::move(endpoints)),
      topology_(std::make_unique<Topology>(Topology::Source{
          .list_shards =
              [this](absl::string_view stream, absl::Time deadline) {
                v1::ListShardsRequest request;
                request.set_stream_name(std::string(stream));
                return ListShards(std::move(request), Repeat::kOnceEach,
                                  deadline);
              },
          .learn_leaders =
              [this](absl::Time deadline) {
                v1::GetClusterStatusRequest request;
                request.set_without_placement(true);
                const auto status =
                    GetClusterStatus(request, Repeat::kOnceEach, deadline);
                if (status.ok()) endpoints_->Learn(*status, deadline);
              },
      })) {}

Client::~Client() = default;

absl::Time Client::Deadline() const { return absl::Now() + options_.timeout; }

absl::Status Client::CallOnce(absl::string_view name, Repeat repeat,
                              const Endpoint& endpoint, absl::Time deadline,
                              Attempt attempt, uint64_t upload_bytes) {
  CLIENT_RETURN_IF_ERROR(endpoint.Connect(
      name, std::min(kConnectAttempt, deadline - absl::Now())));
  std::shared_ptr<const Endpoint> uploads;
  if (upload_bytes >= kLargeRequestBytes) {
    uploads = endpoint.ForUploads();
    CLIENT_RETURN_IF_ERROR(uploads->Connect(
        name, std::min(kConnectAttempt, deadline - absl::Now())));
  }
  grpc::ClientContext context;
  endpoint.Identify(&context);
  absl::Duration attempt_timeout = absl::InfiniteDuration();
  switch (repeat) {
    case Repeat::kFreely:
      attempt_timeout =
          options_.attempt_timeout + UploadTime().Of(upload_bytes);
      break;
    case Repeat::kPatiently:
      break;
    case Repeat::kWhenNotDone:
      // A write gets all the time there is: cutting it short would only turn a
      // slow success into an unknown outcome.
      break;
    case Repeat::kOnceEach:
      attempt_timeout = kAskAttempt;
      break;
    case Repeat::kInTurn:
      attempt_timeout =
          std::max(kAskAttempt, (deadline - absl::Now()) /
                                    static_cast<double>(endpoints_->size()));
      break;
  }
  context.set_deadline(
      absl::ToChronoTime(std::min(deadline, absl::Now() + attempt_timeout)));
  Cancellation::Hook hook(cancellation_, [&] { context.TryCancel(); });
  absl::Status status =
      FromGrpc(attempt(uploads ? *uploads : endpoint, &context), name);
  if (uploads && absl::IsDeadlineExceeded(status))
    endpoint.RetireUploads(*uploads);
  return status;
}

absl::Status Client::Call(absl::string_view name, Repeat repeat,
                          Attempt attempt) {
  return CallUntil(Deadline(), name, repeat, attempt);
}

absl::Status Client::CallUntil(absl::Time deadline, absl::string_view name,
                               Repeat repeat, Attempt attempt,
                               std::optional<uint32_t> group,
                               uint64_t upload_bytes) {
  const absl::Time start = absl::Now();
  Backoff to_next =
      JitteredBackoff(absl::Milliseconds(10), absl::Milliseconds(100));
  Backoff backoff = JitteredBackoff();
  bool all_refuse = true;
  size_t retired_in_a_row = 0;
  for (size_t attempts = 1;; ++attempts) {
    if (cancellation_.cancelled()) return Cancelled(name);
    const Endpoint& endpoint = endpoints_->LeaderOf(group);
    const absl::Status status =
        CallOnce(name, repeat, endpoint, deadline, attempt, upload_bytes);
    if (status.ok()) return status;
    if (cancellation_.cancelled()) return Cancelled(name);
    if (absl::IsUnauthenticated(status) && options_.access_key.has_value())
      return BlameSecret(status, *options_.access_key);
    const Failure failure = Classify(status);
    if (failure == Failure::kRefused) return status;
    if (failure == Failure::kUnknown && repeat == Repeat::kWhenNotDone) {
      return AsOutcomeUnknown(status);
    }
    all_refuse = all_refuse && endpoint.Refuses();
    if (Reason(status) == kNotConnected && attempts >= endpoints_->size() &&
        absl::Now() - start >= (all_refuse ? options_.refused_timeout
                                           : options_.connect_timeout)) {
      return status;
    }
    retired_in_a_row =
        Reason(status) == kNodeRetired ? retired_in_a_row + 1 : 0;
    if (retired_in_a_row >= endpoints_->size()) return status;
    // One whose store is damaged says INTERNAL; the others have the records.
    if (IsUnreachable(status) || absl::IsInternal(status)) {
      endpoints_->Leave(endpoint);
    }
    const bool once = repeat == Repeat::kOnceEach || repeat == Repeat::kInTurn;
    if (once && attempts >= endpoints_->size()) {
      return status;
    }
    // The other endpoints are asked soon, one after the other, then all wait.
    const bool others_left =
        IsUnreachable(status) && attempts % endpoints_->size() != 0;
    const absl::Duration delay =
        others_left
            ? to_next.Next()
            : backoff.Next(RetryDelay(status).value_or(absl::ZeroDuration()));
    if (absl::Now() + delay >= deadline) return status;
    if (!cancellation_.WaitFor(delay)) return Cancelled(name);
  }
}

absl::Status Client::WaitUntilActive(absl::string_view name,
                                     absl::Duration timeout) {
  const absl::Time deadline = absl::Now() + timeout;
  Backoff backoff =
      JitteredBackoff(absl::Milliseconds(20), absl::Milliseconds(500));
  for (;;) {
    CLIENT_ASSIGN_OR_RETURN(const auto summary, DescribeStreamSummary(name));
    if (summary.stream_status() == v1::ACTIVE) return absl::OkStatus();
    if (absl::Now() >= deadline) {
      return absl::DeadlineExceededError(
          absl::StrCat("stream '", name, "' did not become ACTIVE within ",
                       absl::FormatDuration(timeout), "; it is still ",
                       v1::StreamStatus_Name(summary.stream_status())));
    }
    if (!cancellation_.WaitFor(backoff.Next())) return Cancelled("wait");
  }
}

absl::Status Client::WaitUntilGone(absl::string_view name,
                                   absl::Duration timeout) {
  const absl::Time deadline = absl::Now() + timeout;
  Backoff backoff =
      JitteredBackoff(absl::Milliseconds(20), absl::Milliseconds(500));
  for (;;) {
    const auto summary = DescribeStreamSummary(name);
    if (absl::IsNotFound(summary.status())) return absl::OkStatus();
    CLIENT_RETURN_IF_ERROR(summary.status());
    if (absl::Now() >= deadline) {
      return absl::DeadlineExceededError(
          absl::StrCat("stream '", name, "' still exists after ",
                       absl::FormatDuration(timeout)));
    }
    if (!cancellation_.WaitFor(backoff.Next())) return Cancelled("wait");
  }
}

absl::Status Client::Put(absl::string_view name, absl::string_view stream,
                         absl::string_view partition_key,
                         absl::string_view explicit_hash_key, uint64_t bytes,
                         Attempt attempt) {
  const absl::Time now = absl::Now();
  const absl::Time deadline = now + options_.timeout;
  std::optional<uint32_t> group;
  // A stream may be named by its ARN. A single put is not worth two questions.
  if (!stream.empty() && !topology_->Add(stream, now)) {
    const auto shards = topology_->ShardsOf(stream, now, deadline);
    if (shards != nullptr) {
      group = shards->GroupOf(partition_key, explicit_hash_key);
    }
  }
  const absl::Status status =
      CallUntil(deadline, name, OfWrites(), attempt, group, bytes);
  if (absl::IsNotFound(status)) topology_->Forget(stream);
  return status;
}

absl::StatusOr<v1::PutRecordResponse> Client::PutRecord(
    const v1::PutRecordRequest& request) {
  v1::PutRecordResponse response;
  CLIENT_RETURN_IF_ERROR(
      Put("PutRecord", request.stream_name(), request.partition_key(),
          request.explicit_hash_key(), request.ByteSizeLong(),
          [&](const Endpoint& endpoint, grpc::ClientContext* context) {
            if (!request.headers().empty()) {
              grpc::Status takes =
                  CheckTakesHeaders(endpoint, *context, cancellation_);
              if (!takes.ok()) return takes;
            }
            return endpoint.records->PutRecord(context, request, &response);
          }));
  return response;
}

absl::StatusOr<v1::PutRecordsResponse> Client::PutRecords(
    const v1::PutRecordsRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(v1::PutRecordsResponse response,
                          TryPutRecords(request));
  for (const v1::PutRecordsResult& result : response.records()) {
    if (result.error_code().empty()) continue;
    return MakeError(
        absl::StatusCode::kAborted, kRecordsFailed, "PutRecords",
        absl::StrCat(response.failed_record_count(), " of ",
                     response.records_size(),
                     " records failed, the first with ", result.error_code(),
                     ": ", result.error_message(),
                     "; use a Producer or TryPutRecords to retry only those"));
  }
  return response;
}

absl::StatusOr<v1::PutRecordsResponse> Client::TryPutRecords(
    const v1::PutRecordsRequest& request) {
  // The service says what is wrong with a request that has no record.
  const v1::PutRecordsEntry& first =
      request.records_size() > 0 ? request.records(0)
                                 : v1::PutRecordsEntry::default_instance();
  const bool has_headers = std::any_of(
      request.records().begin(), request.records().end(),
      [](const v1::PutRecordsEntry& one) { return !one.headers().empty(); });
  v1::PutRecordsResponse response;
  CLIENT_RETURN_IF_ERROR(
      Put("PutRecords", request.stream_name(), first.partition_key(),
          first.explicit_hash_key(), request.ByteSizeLong(),
          [&](const Endpoint& endpoint, grpc::ClientContext* context) {
            if (has_headers) {
              grpc::Status takes =
                  CheckTakesHeaders(endpoint, *context, cancellation_);
              if (!takes.ok()) return takes;
            }
            return endpoint.records->PutRecords(context, request, &response);
          }));
  return response;
}

absl::StatusOr<std::string> Client::GetShardIterator(
    absl::string_view stream, absl::string_view shard_id,
    const v1::StartingPosition& from) {
  v1::GetShardIteratorRequest request;
  request.set_stream_name(std::string(stream));
  request.set_shard_id(std::string(shard_id));
  request.set_shard_iterator_type(from.type());
  request.set_starting_sequence_number(from.sequence_number());
  request.set_is_checkpoint(from.is_checkpoint());
  if (from.has_timestamp()) *request.mutable_timestamp() = from.timestamp();
  v1::GetShardIteratorResponse response;
  CLIENT_RETURN_IF_ERROR(Call(
      "GetShardIterator", Repeat::kFreely,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        return endpoint.records->GetShardIterator(context, request, &response);
      }));
  return response.shard_iterator();
}

absl::StatusOr<v1::GetRecordsResponse> Client::GetRecords(
    absl::string_view iterator, int limit) {
  v1::GetRecordsRequest request;
  request.set_shard_iterator(std::string(iterator));
  request.set_limit(limit);
  return GetRecords(std::move(request));
}

absl::StatusOr<v1::GetRecordsResponse> Client::GetRecords(
    v1::GetRecordsRequest request) {
  v1::GetRecordsResponse response;
  CLIENT_RETURN_IF_ERROR(GetRecords(std::move(request), &response));
  return response;
}

absl::Status Client::GetRecords(v1::GetRecordsRequest request,
                                v1::GetRecordsResponse* response) {
  if (request.bytes_max() == 0) request.set_bytes_max(kReadBytesMax);
  return Call("GetRecords", Repeat::kFreely,
              [&](const Endpoint& endpoint, grpc::ClientContext* context) {
                return endpoint.records->GetRecords(context, request, response);
              });
}

absl::StatusOr<v1::GetClusterStatusResponse> Client::GetClusterStatus() {
  return GetClusterStatus(v1::GetClusterStatusRequest(), Repeat::kFreely,
                          Deadline());
}

absl::StatusOr<v1::GetClusterStatusResponse> Client::GetClusterStatus(
    const v1::GetClusterStatusRequest& request, Repeat repeat,
    absl::Time deadline) {
  v1::GetClusterStatusResponse response;
  CLIENT_RETURN_IF_ERROR(CallUntil(
      deadline, "GetClusterStatus", repeat,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        return endpoint.cluster->GetClusterStatus(context, request, &response);
      }));
  return response;
}

absl::Status Client::VerifyGroups(const v1::VerifyGroupsRequest& request,
                                  VerificationListener listener) {
  bool repair_is_told = false;
  const absl::Status status = CallUntil(
      Deadline(), "VerifyGroups",
      request.repair() ? Repeat::kWhenNotDone : Repeat::kFreely,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        // It takes as long as there is to read; a node that is gone is noticed.
        context->set_deadline(absl::ToChronoTime(absl::InfiniteFuture()));
        const auto reader = endpoint.cluster->VerifyGroups(context, request);
        for (v1::VerifyGroupsResponse news; reader->Read(&news);) {
          repair_is_told = news.has_repair();
          listener(news);
        }
        return reader->Finish();
      });
  // The asked node may be the one that stops to be repaired.
  return repair_is_told ? absl::OkStatus() : status;
}

v1::StartingPosition FromTrimHorizon() {
  v1::StartingPosition position;
  position.set_type(v1::TRIM_HORIZON);
  return position;
}

v1::StartingPosition FromLatest() {
  v1::StartingPosition position;
  position.set_type(v1::LATEST);
  return position;
}

v1::StartingPosition FromTime(absl::Time time) {
  v1::StartingPosition position;
  position.set_type(v1::AT_TIMESTAMP);
  const int64_t ms = absl::ToUnixMillis(time);
  position.mutable_timestamp()->set_seconds(ms / 1000);
  position.mutable_timestamp()->set_nanos(ms % 1000 * 1'000'000);
  return position;
}

v1::StartingPosition AtSequenceNumber(absl::string_view number) {
  v1::StartingPosition position;
  position.set_type(v1::AT_SEQUENCE_NUMBER);
  position.set_sequence_number(std::string(number));
  return position;
}

v1::StartingPosition AfterSequenceNumber(absl::string_view number) {
  v1::StartingPosition position;
  position.set_type(v1::AFTER_SEQUENCE_NUMBER);
  position.set_sequence_number(std::string(number));
  return position;
}

}  // namespace trireme::client
