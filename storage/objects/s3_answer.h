// What S3 answers a request, and what its errors mean.
#ifndef TRIREME_STORAGE_OBJECTS_S3_ANSWER_H_
#define TRIREME_STORAGE_OBJECTS_S3_ANSWER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

struct S3Answer {
  int http_status = 0;
  std::string etag;
  uint64_t length = 0;  // Of the body, also when only that was asked for.
  std::string body;     // XML, or the bytes of an object.
};

// The text of the first element of this name; empty without it.
std::string XmlText(absl::string_view xml, absl::string_view element);
// The same for the `element` in each `parent`.
std::vector<std::string> XmlTexts(absl::string_view xml,
                                  absl::string_view parent,
                                  absl::string_view element);

// OK for what was done. Unavailable: ask again. NotFound: no such object.
// OutOfRange: the object ends before the range begins. Aborted: the condition
// does not hold. Unimplemented: the service does not know the like.
// PermissionDenied: of the key. Any other is of the request or the bucket.
// Messages have S3's own words.
absl::Status StatusOf(const S3Answer& answer);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_ANSWER_H_
