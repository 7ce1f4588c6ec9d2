#include "server/daemon/certificate_watch.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "server/daemon/file_modes.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kWarnBefore = absl::Hours(30 * 24);
constexpr absl::Duration kWarnPeriod = absl::Hours(24);

}  // namespace

CertificateWatch::CertificateWatch(const NodeConfig& config,
                                   FrontEnd* front_end)
    : front_end_(front_end) {
  const auto add = [this](const char* key, const std::optional<TlsFiles>& files,
                          Replace replace) {
    if (!files.has_value()) return;
    watched_.push_back({key, *files, std::move(replace)});
  };
  add("tls", config.tls, nullptr);
  add("peer_tls", config.peer_tls, nullptr);
  if (config.kinesis.has_value()) {
    add("kinesis.tls", config.kinesis->tls, [=](const TlsContents& contents) {
      return front_end->ReplaceTls(contents);
    });
  }
  if (config.operations.has_value()) {
    add("operations.tls", config.operations->tls,
        [=](const TlsContents& contents) {
          return front_end->ReplaceOperationsTls(contents);
        });
  }
  Look();
}

void CertificateWatch::Look() {
  std::vector<CertificateReport> reports;
  for (Watched& watched : watched_) {
    // It is tried again each time, because a certificate may become valid.
    const std::string problem(Reload(&watched).message());
    if (!problem.empty() && problem != watched.rejected) {
      LogError(absl::StrCat("cannot reload the `", watched.key,
                            "` certificate: ", problem,
                            "; keeping the previous one"));
    }
    watched.rejected = problem;
    if (watched.in_use.empty()) continue;
    WarnOfExpiry(&watched);
    reports.push_back({watched.key, watched.validity.certificate.until});
    if (watched.validity.authority.has_value())
      reports.push_back(
          {watched.key + ".ca", watched.validity.authority->until});
  }
  front_end_->ReportCertificates(std::move(reports));
}

absl::Status CertificateWatch::Reload(Watched* watched) {
  ASSIGN_OR_RETURN(const TlsContents contents, ReadTlsFiles(watched->files));
  std::string all =
      absl::StrCat(contents.certificate, contents.key, contents.ca);
  if (all == watched->in_use) return absl::OkStatus();
  ASSIGN_OR_RETURN(const TlsValidity validity,
                   CheckReplacement(watched->validity, contents, absl::Now()));
  if (!watched->in_use.empty()) {
    MakeKeyFilePrivate(watched->files.key);
    // gRPC loads the new files by itself, so they cannot be rejected for this.
    const absl::Status is_private = CheckKeyFileMode(watched->files.key);
    if (!is_private.ok()) LogError(is_private.message());
    if (watched->replace != nullptr)
      RETURN_IF_ERROR(watched->replace(contents));
    LogInfo(absl::StrCat(
        "reloaded the `", watched->key, "` certificate; it is valid until ",
        absl::FormatTime(validity.certificate.until, absl::UTCTimeZone())));
  }
  watched->in_use = std::move(all);
  watched->validity = validity;
  watched->warned = absl::InfinitePast();
  return absl::OkStatus();
}

void CertificateWatch::WarnOfExpiry(Watched* watched) {
  const absl::Time now = absl::Now();
  if (now - watched->warned < kWarnPeriod) return;
  if (WarnIfExpiring(watched->key, watched->files, watched->validity, now))
    watched->warned = now;
}

bool WarnIfExpiring(const std::string& key, const TlsFiles& files,
                    const TlsValidity& validity, absl::Time now) {
  const absl::Time until = validity.certificate.until;
  if (until - now > kWarnBefore) return false;
  LogWarning(absl::StrCat(
      "the `", key, "` certificate ", files.certificate,
      now < until ? " expires on " : " expired on ",
      absl::FormatTime(until, absl::UTCTimeZone()),
      "; replace the file, and the node reloads it automatically"));
  return true;
}

}  // namespace trireme
