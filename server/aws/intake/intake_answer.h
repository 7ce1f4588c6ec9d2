// How requests of plain HTTP are answered, as JSON.
#ifndef TRIREME_SERVER_AWS_INTAKE_INTAKE_ANSWER_H_
#define TRIREME_SERVER_AWS_INTAKE_INTAKE_ANSWER_H_

#include <string>

#include "proto/common/http/http_exchange.h"
#include "server/aws/protocol/aws_error.h"

namespace trireme {

void AnswerIntake(HttpExchange& exchange, int status, std::string body);
void RefuseIntake(HttpExchange& exchange, const AwsError& error);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_INTAKE_ANSWER_H_
