#include "server/delivery/channels/object_key.h"

#include <algorithm>
#include <functional>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/delivery/channels/characters.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kOpens = "!{";
constexpr absl::string_view kExtension = "!{extension}";
constexpr absl::string_view kOwnExtension = "!{extension:";
// The rest of a key's 1,024 characters is for the suffix.
constexpr size_t kExpandedCharactersMax = 986;

absl::StatusOr<std::string> PartOf(const ObjectKey& key,
                                   absl::string_view name) {
  const auto time = [&key](const char* format) {
    const bool is_any = key.time == kAnyKeyTime;
    std::string text = absl::FormatTime(
        format, is_any ? kLateKeyTime : key.time, absl::UTCTimeZone());
    return is_any ? std::string(text.size(), '*') : text;
  };
  if (name == "channel-name") return std::string(key.channel_name);
  if (name == "channel-id") return std::string(key.channel_id);
  if (name == "extension") return std::string(key.extension);
  if (name == "stream-name") return std::string(key.stream_name);
  if (name == "yy") return time("%y");
  if (name == "yyyy") return time("%Y");
  if (name == "MM") return time("%m");
  if (name == "dd") return time("%d");
  if (name == "HH") return time("%H");
  if (name == "mm") return time("%M");
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the key template has an invalid variable at '!{",
                   name.substr(0, 40),
                   "'; use !{channel-name}, !{channel-id}, !{stream-name}, "
                   "!{yyyy}, !{yy}, !{MM}, !{dd}, !{HH} or !{mm}, and at "
                   "the end !{extension} or a lowercase extension such as "
                   "!{extension:.json.gz}"));
}

// Removes an extension from the end of the template, and returns it.
absl::string_view ConsumeExtension(absl::string_view* text,
                                   absl::string_view standard) {
  if (absl::ConsumeSuffix(text, kExtension)) return standard;
  const size_t start = text->rfind(kOwnExtension);
  if (start == absl::string_view::npos) return "";
  absl::string_view own = text->substr(start + kOwnExtension.size());
  if (!absl::ConsumeSuffix(&own, "}") || own.size() < 2 || own[0] != '.' ||
      own.find_first_not_of(".abcdefghijklmnopqrstuvwxyz") !=
          absl::string_view::npos)
    return "";
  *text = text->substr(0, start);
  return own;
}

absl::Status CheckLength(absl::string_view what, absl::string_view text,
                         size_t max) {
  if (text.size() <= max) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the ", what, " has ", text.size(),
                                " characters; the limit is ", max));
}

absl::Status RefuseCharacters(absl::string_view what, absl::string_view text) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the ", what, " '", text.substr(0, 100),
                   "' has an invalid character; use ASCII letters, digits and "
                   "!-_'.*()/ (a key template may also contain =:{})"));
}

}  // namespace

absl::StatusOr<std::string> ExpandExpressions(
    absl::string_view text,
    absl::FunctionRef<absl::StatusOr<std::string>(absl::string_view)>
        evaluate) {
  std::string expanded;
  while (true) {
    const size_t opens = text.find(kOpens);
    absl::StrAppend(&expanded, text.substr(0, opens));
    if (opens == absl::string_view::npos) return expanded;
    text.remove_prefix(opens + kOpens.size());
    const size_t closes = text.find('}');
    if (closes == absl::string_view::npos) {
      return MakeError(ErrorReason::kInvalidArgument,
                       absl::StrCat("the expression '!{", text.substr(0, 40),
                                    "' has no closing brace"));
    }
    ASSIGN_OR_RETURN(const std::string value, evaluate(text.substr(0, closes)));
    expanded += value;
    text.remove_prefix(closes + 1);
  }
}

absl::Status CheckFolders(absl::string_view what, absl::string_view text,
                          absl::string_view key) {
  for (const absl::string_view folder : absl::StrSplit(key, '/')) {
    if (!folder.empty() && folder != "." && folder != "..") continue;
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("the ", what, " '", text,
                                  "' has the invalid path segment '", folder,
                                  "'; a segment cannot be empty, '.' or '..'"));
  }
  return absl::OkStatus();
}

std::string BucketOfArn(absl::string_view arn) {
  return std::string(arn.substr(arn.rfind(':') + 1));
}

bool IsBucketName(absl::string_view text) {
  return text.size() >= 3 && text.size() <= 63 && IsOf(text, "._-") &&
         absl::c_none_of(text, absl::ascii_isupper);
}

bool IsKeyTemplate(absl::string_view text) {
  return IsOf(text, "!-_'.*()/=:{}");
}

bool IsKeyPrefix(absl::string_view text) { return IsOf(text, "!-_'.*()/"); }

absl::Status CheckKeyTemplate(absl::string_view text,
                              absl::string_view channel_name,
                              absl::string_view stream_name) {
  if (text.empty()) text = kObjectKeyTemplate;
  if (!IsKeyTemplate(text)) return RefuseCharacters("key template", text);
  RETURN_IF_ERROR(CheckLength("key template", text, kKeyCharactersMax));
  ASSIGN_OR_RETURN(const std::string key,
                   ExpandKeyTemplate(text, {.channel_name = channel_name,
                                            .channel_id = "0123456789abcdef",
                                            .stream_name = stream_name,
                                            .extension = ".json.zst",
                                            .suffix = "s"}));
  return CheckLength("expanded key template", key.substr(1),
                     kExpandedCharactersMax);
}

absl::Status CheckKeyPrefix(absl::string_view prefix) {
  if (prefix.empty()) return absl::OkStatus();
  if (!IsKeyPrefix(prefix)) return RefuseCharacters("error prefix", prefix);
  RETURN_IF_ERROR(CheckLength("error prefix", prefix, kPrefixCharactersMax));
  // What follows goes on with its last part.
  return CheckFolders("error prefix", prefix, absl::StrCat(prefix, "x"));
}

absl::StatusOr<std::string> ExpandKeyTemplate(absl::string_view text,
                                              const ObjectKey& key) {
  if (text.empty()) text = kObjectKeyTemplate;
  const absl::string_view whole = text;
  const absl::string_view extension = ConsumeExtension(&text, key.extension);
  ASSIGN_OR_RETURN(std::string expanded,
                   ExpandExpressions(text, std::bind_front(PartOf, key)));
  const bool is_named = !expanded.empty() && expanded.back() != '/';
  absl::StrAppend(&expanded, is_named ? "-" : "", key.suffix, extension);
  RETURN_IF_ERROR(CheckFolders("key template", whole, expanded));
  return expanded;
}

std::string RootDirectoryOf(absl::string_view text, ObjectKey key) {
  key.suffix = "s";
  key.time = kEarlyKeyTime;
  const std::string early = ExpandKeyTemplate(text, key).value_or("");
  key.time = kLateKeyTime;
  return CommonDirectory(early, ExpandKeyTemplate(text, key).value_or(""));
}

std::string CommonDirectory(absl::string_view one, absl::string_view other) {
  const std::string common(one.begin(), std::ranges::mismatch(one, other).in1);
  return common.substr(0, common.rfind('/') + 1);
}

absl::Duration DirectoryPeriodOf(absl::string_view text) {
  const size_t minute = text.find("!{mm}");
  const bool is_directory = text.find('/', minute) != absl::string_view::npos;
  return is_directory ? absl::Minutes(1) : absl::Hours(1);
}

}  // namespace trireme
