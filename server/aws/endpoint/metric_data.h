// The MetricData of CloudWatch's PutMetricData, in each of its protocols.
#ifndef TRIREME_SERVER_AWS_ENDPOINT_METRIC_DATA_H_
#define TRIREME_SERVER_AWS_ENDPOINT_METRIC_DATA_H_

#include <string>
#include <vector>

#include "nlohmann/json.hpp"
#include "server/base/metrics/client_metrics.h"

namespace trireme {

// Of a message in JSON or CBOR. What is malformed is left out: nobody waits for
// an answer about metrics.
std::vector<ClientDatum> MetricDataOf(const nlohmann::json& message);

// The same message of a form: "MetricData.member.1.Value=2".
nlohmann::json MessageOfForm(const std::string& form);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_ENDPOINT_METRIC_DATA_H_
