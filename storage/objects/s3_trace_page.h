// One page of S3's list of object versions or of unfinished uploads.
#ifndef TRIREME_STORAGE_OBJECTS_S3_TRACE_PAGE_H_
#define TRIREME_STORAGE_OBJECTS_S3_TRACE_PAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

struct S3Trace {
  enum class Kind : uint8_t { kVersion, kDeleteMarker, kUpload, kDirectory };

  Kind kind = Kind::kVersion;
  std::string key;
  std::string id;  // Of a version or an upload. Only a directory has none.
  bool is_latest = false;
};

struct S3TracePage {
  enum class Listing : uint8_t { kVersions, kUploads };

  // Errors: Unimplemented for another document, which a service sends if it
  // ignores the query, and FailedPrecondition for an entry without its ID.
  static absl::StatusOr<S3TracePage> Parse(Listing listing,
                                           absl::string_view xml);

  std::vector<S3Trace> traces;
  bool is_truncated = false;
  // Where the next page begins.
  std::string next_key;
  std::string next_id;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_TRACE_PAGE_H_
