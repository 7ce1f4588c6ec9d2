// JsonCalls calls the API of this process's own gRPC server with messages in
// JSON, as protobuf maps them, with the fields' own names.
//
// Thread-safe; the server must outlive the calls.
#ifndef TRIREME_SERVER_GRPC_JSON_CALLS_H_
#define TRIREME_SERVER_GRPC_JSON_CALLS_H_

#include <grpcpp/channel.h>
#include <grpcpp/generic/generic_stub.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/access/access_keys.h"
#include "server/base/api/request_id.h"
#include "server/base/api/task.h"

namespace trireme {

class JsonCalls {
 public:
  struct Answer {
    absl::Status status;
    std::string error;  // The reason, as clients are told it; empty: none.
    std::string json;   // When the status is OK.
  };
  // Whose call it is; the server decides what he may do.
  struct Caller {
    std::optional<AccessKey> key;
    std::string address;  // Without its port.
    bool secure = false;  // By TLS.
    RequestId id;
    absl::Time now;  // The cluster's time, for the token of the key.
  };

  explicit JsonCalls(std::shared_ptr<grpc::Channel> server)
      : stub_(std::move(server)) {}
  // Waits until all calls are freed. Each holds the channel, and gRPC aborts if
  // one of its threads destroys the process's last channel.
  ~JsonCalls();

  // "trireme.v1.Streams/ListStreams"; one with a single answer.
  static bool Has(absl::string_view method);
  // Of a method that there is. InvalidArgument when `request` is none of its
  // messages.
  Task<Answer> Call(absl::string_view method, absl::string_view request,
                    Caller caller);

 private:
  void CountCalls(int change);

  grpc::GenericStub stub_;
  absl::Mutex mu_;
  int calls_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_JSON_CALLS_H_
