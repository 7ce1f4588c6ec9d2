#include "proto/common/crypto/certificates.h"

#include <arpa/inet.h>
#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "proto/common/crypto/openssl_ptr.h"

namespace trireme {
namespace {

constexpr long kX509Version3 = 2;
// Clocks of others may be behind.
constexpr absl::Duration kValidBefore = absl::Hours(1);
constexpr size_t kHostCharactersMax = 253;

using KeyPtr = OpenSslPtr<EVP_PKEY, EVP_PKEY_free>;
using X509Ptr = OpenSslPtr<X509, X509_free>;
using ExtensionPtr = OpenSslPtr<X509_EXTENSION, X509_EXTENSION_free>;
using BioPtr = OpenSslPtr<BIO, BIO_free>;

absl::Status OpenSslFailed() {
  return absl::InternalError("OpenSSL could not create the certificate");
}

BioPtr ReadFrom(const std::string& pem) {
  return BioPtr(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
}

std::string TakeText(BIO* bio) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(bio, &bytes);
  return std::string(bytes, static_cast<size_t>(size));
}

absl::StatusOr<CertifiedKey> ToPem(X509* certificate, EVP_PKEY* key) {
  const BioPtr certificate_pem(BIO_new(BIO_s_mem()));
  const BioPtr key_pem(BIO_new(BIO_s_mem()));
  if (PEM_write_bio_X509(certificate_pem.get(), certificate) != 1 ||
      PEM_write_bio_PrivateKey(key_pem.get(), key, nullptr, nullptr, 0, nullptr,
                               nullptr) != 1) {
    return OpenSslFailed();
  }
  return CertifiedKey{TakeText(certificate_pem.get()), TakeText(key_pem.get())};
}

struct ExtensionText {
  int nid;
  std::string value;
};

// All but who signs it.
bool Describe(X509* certificate, EVP_PKEY* key, const std::string& name,
              absl::Duration life) {
  uint64_t serial = 0;
  X509_NAME* const subject = X509_get_subject_name(certificate);
  return RAND_bytes(reinterpret_cast<unsigned char*>(&serial),
                    sizeof(serial)) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate),
                                 serial >> 1) == 1 &&
         X509_set_version(certificate, kX509Version3) == 1 &&
         X509_gmtime_adj(X509_getm_notBefore(certificate),
                         -absl::ToInt64Seconds(kValidBefore)) != nullptr &&
         X509_gmtime_adj(X509_getm_notAfter(certificate),
                         absl::ToInt64Seconds(life)) != nullptr &&
         X509_set_pubkey(certificate, key) == 1 &&
         X509_NAME_add_entry_by_txt(
             subject, "CN", MBSTRING_UTF8,
             reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
             0) == 1;
}

bool Extend(X509* certificate, X509* issuer,
            const std::vector<ExtensionText>& extensions) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  return std::all_of(
      extensions.begin(), extensions.end(), [&](const ExtensionText& text) {
        const ExtensionPtr extension(X509V3_EXT_conf_nid(
            nullptr, &context, text.nid, text.value.c_str()));
        return extension != nullptr &&
               X509_add_ext(certificate, extension.get(), -1) == 1;
      });
}

bool IsIp(const std::string& text) {
  std::array<unsigned char, sizeof(in6_addr)> address = {};
  return inet_pton(AF_INET, text.c_str(), address.data()) == 1 ||
         inet_pton(AF_INET6, text.c_str(), address.data()) == 1;
}

// Nothing that could end the name within an extension's text.
bool IsHostName(absl::string_view text) {
  return !text.empty() && text.size() <= kHostCharactersMax &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' ||
                  c == '*';
         });
}

absl::StatusOr<std::string> AlternativeNames(
    const std::vector<std::string>& addresses) {
  std::string names;
  for (const std::string& address : addresses) {
    if (!IsIp(address) && !IsHostName(address)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", address,
          "' is neither a host name nor an IP address; do not include a port"));
    }
    absl::StrAppend(&names, names.empty() ? "" : ",",
                    IsIp(address) ? "IP:" : "DNS:", address);
  }
  return names;
}

// Without an issuer, the certificate is signed with its own new key.
absl::StatusOr<CertifiedKey> Issue(const std::string& name, absl::Duration life,
                                   const std::vector<ExtensionText>& extensions,
                                   X509* issuer = nullptr,
                                   EVP_PKEY* issuer_key = nullptr) {
  const KeyPtr key(EVP_EC_gen("P-256"));
  const X509Ptr made(X509_new());
  if (issuer == nullptr) {
    issuer = made.get();
    issuer_key = key.get();
  }
  if (key == nullptr || made == nullptr ||
      !Describe(made.get(), key.get(), name, life) ||
      X509_set_issuer_name(made.get(), X509_get_subject_name(issuer)) != 1 ||
      !Extend(made.get(), issuer, extensions) ||
      X509_sign(made.get(), issuer_key, EVP_sha256()) <= 0) {
    return OpenSslFailed();
  }
  return ToPem(made.get(), key.get());
}

}  // namespace

absl::StatusOr<CertifiedKey> MakeAuthority(const std::string& name,
                                           absl::Duration life) {
  return Issue(name, life,
               {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                {NID_key_usage, "critical,keyCertSign,cRLSign"},
                {NID_subject_key_identifier, "hash"}});
}

absl::StatusOr<CertifiedKey> MakeSelfSigned(const std::string& name,
                                            const std::string& names,
                                            absl::Duration life) {
  return Issue(name, life,
               {{NID_basic_constraints, "critical,CA:TRUE"},
                {NID_subject_alt_name, names}});
}

absl::StatusOr<CertifiedKey> MakeCertificate(
    const CertifiedKey& authority, const std::string& name,
    const std::vector<std::string>& addresses, absl::Duration life) {
  const X509Ptr issuer(PEM_read_bio_X509(ReadFrom(authority.certificate).get(),
                                         nullptr, nullptr, nullptr));
  const KeyPtr issuer_key(PEM_read_bio_PrivateKey(ReadFrom(authority.key).get(),
                                                  nullptr, nullptr, nullptr));
  if (issuer == nullptr || issuer_key == nullptr ||
      X509_check_private_key(issuer.get(), issuer_key.get()) != 1) {
    return absl::InvalidArgumentError(
        "cannot use the certificate authority: ca.crt or ca.key is not valid "
        "PEM, or the key does not match the certificate");
  }
  const absl::StatusOr<std::string> names = AlternativeNames(addresses);
  if (!names.ok()) return names.status();
  std::vector<ExtensionText> extensions = {
      {NID_basic_constraints, "critical,CA:FALSE"},
      {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage,
       addresses.empty() ? "clientAuth" : "serverAuth,clientAuth"},
      {NID_subject_key_identifier, "hash"},
      {NID_authority_key_identifier, "keyid"}};
  if (!names->empty()) extensions.push_back({NID_subject_alt_name, *names});
  return Issue(name, life, extensions, issuer.get(), issuer_key.get());
}

bool NamesAddresses(const std::string& certificate) {
  const X509Ptr read(PEM_read_bio_X509(ReadFrom(certificate).get(), nullptr,
                                       nullptr, nullptr));
  return read != nullptr &&
         X509_get_ext_by_NID(read.get(), NID_subject_alt_name, -1) >= 0;
}

}  // namespace trireme
