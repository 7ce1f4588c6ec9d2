// Recognizes text that a shell or a template was meant to replace.
#ifndef TRIREME_SERVER_BASE_CONFIG_PLACEHOLDER_H_
#define TRIREME_SERVER_BASE_CONFIG_PLACEHOLDER_H_

#include "absl/strings/string_view.h"

namespace trireme {

// It follows the name of the value. It does not quote the value, which may be
// a secret.
inline constexpr char kPlaceholderError[] =
    "contains a placeholder such as ${NAME}, $NAME, $(COMMAND) or {{ NAME }}, "
    "which is not expanded; write the value itself, or generate the file with "
    "a tool such as envsubst";

// A random secret may contain `$`, so the forms that could occur by chance
// count only as the whole text or between separators.
bool HasPlaceholder(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_PLACEHOLDER_H_
