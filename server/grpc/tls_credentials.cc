#include "server/grpc/tls_credentials.h"

#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <bit>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "proto/common/check.h"
#include "server/base/config/address.h"
#include "server/base/config/certificate.h"
#include "storage/base/error_context.h"
#include "storage/base/logging.h"
#include "storage/base/monotonic_event.h"
#include "storage/base/named_thread.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

namespace tls = grpc::experimental;

constexpr absl::Duration kRereadPeriod = absl::Seconds(1);
constexpr unsigned kGrpcSeconds = 1;

// A copy in memory of the file `source`, which gRPC reads by a path. It is
// never closed: a channel can keep gRPC's watcher alive for an unknown time,
// and the watcher would then read whichever file got the same descriptor.
// Instead, the next copy of the same source reuses it.
class MemoryFile {
 public:
  explicit MemoryFile(std::string source)
      : source_(std::move(source)), file_(Open(source_)) {
    CHECK(file_ >= 0, "no file in memory can be made");
  }
  ~MemoryFile() {
    absl::MutexLock lock(&Unused().mutex);
    Unused().by_source.emplace(source_, file_);
  }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  std::string path() const { return absl::StrCat("/proc/self/fd/", file_); }
  void Write(const std::string& text) const {
    const auto size = static_cast<off_t>(text.size());
    CHECK(pwrite(file_, text.data(), text.size(), 0) == size &&
              ftruncate(file_, size) == 0,
          "a file in memory cannot be written");
  }

 private:
  struct UnusedFiles {
    absl::Mutex mutex;
    std::multimap<std::string, int> by_source;
  };
  static UnusedFiles& Unused() {
    static auto& unused = *new UnusedFiles;
    return unused;
  }
  static int Open(const std::string& source) {
    absl::MutexLock lock(&Unused().mutex);
    const auto unused = Unused().by_source.extract(source);
    return unused ? unused.mapped() : memfd_create("tls", MFD_CLOEXEC);
  }

  const std::string source_;
  const int file_;
};

// gRPC takes whatever stands in the files it watches, a key beside the
// certificate of another one too, and then takes no connection. So it watches
// copies, which only ever change to what fits together.
class CheckedCertificates : public tls::CertificateProviderInterface {
 public:
  CheckedCertificates(TlsFiles files, const TlsContents& contents,
                      const TlsValidity& validity)
      : files_(std::move(files)), validity_(validity) {
    Copy(contents);
    inner_ = std::make_unique<tls::FileWatcherCertificateProvider>(
        key_.path(), certificate_.path(), files_.ca.empty() ? "" : ca_.path(),
        kGrpcSeconds);
    thread_ = NamedThread("certificates", [this] {
      while (!stop_.WaitFor(kRereadPeriod)) Look();
    });
  }
  ~CheckedCertificates() override {
    stop_.Set();
    thread_.join();
  }

  grpc_tls_certificate_provider* c_provider() override {
    return inner_->c_provider();
  }

 private:
  void Look() {
    const absl::StatusOr<TlsContents> contents = ReadTlsFiles(files_);
    // CertificateWatch tells of what is wrong with them.
    if (!contents.ok() || Joined(*contents) == copied_) return;
    const absl::StatusOr<TlsValidity> next =
        CheckReplacement(validity_, *contents, absl::Now());
    if (!next.ok()) return;
    validity_ = *next;
    Copy(*contents);
  }
  static std::string Joined(const TlsContents& contents) {
    return absl::StrCat(contents.key, contents.certificate, contents.ca);
  }
  void Copy(const TlsContents& contents) {
    key_.Write(contents.key);
    certificate_.Write(contents.certificate);
    ca_.Write(contents.ca);
    copied_ = Joined(contents);
  }

  const TlsFiles files_;
  TlsValidity validity_;  // Of the copies; the thread's, once it runs.
  const MemoryFile key_{files_.key};
  const MemoryFile certificate_{files_.certificate};
  const MemoryFile ca_{files_.ca};
  std::string copied_;  // The thread's, once it runs.
  std::unique_ptr<tls::FileWatcherCertificateProvider> inner_;
  MonotonicEvent stop_;
  std::thread thread_;
};

absl::StatusOr<std::shared_ptr<tls::CertificateProviderInterface>> Watch(
    const TlsFiles& files) {
  ASSIGN_OR_RETURN(const TlsContents contents, ReadTlsFiles(files));
  const absl::StatusOr<TlsValidity> validity = CheckCertificate(contents);
  if (!validity.ok()) return WithContext(files.certificate, validity.status());
  return std::make_shared<CheckedCertificates>(files, contents, *validity);
}

// gRPC keeps less of a provider than the provider itself.
template <typename Credentials>
std::shared_ptr<Credentials> Keep(
    std::shared_ptr<Credentials> made,
    std::shared_ptr<tls::CertificateProviderInterface> certificates) {
  auto both = std::make_shared<
      std::pair<std::shared_ptr<tls::CertificateProviderInterface>,
                std::shared_ptr<Credentials>>>(std::move(certificates),
                                               std::move(made));
  Credentials* const credentials = both->second.get();
  return std::shared_ptr<Credentials>(std::move(both), credentials);
}

bool NamesHostOf(const std::vector<grpc::string_ref>& names,
                 const std::string& address) {
  const absl::StatusOr<Address> parsed = Address::Parse(address);
  return parsed.ok() &&
         absl::c_any_of(names, [&](const grpc::string_ref& name) {
           return NamesHost({name.data(), name.size()}, parsed->host);
         });
}

class NodeVerifier : public tls::ExternalCertificateVerifier {
 public:
  explicit NodeVerifier(std::shared_ptr<const PeerAddresses> peers)
      : peers_(std::move(peers)) {}

  bool Verify(tls::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)> /*callback*/,
              grpc::Status* status) override {
    std::vector<grpc::string_ref> names = request->dns_names();
    for (const grpc::string_ref& ip : request->ip_names()) names.push_back(ip);
    const grpc::string_ref pem = request->peer_cert();
    const bool is_node =
        absl::c_any_of(peers_->All(),
                       [&](const auto& peer) {
                         return NamesHostOf(names, peer.second);
                       }) ||
        (!names.empty() && IsServerCertificate({pem.data(), pem.size()}));
    *status =
        is_node ? grpc::Status::OK
                : grpc::Status(grpc::StatusCode::UNAUTHENTICATED,
                               "the peer port accepts only node certificates");
    // Callers retry, so the log gets the 1st, 2nd, 4th, 8th... of these.
    if (!is_node && std::has_single_bit(++rejections_)) {
      const grpc::string_ref subject = request->common_name();
      LogWarning(
          absl::StrCat("rejected the certificate of '",
                       absl::CHexEscape({subject.data(), subject.size()}),
                       "' on the peer port: a node's certificate must name its "
                       "host and have the extended key usage serverAuth; "
                       "create one with `trireme cert node`"));
    }
    return true;  // At once.
  }
  void Cancel(tls::TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::shared_ptr<const PeerAddresses> peers_;
  std::atomic<uint64_t> rejections_ = 0;
};

}  // namespace

absl::StatusOr<std::shared_ptr<grpc::ServerCredentials>> ClientPortCredentials(
    const TlsFiles& files) {
  ASSIGN_OR_RETURN(auto certificates, Watch(files));
  tls::TlsServerCredentialsOptions options(certificates);
  options.watch_identity_key_cert_pairs();
  if (!files.ca.empty()) {
    options.watch_root_certs();
    options.set_cert_request_type(
        GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  }
  return Keep(tls::TlsServerCredentials(options), std::move(certificates));
}

absl::StatusOr<std::shared_ptr<grpc::ServerCredentials>> PeerPortCredentials(
    const TlsFiles& files, std::shared_ptr<const PeerAddresses> peers) {
  ASSIGN_OR_RETURN(auto certificates, Watch(files));
  tls::TlsServerCredentialsOptions options(certificates);
  options.watch_identity_key_cert_pairs();
  options.watch_root_certs();
  options.set_cert_request_type(
      GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  options.set_certificate_verifier(
      tls::ExternalCertificateVerifier::Create<NodeVerifier>(std::move(peers)));
  return Keep(tls::TlsServerCredentials(options), std::move(certificates));
}

absl::StatusOr<std::shared_ptr<grpc::ChannelCredentials>>
PeerChannelCredentials(const TlsFiles& files) {
  ASSIGN_OR_RETURN(auto certificates, Watch(files));
  tls::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(certificates);
  options.watch_identity_key_cert_pairs();
  options.watch_root_certs();
  return Keep(tls::TlsCredentials(options), std::move(certificates));
}

bool IsCertifiedFor(const grpc::ServerContextBase& context,
                    const std::string& address) {
  const auto proof = context.auth_context();
  return NamesHostOf(proof->FindPropertyValues("x509_subject_alternative_name"),
                     address);
}

bool NamesHost(absl::string_view name, absl::string_view host) {
  if (absl::EqualsIgnoreCase(name, host)) return true;
  if (!absl::ConsumePrefix(&name, "*.")) return false;
  const size_t dot = host.find('.');
  return dot != absl::string_view::npos && dot > 0 &&
         absl::EqualsIgnoreCase(name, host.substr(dot + 1));
}

}  // namespace trireme
