// Decides on a described call with the code that decides on real calls.
#ifndef TRIREME_SERVER_GRPC_SERVICES_ACCESS_SIMULATION_H_
#define TRIREME_SERVER_GRPC_SERVICES_ACCESS_SIMULATION_H_

#include "absl/status/statusor.h"
#include "server/access/access_directory.h"
#include "server/broker/broker.h"
#include "trireme/v1/access.pb.h"

namespace trireme {

// Errors: as access.proto says, and those of ResourceFinder::Find.
absl::StatusOr<v1::SimulateAccessResponse> SimulateAccess(
    Broker& broker, const AccessDirectory& known,
    const v1::SimulateAccessRequest& request);

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_SERVICES_ACCESS_SIMULATION_H_
