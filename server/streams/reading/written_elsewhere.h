// What streams take in the cells that this node is not of.
#ifndef TRIREME_SERVER_STREAMS_READING_WRITTEN_ELSEWHERE_H_
#define TRIREME_SERVER_STREAMS_READING_WRITTEN_ELSEWHERE_H_

#include "replication/replicas.h"
#include "server/base/limits/write_meter.h"
#include "server/streams/reading/remote_logs.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// As a node of each cell has measured it last; nothing of a cell that does not
// answer in time. Blocks.
WriteMeter::RatesByCell AskWhatIsWritten(const Catalog& catalog,
                                         const Replicas& replicas,
                                         RemoteLogs* remote);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_WRITTEN_ELSEWHERE_H_
