#include "server/schemas/schema_compatibility.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

absl::Status InvalidEarlierVersion(absl::string_view mode, uint32_t number,
                                   const absl::Status& reason) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat(
          "the compatibility is ", mode, ", but version ", number,
          " is invalid and cannot be compared (", reason.message(),
          "); set the compatibility to NONE, register a valid version, ",
          absl::EndsWith(mode, "_ALL")
              ? "make it the checkpoint with Glue's UpdateSchema, "
              : "",
          "and set the compatibility to ", mode, " again"));
}

}  // namespace

absl::Status CheckMayFollow(const SchemaFormat& format, absl::string_view mode,
                            absl::string_view definition,
                            const std::map<uint32_t, std::string>& earlier) {
  if (mode == "DISABLED") {
    return MakeError(
        ErrorReason::kInvalidArgument,
        "cannot register a new version: the schema's compatibility is "
        "DISABLED; change the compatibility first");
  }
  const bool is_full = absl::StartsWith(mode, "FULL");
  const bool is_backward = is_full || absl::StartsWith(mode, "BACKWARD");
  const bool is_forward = is_full || absl::StartsWith(mode, "FORWARD");
  const bool is_of_all = absl::EndsWith(mode, "_ALL");
  for (auto version = earlier.rbegin(); version != earlier.rend(); ++version) {
    absl::Status reads = absl::OkStatus();
    if (is_backward) reads = format.CheckReads(definition, version->second);
    const bool breaks_backward = !reads.ok();
    if (is_forward && reads.ok())
      reads = format.CheckReads(version->second, definition);
    if (absl::IsFailedPrecondition(reads))
      return InvalidEarlierVersion(mode, version->first, reads);
    if (!reads.ok()) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat(
              "the compatibility is ", mode, ", but ",
              breaks_backward
                  ? absl::StrCat("this version cannot read what "
                                 "version ",
                                 version->first, " wrote: ")
                  : absl::StrCat("version ", version->first,
                                 " cannot read what this one writes: "),
              reads.message()));
    }
    if (!is_of_all) break;
  }
  return absl::OkStatus();
}

}  // namespace trireme
