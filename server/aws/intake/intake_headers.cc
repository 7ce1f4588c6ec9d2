#include "server/aws/intake/intake_headers.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "proto/common/records/record_headers.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kRecordHeaderPrefix = "x-record-header-";

absl::Status CheckRepeatedHeaders(absl::string_view encoded,
                                  size_t record_count) {
  RETURN_IF_ERROR(CheckHeaders(encoded));
  if (encoded.size() * record_count <= IntakeHeaders::kTotalBytesMax)
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(record_count, " records with ", encoded.size(),
                   " bytes of headers each exceed the limit of ",
                   IntakeHeaders::kTotalBytesMax,
                   " bytes per request; split it into smaller requests"));
}

absl::Status AddNamedHeaders(const HttpRequest& request, std::string* encoded) {
  for (const HttpHeader& header : request.headers) {
    absl::string_view name = header.name;
    if (absl::ConsumePrefix(&name, kRecordHeaderPrefix))
      RETURN_IF_ERROR(AddHeader({name, header.value}, encoded));
  }
  return absl::OkStatus();
}

absl::Status AddTraceContext(const HttpRequest& request, std::string* encoded) {
  for (const HttpHeader& header : request.headers) {
    if (header.name == "traceparent" || header.name == "tracestate")
      RETURN_IF_ERROR(AddHeader({header.name, header.value}, encoded));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<IntakeHeaders> ReadIntakeHeaders(const HttpRequest& request,
                                                size_t record_count) {
  IntakeHeaders headers;
  absl::Status named = AddNamedHeaders(request, &headers.named);
  named.Update(CheckRepeatedHeaders(headers.named, record_count));
  if (!named.ok()) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("cannot store the X-Record-Header- headers: ",
                                  named.message()));
  }
  // A sender that names the records' own context does not want the request's.
  if (request.Header("traceparent").empty() ||
      !request.Header("x-record-header-traceparent").empty())
    return headers;
  headers.with_trace = headers.named;
  if (!AddTraceContext(request, &headers.with_trace).ok() ||
      !CheckRepeatedHeaders(headers.with_trace, record_count).ok())
    headers.with_trace.clear();
  return headers;
}

}  // namespace trireme
