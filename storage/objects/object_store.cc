#include "storage/objects/object_store.h"

#include <cstdio>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/objects/folder_store.h"
#include "storage/objects/s3_store.h"

namespace trireme {
namespace {

constexpr absl::string_view kTracesPayload = "trireme.dev/traces-remain";

absl::Status CannotCheckOwner(absl::string_view store) {
  return absl::UnimplementedError(
      absl::StrCat("only Amazon S3 checks the owner of a bucket, and the store "
                   "is ",
                   store));
}

}  // namespace

absl::Status TracesRemainError(absl::string_view message) {
  absl::Status error = absl::FailedPreconditionError(message);
  error.SetPayload(kTracesPayload, absl::Cord());
  return error;
}

bool TracesRemain(const absl::Status& status) {
  return status.GetPayload(kTracesPayload).has_value();
}

void WarnOfRetry(const absl::Status& failure) {
  const std::string line =
      absl::StrCat("warning: ", failure.message(), "; retrying\n");
  std::fputs(line.c_str(), stderr);
}

absl::StatusOr<std::unique_ptr<ObjectStore>> ObjectStore::Open(
    const std::string& place, ObjectStoreOptions options) {
  if (place.empty()) {
    return absl::InvalidArgumentError(
        "the location is empty; specify a directory or s3://BUCKET/PREFIX");
  }
  if (!S3Place::IsMeantBy(place)) {
    if (!absl::StrContains(place, "://")) {
      if (!options.kms_key.empty()) {
        return absl::InvalidArgumentError(absl::StrCat(
            "directory ", place, " cannot encrypt with a KMS key; use S3"));
      }
      if (!options.expected_owner.empty())
        return CannotCheckOwner("a directory");
      auto store = std::make_unique<FolderStore>(place, options.for_group,
                                                 options.must_exist);
      if (absl::Status found = store->CheckExists(); !found.ok()) return found;
      return store;
    }
    return absl::InvalidArgumentError(
        absl::StrCat("unsupported location '", place,
                     "'; specify a directory or s3://BUCKET/PREFIX"));
  }
  absl::StatusOr<S3Place> found = S3Place::Parse(place, S3Place::VariableHere);
  if (!found.ok()) return found.status();
  found->kms_key = std::move(options.kms_key);
  // Other services ignore the header, or compare it with IDs of their own.
  if (!options.expected_owner.empty() && !found->IsAmazon())
    return CannotCheckOwner("another service");
  found->expected_owner = std::move(options.expected_owner);
  return std::make_unique<S3Store>(
      *std::move(found),
      S3Retries{.stops = std::move(options.stops),
                .on_retry = std::move(options.on_retry)},
      options.part_bytes);
}

absl::Status ObjectStore::EndsBefore(const std::string& name,
                                     uint64_t offset) const {
  return absl::OutOfRangeError(
      absl::StrCat(PathOf(name), " has fewer than ", offset, " bytes"));
}

absl::Status ObjectStore::Gather(
    const std::string& name, absl::FunctionRef<absl::Status(TakeBytes)> read,
    std::string* bytes) const {
  return read([&](absl::string_view piece) {
    bytes->append(piece.data(), piece.size());
    return bytes->size() <= SmallObject::kBytesMax
               ? absl::OkStatus()
               : absl::FailedPreconditionError(
                     absl::StrCat(PathOf(name), " exceeds the limit of ",
                                  SmallObject::kBytesMax, " bytes"));
  });
}

}  // namespace trireme
