#include "server/access/access.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/access/key_token.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

absl::Status RefuseToken(absl::string_view why) {
  return MakeError(ErrorReason::kUnauthenticated,
                   absl::StrCat("the token of this call ", why));
}

std::shared_ptr<const AccessDirectory> MakeDirectory(const AccessKeys& keys,
                                                     bool closed,
                                                     const ItemTable* table) {
  auto made = AccessDirectory::Make(keys, closed, table);
  if (made.ok()) return *std::move(made);
  LogError(absl::StrCat("only the keys of the daemon's file count: ",
                        made.status().message()));
  return *AccessDirectory::Make(keys, /*closed=*/true, nullptr);
}

}  // namespace

absl::Status AccessNotCurrent() {
  return MakeError(
      ErrorReason::kNodeStarting,
      "The node is starting and has not received the cluster's "
      "current access keys and policies. Nothing was done; retry.");
}

Access::Access(AccessOptions options)
    : closed_(options.closed),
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
                       table.has_value() ? &*table : nullptr);
}

absl::StatusOr<std::string> Access::OpenToken(absl::string_view text) const {
  const bool was_current = is_current();
  const std::shared_ptr<const AccessDirectory> known = directory();
  absl::Time now;
  {
    absl::ReaderMutexLock lock(&mu_);
    now = clock_->WallNow();
    const auto opened = tokens_.find(text);
    if (known == directory_ && opened != tokens_.end() &&
        now < opened->second.until) {
      return opened->second.key_id;
    }
  }
  const std::optional<KeyToken> token = KeyToken::Parse(text);
  if (!token.has_value()) return RefuseToken("is malformed");
  const UserKey* const key = known->FindKey(token->key_id);
  if (key == nullptr) {
    if (!known->closed()) return std::string();
    if (!was_current) return AccessNotCurrent();
    return RefuseToken("is of an access key that is not known here");
  }
  if (!token->IsSignedWith(key->secret)) {
    return RefuseToken("was made with another secret than its access key has");
  }
  if (!token->HoldsAt(now)) {
    return RefuseToken(absl::StrCat("held from ", absl::FormatTime(token->made),
                                    " to ", absl::FormatTime(token->until),
                                    "; it is ", absl::FormatTime(now),
                                    " here: are the clocks right?"));
  }
  std::string key_id(token->key_id);
  absl::MutexLock lock(&mu_);
  if (known == directory_) {
    if (tokens_.size() >= kTokensMax) tokens_.clear();
    tokens_.emplace(text, OpenedToken{key_id, token->until});
  }
  return key_id;
}

}  // namespace trireme
