// Verification of AWS Signature Version 4: that a request comes from who has
// the secret of its access key, and is what they signed
// (docs/reference/contract.md#signatures). Both the Authorization header and
// presigned queries.
//
// What is stricter than AWS, or undocumented there:
//  * The body is always under the signature: UNSIGNED-PAYLOAD is refused, in
//    presigned requests too. Only S3's clients send it.
//  * X-Amz-Target must be signed where it is sent: it says what is to be done.
//  * A session token means nothing here. RequestIdentity derives its key.
// A request can be repeated by who overhears it, for as long as its date holds;
// only TLS guards against that, as with AWS.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_SIGV4_H_
#define TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_SIGV4_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/common/crypto/sha256.h"
#include "proto/common/http/http_exchange.h"
#include "server/access/access_keys.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/protocol/identity/presented_signature.h"
#include "server/aws/protocol/identity/signing_keys.h"

namespace trireme {

// Who signed a request, and for which region and service.
struct CallerIdentity {
  std::string access_key_id;
  std::string region;
  std::string service;
};

// What credentials may be scoped to.
struct SignatureScope {
  std::vector<std::string> services;  // "kinesis"; empty: any.
  std::string region;                 // Empty: any.
};

// For servers without access keys: only that a signature of the right shape is
// there, whatever it is worth. The checks and texts are kinesalite's.
std::optional<AwsError> CheckSignaturePresent(const HttpRequest& request);

// Owned by the service that answers the requests; any thread may verify.
class SignatureVerifier {
 public:
  explicit SignatureVerifier(AccessKeys keys, SignatureScope scope = {});

  // Errors, in the order of AWS's checks: those of CheckSignaturePresent;
  // IncompleteSignatureException (a malformed date, algorithm or credential);
  // InvalidSignatureException (date, scope, signature);
  // UnrecognizedClientException (the access key is not known).
  AwsOr<CallerIdentity> Verify(const HttpRequest& request,
                               absl::Time now) const;

 private:
  struct Credential {
    std::string access_key_id, date, region, service, terminator;
  };

  static AwsOr<Credential> ReadCredential(const std::string& text);
  // `timestamp`: when it was signed, as 20150830T123600Z.
  std::optional<AwsError> CheckScope(const Credential& credential,
                                     const std::string& timestamp) const;
  std::optional<AwsError> CheckSignature(
      const HttpRequest& request, const PresentedSignature& presented,
      const std::vector<std::string>& signed_headers,
      const Credential& credential, const std::string& timestamp) const;
  static Sha256Digest DeriveKey(const std::string& secret,
                                const Credential& credential);

  // Set at construction.
  const AccessKeys keys_;
  const SignatureScope scope_;
  // Has its own lock.
  mutable SigningKeys signing_keys_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_IDENTITY_SIGV4_H_
