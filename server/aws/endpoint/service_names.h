// Finds out which AWS service a request is meant for.
#ifndef TRIREME_SERVER_AWS_ENDPOINT_SERVICE_NAMES_H_
#define TRIREME_SERVER_AWS_ENDPOINT_SERVICE_NAMES_H_

#include <string>

#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"

namespace trireme {

// The name of a service other than Kinesis, Firehose, DynamoDB, Glue and
// CloudWatch, such as "sts" or "s3". Empty: the request is for one of those
// five, or does not say.
std::string OtherServiceOf(const HttpRequest& request);

// An error that names the service, in the protocol of the request.
HttpResponse UnservedServiceResponse(const HttpRequest& request,
                                     absl::string_view service);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_ENDPOINT_SERVICE_NAMES_H_
