// The rules for tags (docs/reference/contract.md#names-and-values,
// docs/reference/grpc-api.md#streams-service).
#ifndef TRIREME_SERVER_BASE_API_TAGS_H_
#define TRIREME_SERVER_BASE_API_TAGS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/base/api/resource_names.h"
#include "storage/base/validation.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// The lengths of tags to add, and of keys to remove, in requests.
void CheckTags(const Tags& tags, Violations* violations);
void CheckTagKeys(const std::vector<std::string>& keys, Violations* violations);

// InvalidArgument for characters that no tag has, and for keys that are the
// service's own ("aws:..."). Told of a resource that is there.
absl::Status CheckTagTexts(const Tags& tags);
absl::Status CheckTagKeyTexts(const std::vector<std::string>& keys);
// InvalidArgument for a resource of more than kTagsMax. `kind`: "stream".
absl::Status CheckTagCount(size_t count, absl::string_view kind,
                           absl::string_view name, const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_TAGS_H_
