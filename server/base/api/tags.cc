#include "server/base/api/tags.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Beyond ASCII every character is taken.
bool IsTagText(absl::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return !absl::ascii_isascii(byte) || absl::ascii_isalnum(byte) ||
           absl::StrContains(" _.:/=+-@%", c);
  });
}

absl::Status CheckText(absl::string_view text) {
  if (IsTagText(text)) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("'", text,
                   "' is not a valid tag key or value; use only Unicode "
                   "letters, digits, spaces and _ . : / = + - @ %"));
}

void CheckKeyLength(absl::string_view member, absl::string_view key,
                    Violations* violations) {
  violations->CheckLength(member, key, Utf8Characters(key), 1,
                          kTagKeyCharactersMax);
}

}  // namespace

void CheckTags(const Tags& tags, Violations* violations) {
  violations->CheckLength("tags", absl::StrCat(tags.size(), " tags"),
                          tags.size(), 1, kTagsOfRequestMax);
  for (const auto& [key, value] : tags) {
    CheckKeyLength("tags.key", key, violations);
    violations->CheckLength(absl::StrCat("tags.", key, ".member"), value,
                            Utf8Characters(value), 0, kTagValueCharactersMax);
  }
}

void CheckTagKeys(const std::vector<std::string>& keys,
                  Violations* violations) {
  violations->CheckLength("tagKeys", absl::StrCat(keys.size(), " keys"),
                          keys.size(), 1, kTagKeysOfRequestMax);
  for (size_t i = 0; i < keys.size(); ++i) {
    CheckKeyLength(absl::StrCat("tagKeys.", i + 1, ".member"), keys[i],
                   violations);
  }
}

absl::Status CheckTagTexts(const Tags& tags) {
  for (const auto& [key, value] : tags) {
    RETURN_IF_ERROR(CheckText(key));
    RETURN_IF_ERROR(CheckText(value));
    if (!absl::StartsWithIgnoreCase(key, "aws:")) continue;
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat(
            "tag key '", key,
            "' starts with the reserved prefix 'aws:'; use another key"));
  }
  return absl::OkStatus();
}

absl::Status CheckTagKeyTexts(const std::vector<std::string>& keys) {
  for (const std::string& key : keys) RETURN_IF_ERROR(CheckText(key));
  return absl::OkStatus();
}

absl::Status CheckTagCount(size_t count, absl::string_view kind,
                           absl::string_view name, const Account& account) {
  if (count <= kTagsMax) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("Failed to add tags to ", kind, " ", name, " under account ",
                   account.id, " because a given ", kind,
                   " cannot have more than ", kTagsMax,
                   " tags associated with it; it would have ", count));
}

}  // namespace trireme
