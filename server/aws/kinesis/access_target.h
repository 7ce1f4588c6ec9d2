// What a message of AWS's API is about: its members that name a resource.
#ifndef TRIREME_SERVER_AWS_KINESIS_ACCESS_TARGET_H_
#define TRIREME_SERVER_AWS_KINESIS_ACCESS_TARGET_H_

#include "nlohmann/json.hpp"
#include "server/access/resource_finder.h"

namespace trireme {

// Views into `input`, which has passed its operation's shape.
AccessTarget AccessTargetOf(const nlohmann::json& input, ActsOn acts_on);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_KINESIS_ACCESS_TARGET_H_
