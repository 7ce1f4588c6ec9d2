// The services of proto/trireme/v1. Each only translates its calls for the
// Broker, and no thread waits for a response. `served` must outlive them.
#ifndef TRIREME_SERVER_GRPC_CALLS_API_SERVICES_H_
#define TRIREME_SERVER_GRPC_CALLS_API_SERVICES_H_

#include "server/grpc/calls/api_service.h"

namespace trireme {

class RecordsService : public ApiService {
 public:
  explicit RecordsService(const ServedBroker* served);
};

class StreamsService : public ApiService {
 public:
  explicit StreamsService(const ServedBroker* served);

 private:
  void ServeSettings();  // settings_methods.cc
};

class ConsumerGroupsService : public ApiService {
 public:
  explicit ConsumerGroupsService(const ServedBroker* served);
};

class ConsumersService : public ApiService {
 public:
  explicit ConsumersService(const ServedBroker* served);
};
class ClusterService : public ApiService {
 public:
  explicit ClusterService(const ServedBroker* served);
};

class AccessService : public ApiService {
 public:
  explicit AccessService(const ServedBroker* served);
};

class SchemasService : public ApiService {
 public:
  explicit SchemasService(const ServedBroker* served);
};

class QueuesService : public ApiService {
 public:
  explicit QueuesService(const ServedBroker* served);
};

class ChannelsService : public ApiService {
 public:
  explicit ChannelsService(const ServedBroker* served);
};

class InspectionService : public ApiService {
 public:
  explicit InspectionService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_API_SERVICES_H_
