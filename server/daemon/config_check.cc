#include "server/daemon/config_check.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "server/aws/sts/token_issuers.h"
#include "server/base/config/certificate.h"
#include "server/daemon/address_check.h"
#include "server/daemon/certificate_watch.h"
#include "server/daemon/daemon_options.h"
#include "server/daemon/memory_watch.h"
#include "server/daemon/retirement.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::Status CheckTlsSection(const std::string& key,
                             const std::optional<TlsFiles>& files) {
  if (!files.has_value()) return absl::OkStatus();
  const absl::StatusOr<TlsContents> contents = ReadTlsFiles(*files);
  const absl::StatusOr<TlsValidity> validity =
      contents.ok() ? CheckCertificate(*contents) : contents.status();
  if (!validity.ok()) {
    return absl::Status(
        validity.status().code(),
        absl::StrCat("cannot use `", key, "`: ", validity.status().message(),
                     contents.ok() ? absl::StrCat(" (", files->certificate,
                                                  ", ", files->key, ")")
                                   : ""));
  }
  WarnIfExpiring(key, *files, *validity, absl::Now());
  return absl::OkStatus();
}

absl::Status CheckTlsSections(const NodeConfig& config) {
  RETURN_IF_ERROR(CheckTlsSection("tls", config.tls));
  RETURN_IF_ERROR(CheckTlsSection("peer_tls", config.peer_tls));
  if (config.kinesis.has_value())
    RETURN_IF_ERROR(CheckTlsSection("kinesis.tls", config.kinesis->tls));
  if (!config.operations.has_value()) return absl::OkStatus();
  return CheckTlsSection("operations.tls", config.operations->tls);
}

// All nodes have the same CA file, so the others would reject this node.
absl::Status CheckPeerAuthority(const std::optional<TlsFiles>& files) {
  if (!files.has_value()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const TlsContents contents, ReadTlsFiles(*files));
  absl::Status verified = CheckSignedByAuthority(contents);
  if (verified.ok()) return verified;
  return absl::InvalidArgumentError(absl::StrCat(
      "cannot use `peer_tls`: the CA in ", files->ca, " did not sign ",
      files->certificate, " (", verified.message(),
      "); use the cluster's CA and a certificate that it has signed, followed "
      "by any intermediate certificates"));
}

absl::Status CheckIssuerKeyFiles(const NodeConfig& config) {
  for (const IssuerConfig& issuer : config.oidc_issuers) {
    if (issuer.jwks_file.empty()) continue;
    TokenIssuers keys({issuer});
    keys.Refresh(absl::Now());  // It logs the cause of a failure.
    if (keys.Failures().at(issuer.issuer)) {
      return absl::InvalidArgumentError(
          absl::StrCat("cannot use the `jwks_file` ", issuer.jwks_file));
    }
  }
  return absl::OkStatus();
}

// The node creates a missing path with all its parents, so the nearest existing
// ancestor decides then.
absl::Status CheckWritable(absl::string_view key, const std::string& path,
                           bool is_directory) {
  const auto failure = [&](int error) {
    return absl::ErrnoToStatus(
        error, absl::StrCat("cannot write to the `", key, "` ", path));
  };
  std::error_code error;
  std::filesystem::path nearest = std::filesystem::absolute(path, error);
  while (::access(nearest.c_str(), W_OK) != 0) {
    if (errno != ENOENT || !nearest.has_relative_path()) return failure(errno);
    nearest = nearest.parent_path();
    is_directory = true;
  }
  if (std::filesystem::is_directory(nearest, error) == is_directory)
    return absl::OkStatus();
  return failure(is_directory ? ENOTDIR : EISDIR);
}

// A node starts without these directories, but what needs them fails.
void WarnOfMissingDirectory(absl::string_view key, const std::string& path) {
  std::error_code error;
  if (path.empty() || absl::StrContains(path, "://") ||
      std::filesystem::is_directory(path, error))
    return;
  LogWarning(
      absl::StrCat("`", key, "` is ", path, ", which is not a directory"));
}

std::string DescribePort(const std::string& listen,
                         const std::string& advertise) {
  if (advertise == listen) return listen;
  return absl::StrCat(listen, " (advertised as ", advertise, ")");
}

std::string SummaryOf(const NodeConfig& config, bool is_member) {
  std::error_code error;
  std::string summary = absl::StrCat(
      "node ", config.node.value(), " of cluster '", config.cluster,
      "', clients on ", DescribePort(config.listen, config.advertise),
      ", peers on ", DescribePort(config.peer_listen, config.peer_advertise),
      is_member ? ", existing" : ", new", " data directory ",
      std::filesystem::absolute(config.data_dir, error).string());
  absl::StrAppend(&summary, ", memory limit ",
                  DescribeMemoryLimit(config.memory, config.memory_is_default));
  if (config.IsExposedWithoutKeys()) {
    absl::StrAppend(&summary,
                    "; it serves only access keys that the cluster has stored, "
                    "because `listen` is exposed and `access_keys` is not set");
  }
  return summary;
}

}  // namespace

absl::StatusOr<std::string> CheckConfig(const NodeConfig& config) {
  RETURN_IF_ERROR(CheckTlsSections(config));
  RETURN_IF_ERROR(CheckPeerAuthority(config.peer_tls));
  RETURN_IF_ERROR(CheckNodeAddresses(config));
  // The command may have any side effect.
  NodeConfig without_command = config;
  without_command.master_keys.command.clear();
  RETURN_IF_ERROR(FrontEndFor(without_command, /*descriptors_max=*/0).status());
  if (!config.master_keys.command.empty())
    LogWarning("`master_keys_command` was not run, so it is not checked");
  RETURN_IF_ERROR(CheckIssuerKeyFiles(config));
  RETURN_IF_ERROR(
      CheckWritable("data_dir", config.data_dir, /*is_directory=*/true));
  if (!config.audit_log.empty()) {
    RETURN_IF_ERROR(
        CheckWritable("audit_log", config.audit_log, /*is_directory=*/false));
  }
  if (config.channels.buckets != "s3")
    WarnOfMissingDirectory("channels", config.channels.buckets);
  WarnOfMissingDirectory("tier", config.tier.location);
  WarnOfMissingDirectory("transformers", config.channels.transformers);
  ASSIGN_OR_RETURN(const std::optional<Identity> identity,
                   FindIdentity(PosixFileSystem::Get(), config.data_dir,
                                ExpectedIdentity(config)));
  const bool is_member = identity.has_value() && identity->formed;
  // Only the peers know whether an empty disk rejoins an existing cluster.
  if (!is_member && config.join.empty())
    RETURN_IF_ERROR(CheckNewCluster(config));
  if (identity.has_value() && !identity->retired.empty())
    LogWarning(RetirementMessage(identity->retired));
  return SummaryOf(config, is_member);
}

}  // namespace trireme
