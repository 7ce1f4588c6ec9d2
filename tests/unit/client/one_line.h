#ifndef TRIREME_TESTS_UNIT_CLIENT_ONE_LINE_H_
#define TRIREME_TESTS_UNIT_CLIENT_ONE_LINE_H_

#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include <string>

#include "absl/strings/ascii.h"
#include "proto/common/check.h"

namespace trireme {

// Unlike ShortDebugString, this is the same in every version of Protobuf.
inline std::string OneLineOf(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::string text;
  CHECK(printer.PrintToString(message, &text));
  absl::StripTrailingAsciiWhitespace(&text);
  return text;
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_CLIENT_ONE_LINE_H_
