#include "server/aws/endpoint/service_names.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/protocol/identity/presented_signature.h"
#include "server/aws/protocol/query_protocol.h"
#include "server/aws/protocol/request_id.h"

namespace trireme {
namespace {

constexpr size_t kServiceNameBytesMax = 64;

// The service of the signature's scope; empty if there is none.
std::string SignedServiceOf(const HttpRequest& request) {
  const AwsOr<PresentedSignature> signature = ReadPresentedSignature(request);
  if (!signature.ok()) return "";
  const std::vector<absl::string_view> scope =
      absl::StrSplit(signature->credential, '/');
  return scope.size() == 5
             ? std::string(scope[3].substr(0, kServiceNameBytesMax))
             : "";
}

bool IsServedTarget(absl::string_view target) {
  constexpr std::array<absl::string_view, 5> kPrefixes = {
      "Kinesis_", "DynamoDB_", "AWSGlue.", "GraniteService", "Firehose_"};
  return absl::c_any_of(kPrefixes, [target](absl::string_view prefix) {
    return absl::StartsWith(target, prefix);
  });
}

}  // namespace

std::string OtherServiceOf(const HttpRequest& request) {
  const absl::string_view target = request.Header("x-amz-target");
  if (IsServedTarget(target)) return "";
  std::string service = SignedServiceOf(request);
  constexpr std::array<absl::string_view, 6> kServed = {
      "", "kinesis", "dynamodb", "glue", "monitoring", "firehose"};
  if (!absl::c_linear_search(kServed, service)) return service;
  // Some services sign as another one, and a login to STS is not signed at all.
  if (const size_t version = target.find("_20");
      version != absl::string_view::npos)
    return absl::AsciiStrToLower(
        target.substr(0, std::min(version, kServiceNameBytesMax)));
  if (!service.empty() || !target.empty() || PathOf(request.target) != "/")
    return "";
  const absl::string_view form = IsQueryRequest(request)
                                     ? absl::string_view(request.body)
                                     : QueryOf(request.target);
  return absl::StrContains(form, "Version=2011-06-15") ||
                 absl::StrContains(form, "Action=AssumeRole")
             ? "sts"
             : "";
}

HttpResponse UnservedServiceResponse(const HttpRequest& request,
                                     absl::string_view service) {
  const AwsError error{
      400, "UnknownOperationException",
      absl::StrCat("Trireme does not serve the AWS service '", service,
                   "', only Kinesis, Firehose and parts of DynamoDB, Glue, "
                   "CloudWatch and STS; give this client another endpoint")};
  std::string type = "text/xml";
  std::string body;
  if (service == "s3") {
    body = absl::StrCat("<Error>", XmlElement("Code", error.code),
                        XmlElement("Message", error.message), "</Error>");
  } else if (IsQueryRequest(request)) {
    body = QueryErrorXml("", error);
  } else {
    const bool is_cbor =
        absl::StrContains(request.Header("content-type"), "cbor");
    type =
        is_cbor ? "application/x-amz-cbor-1.1" : "application/x-amz-json-1.1";
    body = EncodeError(is_cbor ? MessageFormat::kCbor : MessageFormat::kJson,
                       error);
  }
  return {error.http_status,
          {{"content-type", std::move(type)},
           {"x-amzn-errortype", error.code},
           {"x-amzn-requestid", MakeRequestId()}},
          absl::Cord(std::move(body))};
}

}  // namespace trireme
