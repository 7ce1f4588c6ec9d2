// What the Consume calls of a node share. All pointers outlive them.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_PARTS_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_PARTS_H_

namespace trireme {

class Admission;
class Authorizer;
class Clock;
class ConsumerGroupOperations;
class FeatureGate;
class LeaseTable;
class PutOperations;
class ReadOperations;
class Router;
class ShardLogs;
class SubscribeOperations;
class Timers;
class WorkPool;

struct ConsumeParts {
  Router* router = nullptr;
  const LeaseTable* leases = nullptr;
  Authorizer* authorizer = nullptr;
  const FeatureGate* gate = nullptr;
  const ShardLogs* logs = nullptr;
  ReadOperations* reads = nullptr;
  SubscribeOperations* subscriptions = nullptr;
  ConsumerGroupOperations* groups = nullptr;
  PutOperations* puts = nullptr;
  Admission* admission = nullptr;  // For outputs that wait to be written.
  WorkPool* pool = nullptr;        // For short jobs.
  WorkPool* work_pool = nullptr;   // For filters, and for encoding outputs.
  Timers* timers = nullptr;
  Clock* clock = nullptr;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_PARTS_H_
