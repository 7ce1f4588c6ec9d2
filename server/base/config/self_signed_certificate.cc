#include "server/base/config/self_signed_certificate.h"

#include <sys/stat.h>

#include <filesystem>

#include "proto/common/crypto/certificates.h"
#include "storage/base/status_macros.h"
#include "storage/objects/private_file.h"

namespace trireme {

absl::StatusOr<TlsContents> LoadOrMakeCertificate(
    const std::string& directory) {
  TlsFiles files;
  files.certificate = directory + "/kinesis-tls.crt";
  files.key = directory + "/kinesis-tls.key";
  // The certificate is written last: where it is, the key is too.
  std::error_code error;  // Reading the files reports it.
  if (std::filesystem::exists(files.certificate, error) || error)
    return ReadTlsFiles(files);
  ASSIGN_OR_RETURN(
      const CertifiedKey made,
      MakeSelfSigned("localhost", "DNS:localhost,IP:127.0.0.1,IP:::1",
                     absl::Hours(10 * 365 * 24)));
  TlsContents contents;
  contents.certificate = made.certificate;
  contents.key = made.key;
  RETURN_IF_ERROR(WritePrivateFile(files.key, contents.key));
  RETURN_IF_ERROR(WritePrivateFile(files.certificate, contents.certificate,
                                   S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH));
  return contents;
}

}  // namespace trireme
