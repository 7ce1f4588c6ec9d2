// ProducerReleases tells the open shards of a stream that an exactly-once
// producer has finished (docs/internals/decisions/0009).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PRODUCER_RELEASES_H_
#define TRIREME_SERVER_STREAMS_WRITING_PRODUCER_RELEASES_H_

#include "absl/status/status.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/router.h"
#include "server/base/limits/admission.h"

namespace trireme {

class ProducerReleases {
 public:
  // All must outlive it.
  struct Parts {
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    const FeatureGate* gate = nullptr;
    Admission* admission = nullptr;
  };

  explicit ProducerReleases(const Parts& parts) : parts_(parts) {}

  // A shard that is opened meanwhile keeps the producer, as it keeps one that
  // was killed. Errors: kResourceInUse below format level 5.
  Task<absl::Status> Release(ReleaseProducerRequest request,
                             RequestContext context);

 private:
  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PRODUCER_RELEASES_H_
