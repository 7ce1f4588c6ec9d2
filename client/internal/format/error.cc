#include "client/error.h"

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "google/rpc/error_details.pb.h"

namespace trireme::client {
namespace {

constexpr char kReasonUrl[] = "trireme.dev/reason";
constexpr char kCallUrl[] = "trireme.dev/call";
constexpr char kRetryUrl[] = "trireme.dev/retry";
constexpr char kRequestUrl[] = "trireme.dev/request";

std::string Payload(const absl::Status& status, const char* url) {
  const auto payload = status.GetPayload(url);
  return payload.has_value() ? std::string(*payload) : std::string();
}

void AddDetails(const std::string& serialized, absl::Status& to) {
  google::rpc::Status details;
  if (!details.ParseFromString(serialized)) return;
  for (const google::protobuf::Any& any : details.details()) {
    google::rpc::ErrorInfo info;
    google::rpc::RetryInfo retry;
    google::rpc::RequestInfo request;
    if (any.UnpackTo(&info)) {
      to.SetPayload(kReasonUrl, absl::Cord(info.reason()));
    } else if (any.UnpackTo(&request)) {
      to.SetPayload(kRequestUrl, absl::Cord(request.request_id()));
    } else if (any.UnpackTo(&retry)) {
      const absl::Duration delay =
          absl::Seconds(retry.retry_delay().seconds()) +
          absl::Nanoseconds(retry.retry_delay().nanos());
      to.SetPayload(kRetryUrl, absl::Cord(absl::FormatDuration(delay)));
    }
  }
}

}  // namespace

absl::Status FromGrpc(const grpc::Status& status, absl::string_view call) {
  if (status.ok()) return absl::OkStatus();
  const std::string original = status.error_message();
  // gRPC means the call's HTTP/2 stream, but users would think of theirs.
  absl::string_view text = original;
  const bool is_cut_off = absl::ConsumePrefix(&text, "Stream removed");
  // gRPC's codes and Abseil's are the same canonical ones.
  absl::Status result(
      static_cast<absl::StatusCode>(status.error_code()),
      absl::StrCat(is_cut_off ? "the call was cut off" : "", text));
  result.SetPayload(kCallUrl, absl::Cord(call));
  AddDetails(status.error_details(), result);
  return result;
}

absl::Status MakeError(absl::StatusCode code, absl::string_view reason,
                       absl::string_view call, absl::string_view message) {
  absl::Status result(code, message);
  result.SetPayload(kReasonUrl, absl::Cord(reason));
  result.SetPayload(kCallUrl, absl::Cord(call));
  return result;
}

std::string Reason(const absl::Status& status) {
  return Payload(status, kReasonUrl);
}

std::string RequestId(const absl::Status& status) {
  return Payload(status, kRequestUrl);
}

std::string FailedCall(const absl::Status& status) {
  return Payload(status, kCallUrl);
}

std::optional<absl::Duration> RetryDelay(const absl::Status& status) {
  absl::Duration delay;
  if (!absl::ParseDuration(Payload(status, kRetryUrl), &delay)) {
    return std::nullopt;
  }
  return delay;
}

absl::Status AsOutcomeUnknown(const absl::Status& status) {
  if (Reason(status) == kOutcomeUnknown) return status;
  absl::Status unknown = MakeError(
      absl::StatusCode::kDeadlineExceeded, kOutcomeUnknown, FailedCall(status),
      absl::StrCat("the request may or may not have taken effect: ",
                   status.message()));
  if (const auto request = status.GetPayload(kRequestUrl)) {
    unknown.SetPayload(kRequestUrl, *request);
  }
  return unknown;
}

Failure Classify(const absl::Status& status) {
  const std::string reason = Reason(status);
  switch (status.code()) {
    case absl::StatusCode::kUnavailable:
      // Typed ones come from a server that wrote nothing; the others from a
      // connection that broke under a call.
      return reason.empty() ? Failure::kUnknown : Failure::kNotDone;
    case absl::StatusCode::kResourceExhausted:
      // Without a type it is gRPC's own: a message is too large, or a server
      // that is short of memory has broken the call off.
      if (reason.empty()) {
        return absl::StrContains(status.message(), "larger than max")
                   ? Failure::kRefused
                   : Failure::kUnknown;
      }
      if (reason == "LimitExceededException" && !RetryDelay(status)) {
        return Failure::kRefused;
      }
      return Failure::kNotDone;
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kInternal:
    case absl::StatusCode::kUnknown:
    case absl::StatusCode::kAborted:
      return Failure::kUnknown;
    default:
      return Failure::kRefused;
  }
}

}  // namespace trireme::client
