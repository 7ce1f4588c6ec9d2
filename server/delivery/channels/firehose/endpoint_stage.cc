#include "server/delivery/channels/firehose/endpoint_stage.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/common/backoff.h"
#include "proto/common/crypto/sha256.h"
#include "server/base/encryption/data_keys.h"
#include "server/delivery/channels/firehose/endpoint_access.h"
#include "server/delivery/channels/firehose/endpoint_outage.h"
#include "server/delivery/channels/packed_object.h"
#include "server/delivery/parquet/json_tree.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// These are the protocol's.
constexpr size_t kRequestRecordsMax = 10'000;
constexpr size_t kResponseBytesMax = 1U << 20;
constexpr absl::Duration kResponseTimeout = absl::Minutes(3);
constexpr Backoff kRequestBackoff(absl::Seconds(1), absl::Minutes(2),
                                  {85, 115, [] {
                                     return Machine::Current().RandomBits();
                                   }});
constexpr int kContentTooLarge = 413;

constexpr absl::string_view kTooLargeCode =
    "HttpEndpoint.RequestEntityTooLarge";
// Overdue records get one attempt, until such attempts have failed for so long.
constexpr absl::Duration kWastedTimeMax = absl::Seconds(5);
// For the fields around the records.
constexpr size_t kBodyHeadBytesMax = 128;

class StringObject : public ObjectWriter {
 public:
  explicit StringObject(std::string* bytes) : bytes_(bytes) {}

  absl::Status Write(absl::string_view bytes) override {
    absl::StrAppend(bytes_, bytes);
    return absl::OkStatus();
  }
  absl::Status Finish() override { return absl::OkStatus(); }

 private:
  std::string* const bytes_;
};

size_t BodyBytesOf(absl::string_view data) {
  return (data.size() + 2) / 3 * 4 + sizeof(R"({"data":""})");
}

}  // namespace

std::optional<RecordFailure> FailureOfResponse(const S3Answer& response,
                                               absl::string_view request_id) {
  JsonTree tree;
  const bool is_object = tree.Parse(response.body).ok() &&
                         tree.root().kind == JsonNode::Kind::kObject;
  const auto field = [&](absl::string_view name) {
    const JsonNode* const found = is_object ? tree.root().Find(name) : nullptr;
    return found == nullptr ? absl::string_view() : found->text;
  };
  if (response.http_status == 200) {
    if (field("requestId") == request_id) return std::nullopt;
    return RecordFailure{RecordFailure::Stage::kEndpoint,
                         "HttpEndpoint.InvalidResponseFromDestination",
                         "the endpoint responded with status 200, but not with "
                         "a JSON object that has the request's requestId"};
  }
  return RecordFailure{
      RecordFailure::Stage::kEndpoint,
      response.http_status == kContentTooLarge
          ? kTooLargeCode
          : "HttpEndpoint.DestinationException",
      absl::StrCat("the endpoint responded with status ", response.http_status),
      PrintableText(field("errorMessage"))};
}

EndpointStage::EndpointStage(BatchParts* batch)
    : batch_(*batch),
      endpoint_(batch->channel.firehose()->endpoint()),
      tools_(batch->tools),
      version_(batch->channel.row.firehose().version()),
      retry_duration_(WithinRetention(absl::Seconds(endpoint_.retry_s()))),
      interval_(std::min(batch->channel.freshness(), batch->retention / 4)),
      overdue_until_(batch->outage->Get(version_).overdue_until),
      request_memory_(batch->tools.memory) {}

// The records behind a request must not expire. They wait for the interval, for
// two retry durations and for three timeouts at most.
absl::Duration EndpointStage::WithinRetention(absl::Duration wanted) const {
  return std::min(wanted, batch_.retention / 10);
}

// A newer record would make the overdue ones of all shards wait with it.
bool EndpointStage::Takes(int64_t arrival_ms) const {
  return absl::FromUnixMillis(batch_.first_ms) > overdue_until_ ||
         absl::FromUnixMillis(arrival_ms) <= overdue_until_;
}

absl::Status EndpointStage::Add(const ChannelRecord& record) {
  const size_t bytes = BodyBytesOf(record.data);
  if (records_.size() == kRequestRecordsMax ||
      kBodyHeadBytesMax + body_bytes_ + bytes >
          batch_.channel.firehose()->buffer_bytes())
    RETURN_IF_ERROR(Flush());
  records_.emplace_back(record);
  body_bytes_ += bytes;
  request_memory_.Set(2 * body_bytes_ + sizeof(HeldRecord) * records_.size());
  return absl::OkStatus();
}

absl::Status EndpointStage::Finish() {
  tools_.memory->Trim();
  return Flush();
}

absl::Status EndpointStage::Flush() {
  if (records_.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::optional<RecordFailure> failure, Deliver());
  if (failure) {
    for (const HeldRecord& record : records_)
      RETURN_IF_ERROR(batch_.Reject(record.view(), *failure));
  }
  records_.clear();
  body_bytes_ = 0;
  return absl::OkStatus();
}

// The same records get the same ID after a restart, and on another node.
std::string EndpointStage::IdOfRequest() const {
  Sha256Sum sum;
  sum.Add(batch_.channel.id);
  for (const HeldRecord& record : records_) {
    sum.Add(absl::StrCat(" ", record.sequence_number, " ",
                         record.sub_sequence_number.value_or(0), " ",
                         record.data.size(), " "));
    sum.Add(record.data);
  }
  const std::string hex = sum.Finish();
  // It has the form of a random UUID.
  return absl::StrCat(hex.substr(0, 8), "-", hex.substr(8, 4), "-4",
                      hex.substr(12, 3), "-8", hex.substr(15, 3), "-",
                      hex.substr(18, 12));
}

absl::StatusOr<std::string> EndpointStage::Body(
    absl::string_view request_id) const {
  std::string body;
  body.reserve(kBodyHeadBytesMax + body_bytes_);
  const std::unique_ptr<ObjectWriter> writer =
      PackedObject(endpoint_.gzip() ? Packing::kGzip : Packing::kNone,
                   std::make_unique<StringObject>(&body));
  RETURN_IF_ERROR(writer->Write(
      absl::StrCat(R"({"requestId":")", request_id, R"(","timestamp":)",
                   absl::ToUnixMillis(tools_.tables->clock()->WallNow()),
                   R"(,"records":[)")));
  for (const HeldRecord& record : records_) {
    RETURN_IF_ERROR(writer->Write(
        absl::StrCat(&record == records_.data() ? "" : ",", R"({"data":")",
                     absl::Base64Escape(record.data), R"("})")));
  }
  RETURN_IF_ERROR(writer->Write("]}"));
  RETURN_IF_ERROR(writer->Finish());
  return body;
}

absl::StatusOr<CurlRequest> EndpointStage::Request(
    absl::string_view request_id) const {
  // The configuration may have changed since the delivery stream was created.
  ASSIGN_OR_RETURN(const AllowedEndpoint allowed,
                   FindAllowedEndpoint(tools_.places, endpoint_.url()));
  const std::string& name = batch_.channel.row.name();
  ASSIGN_OR_RETURN(const std::string key,
                   AccessKeyOf(endpoint_, tools_.keys->master_keys(), name));
  CurlRequest request;
  request.method = "POST";
  request.url = endpoint_.url();
  request.headers = {
      "Content-Type: application/json",
      "Expect:", "X-Amz-Firehose-Protocol-Version: 1.0",
      absl::StrCat("X-Amz-Firehose-Request-Id: ", request_id),
      absl::StrCat("X-Amz-Firehose-Source-Arn: ",
                   DeliveryStreamArn(tools_.tables->account(), name))};
  if (endpoint_.gzip()) request.headers.emplace_back("Content-Encoding: gzip");
  if (!key.empty())
    request.headers.push_back("X-Amz-Firehose-Access-Key: " + key);
  if (!endpoint_.common_attributes().empty()) {
    request.headers.push_back("X-Amz-Firehose-Common-Attributes: " +
                              endpoint_.common_attributes());
  }
  request.authorities = allowed.authorities;
  const char* const bundle = std::getenv("AWS_CA_BUNDLE");
  if (request.authorities.empty() && bundle != nullptr)
    request.authorities = bundle;
  request.idle_timeout = WithinRetention(kResponseTimeout);
  request.response_bytes_max = kResponseBytesMax;
  return request;
}

EndpointStage::Outcome EndpointStage::Deliver() {
  const absl::Time newest = absl::FromUnixMillis(
      std::ranges::max_element(records_, {}, &HeldRecord::arrival_ms)
          ->arrival_ms);
  EndpointOutage::State outage = batch_.outage->Get(version_);
  // The records of a redelivery are all overdue, and cannot expire.
  if (tools_.is_superseded && outage.failure &&
      newest <= outage.overdue_until && outage.wasted >= kWastedTimeMax) {
    outage.failure->attempts = 0;
    outage.failure->summary.insert(
        0,
        "the record was not sent, because earlier requests failed for its "
        "whole retry duration; ");
    return outage.failure;
  }
  const std::string id = IdOfRequest();
  ASSIGN_OR_RETURN(CurlRequest request, Request(id));
  ASSIGN_OR_RETURN(const std::string body, Body(id));
  request.body = body;
  return Retry(request, id, newest);
}

EndpointStage::Outcome EndpointStage::Retry(const CurlRequest& request,
                                            absl::string_view request_id,
                                            absl::Time newest) {
  using State = EndpointOutage::State;
  Clock& clock = *tools_.tables->clock();
  const absl::Duration start = clock.MonotonicNow();
  absl::Duration deadline;
  for (uint32_t attempts = 1;; ++attempts) {
    ASSIGN_OR_RETURN(std::optional<RecordFailure> failure,
                     Attempt(request, request_id));
    if (!failure) {
      batch_.outage->Change(version_, [](State& state) { state = {}; });
      return failure;
    }
    failure->attempts = attempts;
    if (failure->code == kTooLargeCode) return failure;
    const absl::Duration now = clock.MonotonicNow();
    const absl::Time time = clock.WallNow();
    batch_.outage->Change(version_, [&](State& state) {
      if (!state.since) state.since = time;
      if (attempts == 1) {
        const absl::Time due = std::max(*state.since, newest + interval_);
        deadline = now + retry_duration_ - (time - std::min(due, time));
      }
      if (now < deadline) return;
      state.failure = failure;
      if (newest <= state.overdue_until) {
        state.wasted += now - start;
      } else {
        state.overdue_until = time - retry_duration_ - interval_;
      }
    });
    if (now >= deadline) return failure;
    if (!failure->detail.empty())
      tools_.log_output("endpoint", failure->detail);
    tools_.report(failure->summary);
    RETURN_IF_ERROR(PauseBeforeRetry(
        batch_.channel, tools_,
        std::min(kRequestBackoff.Delay(attempts - 1), deadline - now)));
  }
}

EndpointStage::Outcome EndpointStage::Attempt(const CurlRequest& request,
                                              absl::string_view request_id) {
  // An update cancels only the attempts at an endpoint that is known to fail.
  const bool is_failing = batch_.outage->Get(version_).since.has_value();
  const auto stops = [&] {
    return is_failing ? StopsRetrying(batch_.channel, tools_) : tools_.stops();
  };
  const absl::StatusOr<S3Answer> response =
      tools_.places.post != nullptr
          ? tools_.places.post(request)
          : connection_.Send(request, {.stops = stops});
  if (absl::IsCancelled(response.status())) return response.status();
  if (response.ok()) return FailureOfResponse(*response, request_id);
  return RecordFailure{RecordFailure::Stage::kEndpoint,
                       "HttpEndpoint.ConnectionFailed",
                       absl::StrCat("the request to the endpoint failed: ",
                                    response.status().message()),
                       /*detail=*/""};
}

}  // namespace trireme
