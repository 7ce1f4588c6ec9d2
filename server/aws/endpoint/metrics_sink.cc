#include "server/aws/endpoint/metrics_sink.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "server/aws/endpoint/metric_data.h"
#include "server/aws/protocol/message_reader.h"
#include "server/aws/protocol/query_protocol.h"
#include "server/aws/protocol/request_content.h"
#include "server/aws/protocol/request_id.h"

namespace trireme {
namespace {

constexpr char kTargetPrefix[] = "GraniteServiceVersion20100801.";
constexpr char kPathPrefix[] =
    "/service/GraniteServiceVersion20100801/operation/";
constexpr char kNamespace[] = "http://monitoring.amazonaws.com/doc/2010-08-01/";
constexpr char kPutMetricData[] = "PutMetricData";
constexpr char kAction[] = "Action=PutMetricData";

// The protocols of CloudWatch: AWS JSON 1.0, Smithy RPC v2 CBOR, AWS Query.
enum class Protocol { kJson, kRpcCbor, kQuery };

struct Meant {
  Protocol protocol = Protocol::kQuery;
  absl::string_view operation;  // Of the request.
};

// Asked of every request, whoever it is for.
std::optional<Meant> MeantBy(const HttpRequest& request) {
  absl::string_view target = request.Header("x-amz-target");
  if (absl::ConsumePrefix(&target, kTargetPrefix)) {
    return Meant{Protocol::kJson, target};
  }
  absl::string_view path = request.target;
  if (absl::ConsumePrefix(&path, kPathPrefix)) {
    return Meant{Protocol::kRpcCbor, path};
  }
  if (!IsQueryRequest(request)) return std::nullopt;
  // The operation is in the body. The AwsServer has taken other services'
  // forms.
  return Meant{Protocol::kQuery, ""};
}

HttpResponse Answer(Protocol protocol, const std::string& id) {
  HttpResponse response;
  response.headers = {{"x-amzn-requestid", id}};
  switch (protocol) {
    case Protocol::kJson:
      response.headers.push_back(
          {"content-type", "application/x-amz-json-1.0"});
      response.body = absl::Cord("{}");
      break;
    case Protocol::kRpcCbor:
      response.headers.push_back({"content-type", "application/cbor"});
      response.headers.push_back({"smithy-protocol", "rpc-v2-cbor"});
      response.body = absl::Cord("\xa0");  // An empty map.
      break;
    case Protocol::kQuery:
      response.headers.push_back({"content-type", "text/xml"});
      response.body = absl::Cord(absl::StrCat(
          "<PutMetricDataResponse xmlns=\"", kNamespace,
          "\"><ResponseMetadata><RequestId>", id,
          "</RequestId></ResponseMetadata></PutMetricDataResponse>"));
      break;
  }
  return response;
}

// Null when it is none.
nlohmann::json ReadBody(Protocol protocol, const std::string& body) {
  if (protocol == Protocol::kQuery) return MessageOfForm(body);
  return ReadMessage(protocol == Protocol::kJson ? MessageFormat::kJson
                                                 : MessageFormat::kCbor,
                     body)
      .value_or(nlohmann::json());
}

std::string Document(Protocol protocol, const AwsError& error) {
  if (protocol == Protocol::kQuery) return QueryErrorXml(kNamespace, error);
  return EncodeError(
      protocol == Protocol::kJson ? MessageFormat::kJson : MessageFormat::kCbor,
      error);
}

HttpResponse Refusal(Protocol protocol, const std::string& id,
                     const AwsError& error) {
  HttpResponse response = Answer(protocol, id);
  response.status = error.http_status;
  response.body = absl::Cord(Document(protocol, error));
  return response;
}

}  // namespace

bool MetricsSink::Takes(const HttpRequest& request) {
  return MeantBy(request).has_value();
}

void MetricsSink::Serve(std::shared_ptr<HttpExchange> exchange) {
  Meant meant = *MeantBy(exchange->request());
  const std::string id = MakeRequestId();
  const AwsOr<Caller> caller = checks_.authenticate(exchange->request());
  if (!caller.ok())
    return exchange->Respond(Refusal(meant.protocol, id, caller.error()));
  const RequestContent content(*exchange);
  if (meant.protocol == Protocol::kQuery) {
    if (content.error().has_value()) {
      return exchange->Respond(Refusal(meant.protocol, id, *content.error()));
    }
    if (absl::StrContains(content.text(), kAction)) {
      meant.operation = kPutMetricData;
    }
  }
  if (meant.operation != kPutMetricData) {
    return exchange->Respond(Refusal(meant.protocol, id,
                                     {400, "UnknownOperationException",
                                      "unsupported CloudWatch operation: "
                                      "Trireme serves only PutMetricData"}));
  }
  const std::vector<ClientDatum> data =
      MetricDataOf(ReadBody(meant.protocol, content.text()));
  // A request has one namespace for all its data.
  const AwsOr<std::string> user =
      checks_.authorize(*caller, data.empty() ? "" : data.front().space);
  if (!user.ok())
    return exchange->Respond(Refusal(meant.protocol, id, user.error()));
  const absl::Time now = absl::Now();
  for (const ClientDatum& datum : data) metrics_.Add(*user, datum, now);
  exchange->Respond(Answer(meant.protocol, id));
}

}  // namespace trireme
