#include "server/base/api/outlets.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "storage/base/validation.h"

namespace trireme {

absl::string_view OutletStatusName(OutletStatus status) {
  switch (status) {
    case OutletStatus::kCreating:
      return "CREATING";
    case OutletStatus::kActive:
      return "ACTIVE";
    case OutletStatus::kUpdating:
      return "UPDATING";
    case OutletStatus::kDeleting:
      return "DELETING";
  }
  return "";
}

std::string NewOutletId() {
  return absl::StrFormat("%016x", Machine::Current().RandomBits());
}

std::string OutletArn(const OutletKind& kind, const Account& account,
                      absl::string_view id) {
  return absl::StrCat("arn:aws:kinesis:", account.region, ":", account.id, ":",
                      kind.resource, id);
}

std::string DeliveryStreamArn(const Account& account, absl::string_view name) {
  return absl::StrCat("arn:aws:firehose:", account.region, ":", account.id, ":",
                      kDeliveryStreamKind.resource, name);
}

bool IsOutletArn(const OutletKind& kind, absl::string_view arn) {
  const std::vector<absl::string_view> parts = absl::StrSplit(arn, ':');
  return parts.size() == 6 && parts[0] == "arn" &&
         absl::StartsWith(parts[1], "aws") && parts[2] == "kinesis" &&
         IsAccountId(parts[4]) && absl::StartsWith(parts[5], kind.resource) &&
         parts[5].size() > kind.resource.size();
}

absl::StatusOr<absl::string_view> ResolveOutlet(const OutletKind& kind,
                                                absl::string_view arn,
                                                const Account& account) {
  if (!IsOutletArn(kind, arn)) {
    Violations violations;
    violations.AddMismatch(kind.member, arn, kind.pattern);
    return violations.ToStatus();
  }
  const std::vector<absl::string_view> parts = absl::StrSplit(arn, ':');
  if (parts[3] != account.region || parts[4] != account.id)
    return OutletNotFound(kind, arn);
  return absl::StripPrefix(parts[5], kind.resource);
}

absl::Status OutletNotFound(const OutletKind& kind, absl::string_view name) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat(absl::AsciiStrToLower(kind.title), " '", name,
                                "' not found"));
}

}  // namespace trireme
