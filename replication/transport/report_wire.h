// Converts a node's report to its message between nodes, and back.
#ifndef TRIREME_REPLICATION_TRANSPORT_REPORT_WIRE_H_
#define TRIREME_REPLICATION_TRANSPORT_REPORT_WIRE_H_

#include "replication/node_report.h"
#include "trireme/internal/replication.pb.h"

namespace trireme {

void EncodeReport(const NodeReport& report, v1::NodeReport* wire);
NodeReport DecodeReport(const v1::NodeReport& wire);

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_REPORT_WIRE_H_
