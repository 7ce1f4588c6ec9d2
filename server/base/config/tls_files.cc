#include "server/base/config/tls_files.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/whole_file.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::StatusOr<std::string> ReadPem(const std::string& path,
                                    absl::string_view purpose) {
  ASSIGN_OR_RETURN(std::string pem,
                   ReadWholeFile(absl::StrCat("the TLS ", purpose), path));
  if (!absl::StrContains(pem, "-----BEGIN ")) {
    return absl::InvalidArgumentError(
        absl::StrCat("the TLS ", purpose, " ", path, " is not a PEM file"));
  }
  return pem;
}

}  // namespace

absl::StatusOr<TlsContents> ReadTlsFiles(const TlsFiles& files) {
  TlsContents contents;
  ASSIGN_OR_RETURN(contents.certificate,
                   ReadPem(files.certificate, "certificate"));
  ASSIGN_OR_RETURN(contents.key, ReadPem(files.key, "key"));
  if (!files.ca.empty()) {
    ASSIGN_OR_RETURN(contents.ca, ReadPem(files.ca, "CA certificate"));
  }
  return contents;
}

}  // namespace trireme
