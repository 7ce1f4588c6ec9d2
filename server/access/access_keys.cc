#include "server/access/access_keys.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/text/line_reader.h"
#include "proto/common/text/text_decoder.h"
#include "server/base/config/placeholder.h"
#include "storage/base/error_context.h"

namespace trireme {
namespace {

constexpr size_t kIdCharactersMin = 3;
constexpr size_t kIdCharactersMax = 128;
constexpr size_t kSecretCharactersMin = 8;
constexpr size_t kSecretCharactersMax = 256;

bool IsIdCharacter(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_';
}

bool IsSecretCharacter(char c) {
  return absl::ascii_isgraph(static_cast<unsigned char>(c));
}

}  // namespace

absl::StatusOr<AccessKeys> AccessKeys::Make(std::vector<AccessKey> keys) {
  AccessKeys made;
  for (size_t i = 0; i < keys.size(); ++i) {
    const absl::Status added = made.Add(std::move(keys[i]));
    if (!added.ok()) {
      return WithContext(absl::StrCat("access key ", i + 1), added);
    }
  }
  return made;
}

absl::StatusOr<AccessKeys> AccessKeys::Parse(absl::string_view text,
                                             absl::string_view source_name) {
  AccessKeys made;
  TextDecoder decoder;
  const absl::StatusOr<absl::string_view> decoded = decoder.DecodeAll(text);
  if (!decoded.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(source_name, ": the file ", decoded.status().message()));
  }
  LineReader lines(*decoded);
  for (absl::string_view line; lines.Next(&line);) {
    const std::vector<std::string> words =
        absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
    if (words.empty() || words[0][0] == '#') continue;
    if (HasPlaceholder(line) || HasPlaceholder(words.back())) {
      return absl::InvalidArgumentError(absl::StrCat(
          source_name, ":", lines.number(), ": the key ", kPlaceholderError));
    }
    const absl::Status added =
        words.size() == 2
            ? made.Add({words[0], words[1]})
            : absl::InvalidArgumentError(absl::StrCat(
                  "expected 2 fields (ID SECRET), but found ", words.size()));
    if (!added.ok()) {
      return WithContext(absl::StrCat(source_name, ":", lines.number()), added);
    }
  }
  if (made.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(source_name,
                     ": the file contains no access keys; add one with "
                     "`trireme key generate`"));
  }
  return made;
}

const std::string* AccessKeys::FindSecret(absl::string_view id) const {
  const auto found = secrets_.find(id);
  return found == secrets_.end() ? nullptr : &found->second;
}

absl::Status AccessKeys::Add(AccessKey key) {
  if (key.id.size() < kIdCharactersMin || key.id.size() > kIdCharactersMax ||
      !absl::c_all_of(key.id, IsIdCharacter)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the access key ID must be ", kIdCharactersMin, " to ",
                     kIdCharactersMax, " letters, digits and underscores"));
  }
  if (key.secret.size() < kSecretCharactersMin ||
      key.secret.size() > kSecretCharactersMax ||
      !absl::c_all_of(key.secret, IsSecretCharacter)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the secret must be ", kSecretCharactersMin, " to ",
        kSecretCharactersMax, " printable ASCII characters without spaces"));
  }
  if (secrets_.contains(key.id)) {
    return absl::InvalidArgumentError("duplicate access key ID");
  }
  if (secrets_.size() == kKeysMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("too many access keys; the limit is ", kKeysMax));
  }
  secrets_.emplace(std::move(key.id), std::move(key.secret));
  return absl::OkStatus();
}

}  // namespace trireme
