// RequestIdentity finds out who sends a request to one of the HTTP ports, by
// its signature, or by the key that it shows.
//
// Owned by the port's server; thread-safe.
#ifndef TRIREME_SERVER_AWS_ENDPOINT_REQUEST_IDENTITY_H_
#define TRIREME_SERVER_AWS_ENDPOINT_REQUEST_IDENTITY_H_

#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "proto/common/http/http_exchange.h"
#include "server/access/access.h"
#include "server/access/caller.h"
#include "server/access/role_session.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/protocol/identity/sigv4.h"
#include "server/broker/served_broker.h"

namespace trireme {

class RequestIdentity {
 public:
  // Both pointers must outlive it. `port` is which one asks.
  RequestIdentity(const Access* access, const ServedBroker* served,
                  Port port = Port::kAws)
      : access_(access), served_(served), port_(port) {}

  // Errors as SignatureVerifier::Verify has them. While anyone may call, a
  // signature matters only when its key is known.
  AwsOr<Caller> OfSigner(const HttpRequest& request,
                         const RequestId& id = {}) const;
  // The same of those who may show a key instead (HTTP's Basic).
  AwsOr<Caller> OfSender(const HttpRequest& request) const;

 private:
  // The keys that count now.
  struct Known {
    explicit Known(std::shared_ptr<const AccessDirectory> from);

    const std::shared_ptr<const AccessDirectory> directory;
    const AccessKeys keys;
    const SignatureVerifier verifier;
  };

  std::shared_ptr<const Known> known() const;
  AwsOr<Caller> OfSession(const HttpRequest& request, Caller caller,
                          const RoleSessionPtr& session) const;
  Caller StrangerOf(const HttpRequest& request, const RequestId& id) const;
  AwsError Refuse(const HttpRequest& request, const Caller& caller,
                  AwsError error) const;

  // Set at construction.
  const Access* const access_;
  const ServedBroker* const served_;
  const Port port_;

  mutable absl::Mutex mu_;
  mutable std::shared_ptr<const Known> known_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_ENDPOINT_REQUEST_IDENTITY_H_
