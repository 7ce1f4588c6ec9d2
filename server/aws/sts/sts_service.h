// StsService is the part of AWS STS that clients need to log in:
// GetCallerIdentity and AssumeRoleWithWebIdentity
// (docs/operate/security.md#temporary-credentials).
//
// Owned by the AwsServer; thread-safe. Logins run on a thread of their own,
// because they may wait for an issuer.
#ifndef TRIREME_SERVER_AWS_STS_STS_SERVICE_H_
#define TRIREME_SERVER_AWS_STS_STS_SERVICE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "proto/common/http/http_exchange.h"
#include "server/access/caller.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/sts/token_issuers.h"
#include "server/aws/sts/web_identity_login.h"
#include "server/base/api/task.h"
#include "server/base/api/work_pool.h"
#include "server/broker/served_broker.h"

namespace trireme {

class StsService : public HttpService {
 public:
  using Identify =
      std::function<AwsOr<Caller>(const HttpRequest&, const RequestId&)>;

  // Logins need no key, so their rate is limited on each node.
  static constexpr int kLoginsPerSecondMax = 500;
  static constexpr int kLoginsPerSecondOfAddressMax = 50;

  // `served` must outlive it.
  StsService(const ServedBroker* served, Identify identify,
             std::vector<IssuerConfig> issuers);

  const TokenIssuers& issuers() const { return issuers_; }
  // Loads the issuers' keys in the background if they are due.
  void RefreshIssuers();
  // No login runs after this returns.
  void Stop();

  void Serve(std::shared_ptr<HttpExchange> exchange) override;

 private:
  class Call;

  Task<> Run(std::shared_ptr<HttpExchange> exchange);
  // Each returns the XML of its action's result.
  AwsOr<std::string> GetCallerIdentity(const Call& call, Broker& broker) const;
  Task<AwsOr<std::string>> LogIn(const Call& call, Broker& broker,
                                 FormFields form);
  bool AdmitLogin(const std::string& address);

  // Set at construction.
  const ServedBroker* const served_;
  const Identify identify_;
  TokenIssuers issuers_;

  absl::Mutex mu_;
  int64_t second_ ABSL_GUARDED_BY(mu_) = 0;  // That the counts are of.
  int logins_ ABSL_GUARDED_BY(mu_) = 0;
  absl::flat_hash_map<std::string, int> logins_by_address_ ABSL_GUARDED_BY(mu_);

  WorkPool pool_;  // Destroyed first, because its jobs use the rest.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_STS_STS_SERVICE_H_
