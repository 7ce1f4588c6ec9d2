// The keys of the objects that channels write, by a template as AWS has it:
// "!{yyyy}" and the like stand for parts of a time.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_KEY_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_KEY_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace trireme {

inline constexpr absl::string_view kObjectKeyTemplate =
    "kinesis-channel/!{channel-name}/!{channel-id}/!{yyyy}/!{MM}/!{dd}/!{HH}/"
    "!{channel-name}-!{channel-id}-!{yyyy}-!{MM}-!{dd}-!{HH}-!{mm}"
    "!{extension}";

struct ObjectKey {
  absl::string_view channel_name;
  absl::string_view channel_id;
  absl::string_view stream_name;
  absl::Time time;              // UTC is told.
  absl::string_view extension;  // ".json.gz"
  absl::string_view suffix;     // No other object has it.
};

inline constexpr size_t kKeyCharactersMax = 1'024;
inline constexpr size_t kPrefixCharactersMax = 512;

// Replaces each !{EXPRESSION} with what `evaluate` returns for it.
absl::StatusOr<std::string> ExpandExpressions(
    absl::string_view text,
    absl::FunctionRef<absl::StatusOr<std::string>(absl::string_view)> evaluate);

// InvalidArgumentException if `key`, which `text` expands to, has a segment
// that would lead out of a directory. `what` names the text in the message.
absl::Status CheckFolders(absl::string_view what, absl::string_view text,
                          absl::string_view key);

std::string BucketOfArn(absl::string_view arn);
bool IsBucketName(absl::string_view text);
// It has only what templates may have; prefixes may have less.
bool IsKeyTemplate(absl::string_view text);
bool IsKeyPrefix(absl::string_view text);

// InvalidArgumentException for an unknown variable, for a key that is too long,
// and for one that would lead out of a directory. An empty template stands for
// the default.
absl::Status CheckKeyTemplate(absl::string_view text,
                              absl::string_view channel_name,
                              absl::string_view stream_name);
absl::Status CheckKeyPrefix(absl::string_view prefix);
// The suffix goes before an extension at the end, or else at the end. Errors:
// those of CheckKeyTemplate, except for the length.
absl::StatusOr<std::string> ExpandKeyTemplate(absl::string_view text,
                                              const ObjectKey& key);

// The directory that has all of the template's objects. It is empty, or ends
// with a slash.
std::string RootDirectoryOf(absl::string_view text, ObjectKey key);
// The directory that two keys have in common, in the same form.
std::string CommonDirectory(absl::string_view one, absl::string_view other);
// Two times that differ in every field.
inline constexpr absl::Time kEarlyKeyTime = absl::FromUnixSeconds(31'536'000);
inline constexpr absl::Time kLateKeyTime =
    absl::FromUnixMillis(3'754'511'999'999);
// It stands for every time. A key then has '*' for each character that depends
// on the time or on chance.
inline constexpr absl::Time kAnyKeyTime = absl::InfiniteFuture();

// How long one directory of the template lasts, but at most an hour.
absl::Duration DirectoryPeriodOf(absl::string_view text);
}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_OBJECT_KEY_H_
