// What all connections of one HTTP server share.
#ifndef TRIREME_SERVER_BASE_HTTP_HTTP_CONTEXT_H_
#define TRIREME_SERVER_BASE_HTTP_HTTP_CONTEXT_H_

#include <atomic>
#include <cstdint>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "proto/common/http/body_budget.h"
#include "proto/common/http/http_exchange.h"
#include "proto/common/http/http_limits.h"
#include "server/base/http/asio.h"

namespace trireme {

// Counts a server's connections. Thread-safe.
class ConnectionCount {
 public:
  // False when there are `max` already.
  bool Add(uint64_t max) {
    absl::MutexLock lock(&mu_);
    if (count_ >= max) return false;
    ++count_;
    return true;
  }
  void Remove() {
    absl::MutexLock lock(&mu_);
    --count_;
  }
  void AwaitNone(absl::Duration timeout) {
    absl::MutexLock lock(&mu_);
    mu_.AwaitWithTimeout(
        absl::Condition(
            +[](uint64_t* count) { return *count == 0; }, &count_),
        timeout);
  }

 private:
  absl::Mutex mu_;
  uint64_t count_ ABSL_GUARDED_BY(mu_) = 0;
};

// What new connections agree on TLS with; it may be replaced. Thread-safe.
class TlsOfPort {
 public:
  using Context = boost::asio::ssl::context;

  // Null: the port speaks plaintext only.
  std::shared_ptr<Context> Get() const {
    absl::ReaderMutexLock lock(&mu_);
    return context_;
  }
  void Set(std::shared_ptr<Context> context) {
    absl::MutexLock lock(&mu_);
    context_.swap(context);
  }

 private:
  mutable absl::Mutex mu_;
  std::shared_ptr<Context> context_ ABSL_GUARDED_BY(mu_);
};

struct HttpContext {
  // Set at construction.
  HttpLimits limits;
  HttpService* service = nullptr;
  bool plaintext = true;
  bool local_network_only = false;
  std::shared_ptr<BodyBudget> body_budget;

  // Thread-safe.
  TlsOfPort tls;
  ConnectionCount connections;
  std::atomic<bool> draining = false;
  std::atomic<bool> stopping = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_HTTP_HTTP_CONTEXT_H_
