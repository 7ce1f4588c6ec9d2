#include "server/channels/firehose/endpoint_stage.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "server/api/request_id.h"
#include "server/channels/firehose/endpoint_access.h"
#include "server/channels/packed_object.h"
#include "server/encryption/data_keys.h"
#include "server/parquet/json_tree.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// These are the protocol's.
constexpr size_t kRequestRecordsMax = 10'000;
constexpr size_t kResponseBytesMax = 1U << 20;
constexpr absl::Duration kResponseTimeout = absl::Minutes(3);
constexpr absl::Duration kRequestPauseMin = absl::Seconds(1);
constexpr absl::Duration kRequestPauseMax = absl::Minutes(2);
constexpr int kContentTooLarge = 413;

constexpr absl::string_view kTooLargeCode =
    "HttpEndpoint.RequestEntityTooLarge";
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

// From 0.85 to 1.15 times the pause.
absl::Duration WithJitter(absl::Duration pause) {
  const auto percent =
      static_cast<int64_t>(85 + Machine::Current().RandomBits() % 31);
  return pause * percent / 100;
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

absl::Status EndpointStage::Add(const ChannelRecord& record) {
  const size_t bytes = BodyBytesOf(record.data);
  if (records_.size() == kRequestRecordsMax ||
      kBodyHeadBytesMax + body_bytes_ + bytes >
          channel_.firehose()->buffer_bytes())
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
  const RequestId id = RequestId::Random();
  ASSIGN_OR_RETURN(CurlRequest request, Request(id.text()));
  ASSIGN_OR_RETURN(const std::string body, Body(id.text()));
  request.body = body;
  ASSIGN_OR_RETURN(const std::optional<RecordFailure> failure,
                   Send(request, id.text()));
  if (failure) {
    for (const HeldRecord& record : records_)
      RETURN_IF_ERROR(failed_->Add(record.view(), *failure));
  }
  records_.clear();
  body_bytes_ = 0;
  return absl::OkStatus();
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
  const std::string& name = channel_.row.name();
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
  request.idle_timeout = kResponseTimeout;
  request.response_bytes_max = kResponseBytesMax;
  return request;
}

absl::StatusOr<std::optional<RecordFailure>> EndpointStage::Send(
    const CurlRequest& request, absl::string_view request_id) {
  Clock& clock = *tools_.tables->clock();
  // An update does not cancel the first attempt, which is likely to succeed.
  S3Retries waits{.stops = tools_.stops};
  absl::Duration deadline;
  absl::Duration pause = kRequestPauseMin;
  for (uint32_t attempts = 1;; ++attempts) {
    const absl::StatusOr<S3Answer> response = connection_.Send(request, waits);
    if (absl::IsCancelled(response.status())) return response.status();
    std::optional<RecordFailure> failure =
        response.ok()
            ? FailureOfResponse(*response, request_id)
            : RecordFailure{RecordFailure::Stage::kEndpoint,
                            "HttpEndpoint.ConnectionFailed",
                            absl::StrCat("the request to the endpoint failed: ",
                                         response.status().message())};
    if (!failure) return failure;
    failure->attempts = attempts;
    const absl::Duration now = clock.MonotonicNow();
    if (attempts == 1) deadline = now + absl::Seconds(endpoint_.retry_s());
    if (now >= deadline || failure->code == kTooLargeCode) return failure;
    if (!failure->detail.empty())
      tools_.log_output("endpoint", failure->detail);
    tools_.report(failure->summary);
    waits.stops = UntilUpdated(channel_, tools_);
    RETURN_IF_ERROR(waits.Pause(std::min(WithJitter(pause), deadline - now)));
    pause = std::min(2 * pause, kRequestPauseMax);
  }
}

}  // namespace trireme
