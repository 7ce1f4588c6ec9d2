// One PutRecordsStream call. While a node's socket is full, gRPC does not end a
// write even if its call is canceled. So large requests are written by another
// thread, which can be left behind and then owns the call.
//
// One thread writes and finishes, and another one reads.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_PUT_CALL_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_PUT_CALL_H_

#include <grpcpp/client_context.h>
#include <grpcpp/support/sync_stream.h>

#include <memory>
#include <optional>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/internal/rpc/endpoints.h"

namespace trireme::client {

class PutCall : public std::enable_shared_from_this<PutCall> {
 public:
  grpc::ClientContext& context() { return context_; }
  void Start(const Endpoint& connection);

  // Fill it, and then call Write. After a failed Write, do not touch it.
  v1::PutRecordsRequest& request() { return request_; }
  bool Write(bool is_large);
  void WritesDone();

  // The reading thread calls it first. It waits for the response headers.
  void ReadMetadata();
  // Whether those say that the node takes encoded records. Nothing if they have
  // not arrived after `wait`.
  std::optional<bool> TakesEncoded(absl::Duration wait);

  bool Read(v1::PutRecordsResponse* response) {
    return stream_->Read(response);
  }
  // Nothing more is read, so Write waits no longer.
  void OnReadsDone();

  // It must be called after Start, once the reads are done.
  grpc::Status Finish();

 private:
  void RunWriter();

  grpc::ClientContext context_;
  std::unique_ptr<
      grpc::ClientReaderWriter<v1::PutRecordsRequest, v1::PutRecordsResponse>>
      stream_;
  v1::PutRecordsRequest request_;
  std::thread writer_;  // It starts with the first large request.

  absl::Mutex mu_;
  std::optional<bool> takes_encoded_ ABSL_GUARDED_BY(mu_);
  bool is_writing_ ABSL_GUARDED_BY(mu_) = false;
  bool has_write_failed_ ABSL_GUARDED_BY(mu_) = false;
  bool are_reads_done_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_PUT_CALL_H_
