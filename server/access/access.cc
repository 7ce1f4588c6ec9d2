#include "server/access/access.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/text/printable_ascii.h"
#include "server/access/key_token.h"
#include "server/access/role_session.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

absl::Status RefuseToken(absl::string_view why) {
  return MakeError(ErrorReason::kUnauthenticated,
                   absl::StrCat("the bearer token ", why));
}

absl::Status RejectTokenTime(const KeyToken& token, absl::Time cluster_time) {
  const std::string why = absl::StrCat(
      "is valid from ", absl::FormatTime(token.made), " to ",
      absl::FormatTime(token.until), ", but the cluster's time is ",
      absl::FormatTime(cluster_time));
  // When all clocks jump, as after a suspension, the cluster's time follows
  // only with the next messages of the peers.
  if (token.HoldsAt(SystemClock::Get()->WallNow())) {
    return absl::UnavailableError(absl::StrCat(
        "the bearer token ", why,
        ", which differs from this node's clock; retry, or check the clocks"));
  }
  return RefuseToken(why + "; create a new token, or check the clocks");
}

std::string QuotedHeader(absl::string_view value) {
  constexpr size_t kQuotedBytesMax = 300;
  return absl::StrCat("'", ToPrintableAscii(value.substr(0, kQuotedBytesMax)),
                      "'");
}

std::shared_ptr<const AccessDirectory> MakeDirectory(
    const AccessKeys& keys, bool closed, const ItemTable* table,
    const MasterKeys& master_keys) {
  auto made = AccessDirectory::Make(keys, closed, table, master_keys);
  if (made.ok()) return *std::move(made);
  LogError(
      absl::StrCat("cannot load the cluster's users and access keys, so only "
                   "the keys in this node's key file are accepted: ",
                   made.status().message()));
  return *AccessDirectory::Make(keys, /*closed=*/true, nullptr, master_keys);
}

}  // namespace

absl::Status AccessNotCurrent() {
  return MakeError(ErrorReason::kNodeStarting,
                   "this node is starting and has not received the current "
                   "access keys and policies; nothing was done, so retry");
}

absl::Status LockedSecret(const StoredSecret& secret) {
  return absl::UnavailableError(absl::StrCat(
      "cannot verify the credentials: this node does not have master key ",
      secret.master_key, "; nothing was done, so retry on another node"));
}

Access::Access(AccessOptions options)
    : closed_(options.closed || options.is_exposed),
      is_exposed_(options.is_exposed),
      hosts_(std::move(options.hosts)),
      sources_{.file_keys = std::move(options.file_keys)} {}

void Access::Attach(const ItemTableSet* tables, Clock* clock) {
  absl::MutexLock lock(&mu_);
  sources_.tables = tables;
  ++sources_.number;
  clock_ = clock;
  directory_ = nullptr;
}

void Access::ReplaceFileKeys(AccessKeys keys) {
  absl::MutexLock lock(&mu_);
  sources_.file_keys = std::move(keys);
  ++sources_.number;
  directory_ = nullptr;
}

void Access::ReplaceMasterKeys(MasterKeys keys) {
  absl::MutexLock lock(&mu_);
  sources_.master_keys = std::move(keys);
  ++sources_.number;
  directory_ = nullptr;
}

std::shared_ptr<const AccessDirectory> Access::directory() const {
  for (;;) {
    Sources sources;
    std::shared_ptr<const AccessDirectory> known;
    {
      absl::ReaderMutexLock lock(&mu_);
      if (directory_ != nullptr && (sources_.tables == nullptr ||
                                    sources_.tables->changes() == changes_)) {
        return directory_;
      }
      sources = sources_;
      known = directory_;
    }
    // Before the tables are looked at: what changes meanwhile is seen later.
    const uint64_t changes =
        sources.tables == nullptr ? 0 : sources.tables->changes();
    known = Renew(sources, std::move(known));
    absl::MutexLock lock(&mu_);
    if (sources.number != sources_.number || changes < changes_) continue;
    changes_ = changes;
    if (known != directory_) tokens_.clear();
    directory_ = std::move(known);
  }
}

std::shared_ptr<const AccessDirectory> Access::Renew(
    const Sources& sources,
    std::shared_ptr<const AccessDirectory> known) const {
  std::optional<ItemTable> table;
  bool is_same = known != nullptr;
  if (sources.tables != nullptr) {
    sources.tables->Read([&](const ItemTables& tables) {
      const auto* const found = tables.Find(kAccessTable);
      if (found == nullptr) return;
      const StoredItem* const settings =
          FindItem(found->second, kAccessSettingsKey);
      is_same = known != nullptr && settings != nullptr &&
                known->version() == settings->version;
      if (!is_same) table = found->second;
    });
  }
  if (is_same) return known;
  return MakeDirectory(sources.file_keys, closed_,
                       table.has_value() ? &*table : nullptr,
                       sources.master_keys);
}

absl::string_view Access::ExposureAdvice() const {
  if (!is_exposed_ || directory()->closed_by_cluster()) return "";
  return " (this node requires a key on every port, because other machines "
         "can reach its `listen` address; if you have none, set `access_keys` "
         "in its configuration and restart it, or allow any client on a "
         "trusted network with `insecure: true`)";
}

absl::Status Access::CheckSite(Port port, absl::string_view host,
                               absl::string_view origin) const {
  const bool was_current = is_current();
  if (closed_) return absl::OkStatus();
  absl::Status allowed = CheckHost(host);
  allowed.Update(CheckOrigin(origin, host));
  if (allowed.ok() || directory()->AsksWho(port)) return absl::OkStatus();
  return was_current ? allowed : AccessNotCurrent();
}

absl::Status Access::CheckHost(absl::string_view host) const {
  if (hosts_.AllowsHost(host)) return absl::OkStatus();
  return MakeError(
      ErrorReason::kAccessDenied,
      absl::StrCat("the request names the host ", QuotedHeader(host),
                   ", which is not a name of this node; connect to its IP "
                   "address, or add the name to `allowed_hosts` "
                   "(--allowed-host with --dev)"));
}

absl::Status Access::CheckOrigin(absl::string_view origin,
                                 absl::string_view host) const {
  if (hosts_.AllowsOrigin(origin, host)) return absl::OkStatus();
  return MakeError(
      ErrorReason::kAccessDenied,
      absl::StrCat("cross-site request rejected: its Origin is ",
                   QuotedHeader(origin),
                   "; if you trust that site, add its host to `allowed_hosts` "
                   "(--allowed-host with --dev)"));
}

absl::Time Access::Now() const {
  absl::ReaderMutexLock lock(&mu_);
  return clock_->WallNow();
}

// The client's clock may have jumped together with the nodes' clocks.
bool Access::HoldsDuringJump(const KeyToken& token) const {
  absl::ReaderMutexLock lock(&mu_);
  return token.HoldsAt(clock_->DisplayedNow());
}

absl::Status Access::OpenToken(absl::string_view text, Caller* caller) const {
  const bool was_current = is_current();
  const std::shared_ptr<const AccessDirectory> known = directory();
  absl::Time now;
  {
    absl::ReaderMutexLock lock(&mu_);
    now = clock_->WallNow();
    const auto opened = tokens_.find(text);
    if (known == directory_ && opened != tokens_.end() &&
        now < opened->second.until) {
      caller->access_key_id = opened->second.key_id;
      caller->session = opened->second.session;
      return absl::OkStatus();
    }
  }
  // The token of temporary credentials is followed by their session token.
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits('~', 1));
  const std::optional<KeyToken> token = KeyToken::Parse(parts.first);
  if (!token.has_value())
    return RefuseToken("is malformed; create one with `trireme key token`");
  caller->access_key_id = std::string(token->key_id);
  RoleSessionPtr session;
  const UserKey* const key = known->FindKey(token->key_id);
  if (key == nullptr && !parts.second.empty()) {
    absl::StatusOr<RoleSessionPtr> opened =
        OpenSession(*known, token->key_id, parts.second);
    if (!opened.ok()) return was_current ? opened.status() : AccessNotCurrent();
    session = *std::move(opened);
  } else if (key == nullptr) {
    if (!known->closed()) {
      caller->access_key_id.clear();
      return absl::OkStatus();
    }
    if (!was_current) return AccessNotCurrent();
    return RefuseToken("names an unknown access key; check the access key ID");
  } else if (key->is_locked()) {
    return LockedSecret(key->stored);
  }
  if (!token->IsSignedWith(key == nullptr ? session->key.secret
                                          : key->secret)) {
    return RefuseToken("has an invalid signature; check the secret access key");
  }
  // A starting node may know only its own clock.
  const bool holds = token->HoldsAt(now);
  if (!holds && !HoldsDuringJump(*token))
    return was_current ? RejectTokenTime(*token, now) : AccessNotCurrent();
  caller->session = session;
  absl::MutexLock lock(&mu_);
  if (holds && known == directory_) {
    if (tokens_.size() >= kTokensMax) tokens_.clear();
    tokens_.emplace(text,
                    OpenedToken{caller->access_key_id, token->until, session});
  }
  return absl::OkStatus();
}

}  // namespace trireme
