#include "server/base/api/resource_names.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr size_t kAccountDigits = 12;
constexpr size_t kRegionCharactersMax = 64;

constexpr char kArnPattern[] = R"(arn:aws.*:kinesis:.*:\d{12}:stream/\S+)";
constexpr char kResourceArnPattern[] =
    R"(arn:aws.*:kinesis:.*:\d{12}:.*(stream|channel|queue)/\S+)";

// A StreamId: so many characters, a stream's number first.
constexpr size_t kStreamIdCharacters = 24;
constexpr size_t kStreamIdDigits = 20;
constexpr char kStreamIdEnd[] = "-000";

struct ParsedArn {
  absl::string_view region;
  absl::string_view account;
  absl::string_view stream_name;
};

std::optional<ParsedArn> ParseStreamArn(absl::string_view arn) {
  const std::vector<absl::string_view> parts = absl::StrSplit(arn, ':');
  if (parts.size() != 6 || parts[0] != "arn" ||
      !absl::StartsWith(parts[1], "aws") || parts[2] != "kinesis") {
    return std::nullopt;
  }
  absl::string_view name = parts[5];
  if (parts[4].size() != kAccountDigits ||
      !absl::ConsumePrefix(&name, "stream/") || !IsResourceName(name)) {
    return std::nullopt;
  }
  return ParsedArn{parts[3], parts[4], name};
}

bool IsStreamId(absl::string_view text) {
  if (text.size() != kStreamIdCharacters) return false;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool fits = i == kStreamIdDigits ? text[i] == '-'
                                           : absl::ascii_isdigit(text[i]) ||
                                                 absl::ascii_islower(text[i]);
    if (!fits) return false;
  }
  return true;
}

constexpr Pattern kStreamIdPattern{"[a-z0-9]{20}-[a-z0-9]{3}", IsStreamId};

// Nothing for one that StreamIdToString never gives.
std::optional<StreamId> ParseStreamId(absl::string_view text) {
  uint32_t number = 0;
  if (!absl::ConsumeSuffix(&text, kStreamIdEnd) ||
      !absl::SimpleAtoi(text, &number)) {
    return std::nullopt;
  }
  return StreamId(number);
}

absl::string_view ArnMember(const StreamAddress& address) {
  return address.is_resource ? "resourceARN" : "streamARN";
}

absl::StatusOr<absl::string_view> ResolveArn(const StreamAddress& address,
                                             const Account& account) {
  const std::optional<ParsedArn> arn = ParseStreamArn(address.arn);
  if (!arn.has_value()) {
    Violations violations;
    violations.AddMismatch(
        ArnMember(address), address.arn,
        address.is_resource ? kResourceArnPattern : kArnPattern);
    return violations.ToStatus();
  }
  if (!address.name.empty() && address.name != arn->stream_name) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("StreamName ", address.name, " and StreamARN ",
                     address.arn,
                     " refer to different streams; specify only one of them"));
  }
  if (arn->account != account.id || arn->region != account.region) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("Stream ", arn->stream_name, " under account ",
                     arn->account, " in ", arn->region, " not found."));
  }
  return arn->stream_name;
}

}  // namespace

bool IsAccountId(absl::string_view text) {
  return text.size() == kAccountDigits &&
         std::all_of(text.begin(), text.end(), absl::ascii_isdigit);
}

bool IsRegion(absl::string_view text) {
  return !text.empty() && text.size() <= kRegionCharactersMax &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) {
           return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-';
         });
}

absl::StatusOr<StreamRef> ResolveStream(const StreamAddress& address,
                                        const Account& account) {
  if (address.name.empty() && address.arn.empty() && address.id.empty() &&
      !address.is_resource) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "Either StreamName or StreamARN should be provided.");
  }
  Violations violations;
  if (!address.name.empty()) {
    violations.CheckResourceName("streamName", address.name);
  }
  violations.CheckLength(ArnMember(address), address.arn, address.arn.size(),
                         address.is_resource ? 1 : 0, kArnCharactersMax);
  if (!address.id.empty()) {
    violations.CheckPattern("streamId", address.id, kStreamIdPattern);
  }
  RETURN_IF_ERROR(violations.ToStatus());
  StreamRef ref{address.name, std::nullopt};
  if (!address.arn.empty()) {
    ASSIGN_OR_RETURN(ref.name, ResolveArn(address, account));
  }
  if (!address.id.empty()) {
    ref.id = ParseStreamId(address.id);
    if (!ref.id.has_value()) {
      return MakeError(
          ErrorReason::kResourceNotFound,
          absl::StrCat("Stream with StreamId ", address.id, " under account ",
                       account.id, " not found."));
    }
  }
  return ref;
}

absl::StatusOr<absl::string_view> ResolveStreamName(
    const StreamAddress& address, const Account& account) {
  ASSIGN_OR_RETURN(const StreamRef ref, ResolveStream(address, account));
  return ref.name;
}

absl::Status CheckNamesAgree(const StreamRef& ref,
                             absl::string_view stream_name) {
  if (ref.name.empty() || ref.name == stream_name) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the request names stream '", ref.name,
                                "', but its StreamId belongs to stream '",
                                stream_name, "'; specify only one of them"));
}

std::string StreamIdToString(StreamId id) {
  return absl::StrFormat("%020d%s", id.value(), kStreamIdEnd);
}

std::string StreamArn(const Account& account, absl::string_view stream_name) {
  return absl::StrCat("arn:aws:kinesis:", account.region, ":", account.id,
                      ":stream/", stream_name);
}

absl::Status StreamNotFound(absl::string_view stream_name,
                            const Account& account) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Stream ", stream_name, " under account ",
                                account.id, " not found."));
}

absl::Status StreamNotActive(absl::string_view stream_name,
                             absl::string_view state, const Account& account) {
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("Stream ", stream_name, " under account ", account.id,
                   " not ACTIVE, instead in state ", state));
}

absl::Status ShardNotFound(absl::string_view shard_id,
                           absl::string_view stream_name,
                           const Account& account) {
  return MakeError(
      ErrorReason::kResourceNotFound,
      absl::StrCat("Shard ", shard_id, " in stream ", stream_name,
                   " under account ", account.id, " does not exist"));
}

}  // namespace trireme
