#include "server/base/config/certificate.h"

#include <arpa/inet.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/crypto/certificates.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

struct FreeBio {
  void operator()(BIO* bio) const { BIO_free(bio); }
};
struct FreeX509 {
  void operator()(X509* certificate) const { X509_free(certificate); }
};
struct FreeKey {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
};

std::unique_ptr<BIO, FreeBio> ReaderOf(const std::string& pem) {
  return std::unique_ptr<BIO, FreeBio>(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
}

absl::StatusOr<Validity> ValidityOf(const X509& certificate) {
  std::tm from = {};
  std::tm until = {};
  if (ASN1_TIME_to_tm(X509_get0_notBefore(&certificate), &from) != 1 ||
      ASN1_TIME_to_tm(X509_get0_notAfter(&certificate), &until) != 1) {
    return absl::InvalidArgumentError(
        "cannot parse the certificate's validity dates");
  }
  return Validity{absl::FromTM(from, absl::UTCTimeZone()),
                  absl::FromTM(until, absl::UTCTimeZone())};
}

absl::StatusOr<Validity> ValidityOfAuthorities(const std::string& pem) {
  const auto reader = ReaderOf(pem);
  std::optional<Validity> latest;
  while (const std::unique_ptr<X509, FreeX509> authority{
      PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr)}) {
    ASSIGN_OR_RETURN(const Validity validity, ValidityOf(*authority));
    if (!latest.has_value()) latest = validity;
    latest = {std::min(latest->from, validity.from),
              std::max(latest->until, validity.until)};
  }
  ERR_clear_error();  // The end of the file counts as an error.
  if (latest.has_value()) return *latest;
  return absl::InvalidArgumentError("the CA file contains no PEM certificate");
}

struct FreeCertificates {
  void operator()(STACK_OF(X509) * all) const {
    sk_X509_pop_free(all, X509_free);
  }
};

std::unique_ptr<STACK_OF(X509), FreeCertificates> ReadCertificates(
    const std::string& pem) {
  std::unique_ptr<STACK_OF(X509), FreeCertificates> all(sk_X509_new_null());
  const auto reader = ReaderOf(pem);
  while (X509* const next =
             PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr))
    sk_X509_push(all.get(), next);
  ERR_clear_error();  // The end of the file counts as an error.
  return all;
}

// Empty for a name that is neither a DNS name nor an IP address.
std::string HostOfName(const GENERAL_NAME& name) {
  if (name.type != GEN_DNS && name.type != GEN_IPADD) return "";
  const ASN1_STRING* const value =
      name.type == GEN_DNS ? name.d.dNSName : name.d.iPAddress;
  const unsigned char* const bytes = ASN1_STRING_get0_data(value);
  const int size = ASN1_STRING_length(value);
  if (name.type == GEN_DNS) return std::string(bytes, bytes + size);
  if (size != sizeof(in_addr) && size != sizeof(in6_addr)) return "";
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, bytes, text,
            sizeof(text));
  return text;
}

absl::Status CheckStaysValid(absl::string_view what, const Validity& in_use,
                             const Validity& next, absl::Time now) {
  if (!in_use.Contains(now) || next.Contains(now)) return absl::OkStatus();
  const bool has_expired = now >= next.until;
  return absl::InvalidArgumentError(absl::StrCat(
      "the new ", what, has_expired ? " expired on " : " is not valid before ",
      absl::FormatTime(has_expired ? next.until : next.from,
                       absl::UTCTimeZone())));
}

}  // namespace

absl::StatusOr<TlsValidity> CheckCertificate(const TlsContents& contents) {
  const std::unique_ptr<X509, FreeX509> certificate(PEM_read_bio_X509(
      ReaderOf(contents.certificate).get(), nullptr, nullptr, nullptr));
  if (certificate == nullptr) {
    return absl::InvalidArgumentError(
        "the certificate file contains no PEM certificate");
  }
  const std::unique_ptr<EVP_PKEY, FreeKey> key(PEM_read_bio_PrivateKey(
      ReaderOf(contents.key).get(), nullptr, nullptr, nullptr));
  if (key == nullptr) {
    return absl::InvalidArgumentError(
        "the key file contains no unencrypted PEM private key");
  }
  if (X509_check_private_key(certificate.get(), key.get()) != 1) {
    return absl::InvalidArgumentError(
        "the private key does not match the certificate");
  }
  TlsValidity validity;
  ASSIGN_OR_RETURN(validity.certificate, ValidityOf(*certificate));
  if (!contents.ca.empty()) {
    ASSIGN_OR_RETURN(validity.authority, ValidityOfAuthorities(contents.ca));
  }
  return validity;
}

absl::StatusOr<TlsValidity> CheckReplacement(const TlsValidity& in_use,
                                             const TlsContents& contents,
                                             absl::Time now) {
  ASSIGN_OR_RETURN(const TlsValidity next, CheckCertificate(contents));
  RETURN_IF_ERROR(CheckStaysValid("certificate", in_use.certificate,
                                  next.certificate, now));
  if (in_use.authority.has_value() && next.authority.has_value())
    RETURN_IF_ERROR(CheckStaysValid("CA certificate", *in_use.authority,
                                    *next.authority, now));
  return next;
}

bool IsServerCertificate(const std::string& pem) {
  const std::unique_ptr<X509, FreeX509> certificate(
      PEM_read_bio_X509(ReaderOf(pem).get(), nullptr, nullptr, nullptr));
  // Without the extension, OpenSSL reports every usage.
  return certificate != nullptr &&
         (X509_get_extension_flags(certificate.get()) & EXFLAG_XKUSAGE) != 0 &&
         (X509_get_extended_key_usage(certificate.get()) & XKU_SSL_SERVER) != 0;
}

std::vector<std::string> HostsOfCertificate(const std::string& pem) {
  const std::unique_ptr<X509, FreeX509> certificate(
      PEM_read_bio_X509(ReaderOf(pem).get(), nullptr, nullptr, nullptr));
  if (certificate == nullptr) return {};
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(
          certificate.get(), NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  if (names == nullptr) return {};
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    std::string host = HostOfName(*sk_GENERAL_NAME_value(names.get(), i));
    if (!host.empty()) hosts.push_back(std::move(host));
  }
  return hosts;
}

absl::Status CheckSignedByAuthority(const TlsContents& contents) {
  const auto chain = ReadCertificates(contents.certificate);
  const auto authorities = ReadCertificates(contents.ca);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> context(
      X509_STORE_CTX_new(), X509_STORE_CTX_free);
  if (context == nullptr ||
      X509_STORE_CTX_init(context.get(), nullptr, sk_X509_value(chain.get(), 0),
                          chain.get()) != 1) {
    return absl::InternalError("cannot set up OpenSSL's verification");
  }
  X509_STORE_CTX_set0_trusted_stack(context.get(), authorities.get());
  X509_STORE_CTX_set_flags(
      context.get(), X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
  const bool is_signed = X509_verify_cert(context.get()) == 1;
  ERR_clear_error();
  if (is_signed) return absl::OkStatus();
  return absl::InvalidArgumentError(
      X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get())));
}

bool HasOnlyOwnAuthorities(const std::string& pem) {
  const auto authorities = ReadCertificates(pem);
  const int count = sk_X509_num(authorities.get());
  for (int i = 0; i < count; ++i) {
    std::array<char, 2 * sizeof(kOwnAuthorityName)> name = {};
    X509_NAME_get_text_by_NID(
        X509_get_subject_name(sk_X509_value(authorities.get(), i)),
        NID_commonName, name.data(), name.size());
    if (absl::string_view(name.data()) != kOwnAuthorityName) return false;
  }
  return count > 0;
}

}  // namespace trireme
