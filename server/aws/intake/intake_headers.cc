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
// Of all records of a request together. Each record stores its own copy.
constexpr size_t kRequestHeaderBytesMax = 64U << 20;

absl::Status CheckRepeatedHeaders(absl::string_view encoded,
                                  size_t record_count) {
  RETURN_IF_ERROR(CheckHeaders(encoded));
  if (encoded.size() * record_count <= kRequestHeaderBytesMax)
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      record_count, " records with ", encoded.size(),
      " bytes of headers each exceed the limit of ", kRequestHeaderBytesMax,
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

}  // namespace

absl::StatusOr<std::string> ReadIntakeHeaders(const HttpRequest& request,
                                              size_t record_count) {
  std::string headers;
  absl::Status status = AddNamedHeaders(request, &headers);
  status.Update(CheckRepeatedHeaders(headers, record_count));
  if (status.ok()) return headers;
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("cannot store the X-Record-Header- headers: ",
                                status.message()));
}

}  // namespace trireme
