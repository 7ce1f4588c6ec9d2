// The UTF-8 functions under the names that release 0.2 installed.
#ifndef TRIREME_CLIENT_INTERNAL_FORMAT_UTF8_H_
#define TRIREME_CLIENT_INTERNAL_FORMAT_UTF8_H_

#include "proto/common/text/utf8.h"

namespace trireme::client {

using trireme::IsUtf8;
using trireme::Utf8CharacterBytes;
using trireme::Utf8Characters;

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_FORMAT_UTF8_H_
