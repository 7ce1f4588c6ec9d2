#include "server/delivery/channels/firehose/firehose_keys.h"

#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/base/api/request_id.h"
#include "server/delivery/channels/characters.h"
#include "server/delivery/channels/firehose/java_time_pattern.h"
#include "server/delivery/channels/object_key.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kExpressionStart = "!{";
constexpr absl::string_view kErrorType = "!{firehose:error-output-type}";
constexpr absl::string_view kDefaultDirectories = "!{timestamp:yyyy/MM/dd/HH/}";
constexpr absl::string_view kKeyTimeFormat = "-%Y-%m-%d-%H-%M-%S-";
constexpr size_t kKeyTimeCharacters = 21;
constexpr size_t kUuidCharacters = 36;
constexpr size_t kRandomStringCharacters = 11;
// A file name has at most 255 bytes, and a few more while it is written.
constexpr size_t kSegmentBytesMax = 240;

absl::Status InvalidSetting(absl::string_view name, absl::string_view value,
                            absl::string_view reason) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat(name, " '", value, "' is invalid: ", reason));
}

absl::StatusOr<std::string> Evaluate(absl::string_view expression,
                                     const FirehoseKey& key,
                                     absl::TimeZone zone) {
  if (absl::ConsumePrefix(&expression, "timestamp:"))
    return FormatJavaTime(expression, key.time, zone);
  if (expression == "firehose:random-string") {
    if (key.time == kAnyKeyTime)
      return std::string(kRandomStringCharacters, '*');
    if (!key.random.empty()) return std::string(key.random);
    return std::string(
        RequestId::Random().text().substr(0, kRandomStringCharacters));
  }
  if (expression == "firehose:error-output-type") {
    if (!key.error_type.empty()) return std::string(key.error_type);
    return absl::InvalidArgumentError(
        absl::StrCat("only ErrorOutputPrefix can contain ", kErrorType));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("!{", expression, "} is not supported",
                   absl::StartsWith(expression, "partitionKeyFrom")
                       ? ", because dynamic partitioning is not"
                       : "",
                   "; use !{timestamp:PATTERN} or !{firehose:random-string}"));
}

absl::StatusOr<std::string> EvaluatePrefix(absl::string_view prefix,
                                           const FirehoseKey& key,
                                           absl::TimeZone zone) {
  ASSIGN_OR_RETURN(std::string result,
                   ExpandExpressions(prefix, [&](absl::string_view expression) {
                     return Evaluate(expression, key, zone);
                   }));
  if (absl::c_any_of(result, absl::ascii_iscntrl))
    return absl::InvalidArgumentError("it has a control character");
  if (result.size() <= kPrefixCharactersMax) return result;
  return absl::InvalidArgumentError(
      absl::StrCat("it evaluates to ", result.size(), " bytes; the limit is ",
                   kPrefixCharactersMax));
}

// The prefix with what Firehose appends to it.
std::string CompletePrefix(const std::string& prefix, bool is_for_errors) {
  if (is_for_errors) {
    return absl::StrContains(prefix, kExpressionStart)
               ? prefix
               : absl::StrCat(prefix, kErrorType, "/", kDefaultDirectories);
  }
  return absl::StrContains(prefix, "!{timestamp:")
             ? prefix
             : absl::StrCat(prefix, kDefaultDirectories);
}

// The prefixes of error objects at two times, whose random strings differ in
// every character.
absl::StatusOr<std::pair<std::string, std::string>> ErrorPrefixesAt(
    const v1::FirehoseBucket& bucket, absl::string_view type, absl::Time early,
    absl::Time late) {
  const std::string prefix = CompletePrefix(
      bucket.error_prefix().empty() ? bucket.prefix() : bucket.error_prefix(),
      /*is_for_errors=*/true);
  const auto evaluate = [&](absl::Time time, char random) {
    return EvaluatePrefix(
        prefix,
        {"", 0, time, "", type, std::string(kRandomStringCharacters, random)},
        absl::UTCTimeZone());
  };
  ASSIGN_OR_RETURN(std::string first, evaluate(early, '0'));
  ASSIGN_OR_RETURN(std::string second, evaluate(late, 'f'));
  return std::pair(std::move(first), std::move(second));
}

}  // namespace

absl::StatusOr<absl::TimeZone> TimeZoneOf(const v1::FirehoseBucket& bucket) {
  const std::string& name = bucket.time_zone();
  absl::TimeZone zone = absl::UTCTimeZone();
  // Other names would be paths, or differ between the nodes.
  const bool is_name = IsOf(name, "/_+-") && absl::ascii_isupper(name[0]);
  if (name.empty() || (is_name && absl::LoadTimeZone(name, &zone))) return zone;
  return InvalidSetting("CustomTimeZone", name,
                        "this node does not know it; use a name such as "
                        "Europe/Paris, and install the tzdata package");
}

absl::StatusOr<std::string> NewFirehoseKey(const v1::FirehoseBucket& bucket,
                                           const FirehoseKey& key) {
  ASSIGN_OR_RETURN(const absl::TimeZone zone, TimeZoneOf(bucket));
  const bool is_for_errors = !key.error_type.empty();
  const bool has_own = is_for_errors && !bucket.error_prefix().empty();
  const absl::string_view setting = has_own ? "ErrorOutputPrefix" : "Prefix";
  const std::string& given = has_own ? bucket.error_prefix() : bucket.prefix();
  absl::StatusOr<std::string> result =
      EvaluatePrefix(CompletePrefix(given, is_for_errors), key, zone);
  if (!result.ok())
    return InvalidSetting(setting, given, result.status().message());
  const std::string unique =
      key.time == kAnyKeyTime
          ? "*"
          : absl::StrCat(key.version,
                         absl::FormatTime(kKeyTimeFormat, key.time, zone),
                         RequestId::Random().text());
  absl::StrAppend(&*result, key.stream_name, "-", unique,
                  is_for_errors || bucket.extension().empty()
                      ? key.extension
                      : absl::string_view(bucket.extension()));
  RETURN_IF_ERROR(CheckFolders(setting, given, *result));
  return result;
}

absl::Status CheckFirehoseKeys(const v1::FirehoseBucket& bucket,
                               absl::string_view stream_name) {
  const std::string& extension = bucket.extension();
  if (!extension.empty() &&
      (extension[0] != '.' || !IsOf(extension.substr(1), "!-_.*'()") ||
       absl::c_any_of(extension, absl::ascii_isupper))) {
    return InvalidSetting("FileExtension", extension,
                          "use a period followed by 0-9, a-z and !-_.*'()");
  }
  // Its month and its day of the week have the longest names.
  const absl::Time time = absl::FromCivil(
      absl::CivilSecond(2027, 9, 29, 12, 30, 30), absl::UTCTimeZone());
  for (const absl::string_view type : {"", "format-conversion-failed"}) {
    ASSIGN_OR_RETURN(
        const std::string key,
        NewFirehoseKey(bucket, {stream_name, 1, time, ".parquet", type}));
    for (const absl::string_view segment : absl::StrSplit(key, '/')) {
      if (segment.size() <= kSegmentBytesMax) continue;
      return InvalidSetting(
          "the object key", key,
          absl::StrCat("a path segment has ", segment.size(),
                       " bytes; the limit is ", kSegmentBytesMax));
    }
  }
  const std::string& errors = bucket.error_prefix();
  if (errors.empty() && absl::StrContains(bucket.prefix(), kExpressionStart)) {
    return InvalidSetting("Prefix", bucket.prefix(),
                          "a prefix with expressions needs ErrorOutputPrefix");
  }
  if (absl::StrContains(errors, kExpressionStart) &&
      !absl::StrContains(errors, kErrorType)) {
    return InvalidSetting(
        "ErrorOutputPrefix", errors,
        absl::StrCat("if it has expressions, one must be ", kErrorType));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> FirehoseErrorDirectory(
    const v1::FirehoseBucket& bucket, absl::string_view error_type) {
  ASSIGN_OR_RETURN(
      const auto prefixes,
      ErrorPrefixesAt(bucket, error_type, kEarlyKeyTime, kLateKeyTime));
  return CommonDirectory(prefixes.first, prefixes.second);
}

// The name has the time, which gives the prefix up to its milliseconds and its
// random strings.
bool IsFirehoseErrorKey(const v1::FirehoseBucket& bucket,
                        absl::string_view stream_name,
                        absl::string_view error_type, absl::string_view key) {
  absl::ConsumeSuffix(&key, ".gz");
  if (key.size() < kKeyTimeCharacters + kUuidCharacters) return false;
  const size_t time_at = key.size() - kKeyTimeCharacters - kUuidCharacters;
  absl::Time time;
  if (!absl::ParseTime(kKeyTimeFormat, key.substr(time_at, kKeyTimeCharacters),
                       &time, nullptr))
    return false;
  key = key.substr(0, time_at);
  if (absl::EndsWith(key, "-0")) return false;
  key = key.substr(0, key.find_last_not_of("0123456789") + 1);
  const auto prefixes =
      ErrorPrefixesAt(bucket, error_type, time, time + absl::Milliseconds(999));
  if (!absl::ConsumeSuffix(&key, absl::StrCat(stream_name, "-")) ||
      !prefixes.ok() || key.size() != prefixes->first.size())
    return false;
  const auto& [early, late] = *prefixes;
  for (size_t i = 0; i < key.size(); ++i) {
    if (key[i] != early[i] && early[i] == late[i]) return false;
  }
  return true;
}

}  // namespace trireme
