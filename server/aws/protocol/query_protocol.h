// AWS's Query protocol, which STS and CloudWatch use: forms in, XML out.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_QUERY_PROTOCOL_H_
#define TRIREME_SERVER_AWS_PROTOCOL_QUERY_PROTOCOL_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/protocol/identity/canonical_request.h"

namespace trireme {

bool IsQueryRequest(const HttpRequest& request);
std::vector<QueryParameter> ParseForm(absl::string_view form);

// <name>text</name>. It is well-formed whatever bytes `text` holds.
std::string XmlElement(absl::string_view name, absl::string_view text);
std::string QueryErrorXml(absl::string_view xml_namespace,
                          const AwsError& error);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_QUERY_PROTOCOL_H_
