// ProducerReleases tells the open shards of a stream that an exactly-once
// producer has finished (docs/internals/decisions/0009).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PRODUCER_RELEASES_H_
#define TRIREME_SERVER_STREAMS_WRITING_PRODUCER_RELEASES_H_

#include <cstdint>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/router.h"
#include "server/base/limits/admission.h"

namespace trireme {

class ProducerReleases {
 public:
  // All pointers must outlive it.
  ProducerReleases(Router* router, Replicas* replicas, const FeatureGate* gate,
                   Admission* admission)
      : router_(router),
        replicas_(replicas),
        gate_(gate),
        admission_(admission) {}

  // A shard that is opened meanwhile keeps the producer, as it keeps one that
  // was killed. Errors: kResourceInUse below format level 5.
  void Release(const ReleaseProducerRequest& request, absl::Duration timeout,
               absl::AnyInvocable<void(absl::Status)> done);

 private:
  void ProposeRelease(const Stream& stream, const std::string& producer_id,
                      uint64_t epoch, absl::Duration timeout,
                      absl::AnyInvocable<void(absl::Status)> done);

  // Set at construction.
  Router* const router_;
  Replicas* const replicas_;
  const FeatureGate* const gate_;
  Admission* const admission_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PRODUCER_RELEASES_H_
