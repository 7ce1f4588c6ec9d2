// Signs requests to S3 with Signature Version 4. libcurl 7.88 can do that too,
// but it sorts headers wrongly if one name begins with another, as those for a
// KMS key do.
#ifndef TRIREME_STORAGE_OBJECTS_S3_SIGNATURE_H_
#define TRIREME_STORAGE_OBJECTS_S3_SIGNATURE_H_

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/objects/curl_connection.h"

namespace trireme {

// Adds the headers host, x-amz-date and authorization. The request's URL must
// be in canonical form. Its headers must have distinct names in lower case, and
// include x-amz-content-sha256.
void SignForS3(absl::string_view region, absl::string_view key_id,
               absl::string_view secret, absl::Time now, CurlRequest* request);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_SIGNATURE_H_
